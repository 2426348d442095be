/** Probes a peer every few seconds, to measure the round-trip time and the clock drift. */

import type { ClientRequest } from 'node:http';
import { reasonOf } from '../../../base/error-text.ts';
import type { Timer } from '../../../base/ports/scheduler.ts';
import { Timeout } from '../../../base/running-time.ts';
import { hexId } from '../../../member/cluster/member.ts';
import type { MemberUrl } from '../../../member/config/member-url.ts';
import type { PeerContext, PeerView } from '../peer-context.ts';
import { PeerError } from '../peer-error.ts';
import type { StreamRequests } from '../stream-requests.ts';
import { readResponseText, responseTo } from './response.ts';
import { UrlPicker } from './url-picker.ts';

export const PROBE_PERIOD_MS = 4000;
/** The interval between reports to the log and the metrics, by the result of the last probe. */
const REPORT_PERIOD_MS = { healthy: 30_000, unhealthy: 5000 };
/** A larger clock difference is logged as a warning. */
const CLOCK_DIFFERENCE_MS_MAX = 1000;
/** Weight of the newest sample in the smoothed round-trip time, as in RFC 6298. */
const SMOOTHING = 0.125;

export class Prober {
  readonly #peer: PeerView;
  readonly #context: PeerContext;
  /** A separate picker, so that a failed probe does not move the streams to another URL. */
  readonly #picker: UrlPicker;
  readonly #requests: StreamRequests;
  readonly #timer: Timer;
  #reportTimer: Timer;
  #probe: ClientRequest | undefined;
  /** The smoothed round-trip time; undefined before the first response. */
  #smoothedMs: number | undefined;
  /** The local clock minus the peer's clock. */
  #clockDifferenceMs = 0;
  /** The error of the last probe; undefined if it succeeded. */
  #error: string | undefined = 'not probed yet';

  constructor(
    peer: PeerView,
    urls: readonly MemberUrl[],
    requests: StreamRequests,
    context: PeerContext,
  ) {
    this.#requests = requests;
    this.#peer = peer;
    this.#context = context;
    this.#picker = new UrlPicker(urls);
    this.#timer = context.scheduler.every(PROBE_PERIOD_MS, () => this.#sendProbe());
    this.#reportTimer = this.#scheduleReport(REPORT_PERIOD_MS.unhealthy);
  }

  update(urls: readonly MemberUrl[]): void {
    this.#picker.update(urls);
  }

  stop(): void {
    this.#timer.cancel();
    this.#reportTimer.cancel();
    this.#probe?.destroy();
  }

  #sendProbe(): void {
    if (this.#probe !== undefined) return;
    const startMs = this.#context.clock.monotonicMs();
    this.#requests
      .call('probe', '', () => this.#probeByHttp())
      .then((text) => this.#recordProbe(startMs, timeOf(text)))
      .catch((error: unknown) => {
        this.#error = reasonOf(error, this.#context.logger, 'peer');
        this.#picker.unreachable(this.#picker.pick());
      });
  }

  #probeByHttp(): Promise<string> {
    const probe = this.#context.client.open({
      url: this.#picker.pick(),
      method: 'GET',
      path: '/raft/probing',
      headers: {},
      connection: 'pooled',
    });
    this.#probe = probe;
    const timeout = new Timeout(this.#context, PROBE_PERIOD_MS, () =>
      probe.destroy(new PeerError('PEER_UNREACHABLE', 'probe timed out')),
    );
    probe.end();
    return readProbe(probe).finally(() => {
      timeout.cancel();
      this.#probe = undefined;
    });
  }

  #recordProbe(startMs: number, peerNowMs: number): void {
    const { clock } = this.#context;
    const roundTripMs = clock.monotonicMs() - startMs;
    this.#error = undefined;
    // The response has waited in the socket, so it shows neither the latency nor the peer's clock.
    if (clock.pausedMsSince(startMs) >= CLOCK_DIFFERENCE_MS_MAX) return;
    this.#peer.counters.latency.observe(roundTripMs);
    const beforeMs = this.#smoothedMs ?? roundTripMs;
    this.#smoothedMs = (1 - SMOOTHING) * beforeMs + SMOOTHING * roundTripMs;
    this.#clockDifferenceMs = clock.wallMs() - peerNowMs - this.#smoothedMs / 2;
  }

  #scheduleReport(delayMs: number): Timer {
    return this.#context.scheduler.after(delayMs, () => {
      this.#report();
      const isHealthy = this.#error === undefined;
      this.#reportTimer = this.#scheduleReport(
        isHealthy ? REPORT_PERIOD_MS.healthy : REPORT_PERIOD_MS.unhealthy,
      );
    });
  }

  #report(): void {
    const { boundedLog, counters, id } = this.#peer;
    const roundTripMs = this.#smoothedMs ?? 0;
    const fields = {
      'round-tripper-name': 'ROUND_TRIPPER_RAFT_MESSAGE',
      'remote-peer-id': hexId(id),
      rtt: `${roundTripMs}ms`,
      ...(this.#error === undefined ? {} : { error: this.#error }),
    };
    if (this.#error !== undefined) boundedLog.warn('prober detected unhealthy status', fields);
    if (Math.abs(this.#clockDifferenceMs) > CLOCK_DIFFERENCE_MS_MAX) {
      boundedLog.warn('prober found high clock drift', {
        ...fields,
        'clock-drift': `${this.#clockDifferenceMs}ms`,
      });
    }
    if (this.#smoothedMs !== undefined) counters.roundTripSeconds.observe(roundTripMs / 1000);
  }
}

async function readProbe(probe: ClientRequest): Promise<string> {
  const response = await responseTo(probe);
  const text = await readResponseText(response);
  if (response.statusCode !== 200) {
    const status = `${response.statusCode ?? 0} ${response.statusMessage ?? ''}`;
    throw new PeerError('PEER_REFUSED', `got unexpected HTTP status code ${status}`);
  }
  return text;
}

/** The peer's time in Unix milliseconds. */
function timeOf(text: string): number {
  const health = parseJson(text);
  if (typeof health === 'object' && health !== null && 'OK' in health && 'Now' in health) {
    const nowMs = typeof health.Now === 'string' ? Date.parse(health.Now) : Number.NaN;
    if (health.OK === true && !Number.isNaN(nowMs)) return nowMs;
  }
  throw new PeerError('PEER_MALFORMED', 'invalid probe response');
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
