/**
 * Asks a peer for its time every few seconds. That measures the round trip and the difference of
 * the clocks, and keeps a connection open for posts.
 */
import type { ClientRequest, IncomingMessage } from 'node:http';
import { reasonOf } from '../../../base/error-text.ts';
import type { Timer } from '../../../base/ports/scheduler.ts';
import { hexId } from '../../cluster/member.ts';
import type { MemberUrl } from '../../config/member-url.ts';
import type { PeerContext, PeerView } from '../peer-context.ts';
import { PeerError } from '../peer-error.ts';
import { answerText } from './answer.ts';
import { UrlPicker } from './url-picker.ts';

export const PROBE_PERIOD_MS = 4000;
/**
 * Time between two reports, to the log and the metrics, after a good probe and after a failed one.
 */
const LOOK_PERIOD_MS = { healthy: 30_000, unhealthy: 5000 };
/** A larger difference between the clocks gets a warning in the log. */
const CLOCK_DIFFERENCE_MS_MAX = 1000;
/** Weight of the newest round trip in the smoothed one, as in RFC 6298. */
const SMOOTHING = 0.125;

export class Prober {
  readonly #peer: PeerView;
  readonly #context: PeerContext;
  /** A picker of its own, so that a failed probe does not move the streams to another URL. */
  readonly #picker: UrlPicker;
  readonly #timer: Timer;
  #look: Timer;
  #probe: ClientRequest | undefined;
  /** The smoothed round trip; undefined before the first answer. */
  #smoothedMs: number | undefined;
  /** Our clock minus that of the peer. */
  #clockDifferenceMs = 0;
  /** The failure of the last probe; undefined when it was answered. */
  #error: string | undefined = 'not probed yet';

  constructor(peer: PeerView, urls: readonly MemberUrl[], context: PeerContext) {
    this.#peer = peer;
    this.#context = context;
    this.#picker = new UrlPicker(urls);
    this.#timer = context.scheduler.every(PROBE_PERIOD_MS, () => this.#ask());
    this.#look = this.#lookAfter(LOOK_PERIOD_MS.unhealthy);
  }

  update(urls: readonly MemberUrl[]): void {
    this.#picker.update(urls);
  }

  stop(): void {
    this.#timer.cancel();
    this.#look.cancel();
    this.#probe?.destroy();
  }

  #ask(): void {
    // The last probe has no answer yet. That is a failure, and the next one starts a period later.
    if (this.#probe !== undefined) {
      this.#probe.destroy(new PeerError('PEER_UNREACHABLE', 'probe timed out'));
      return;
    }
    const startMs = this.#context.clock.monotonicMs();
    const url = this.#picker.pick();
    const probe = this.#context.client.open({
      url,
      method: 'GET',
      path: '/raft/probing',
      headers: {},
      connection: 'pooled',
    });
    this.#probe = probe;
    answerOf(probe)
      .then((peerNowMs) => this.#answered(startMs, peerNowMs))
      .catch((error: unknown) => {
        this.#error = reasonOf(error);
        this.#picker.unreachable(url);
      })
      .finally(() => {
        this.#probe = undefined;
      });
    probe.end();
  }

  #answered(startMs: number, peerNowMs: number): void {
    const { clock } = this.#context;
    const roundTripMs = clock.monotonicMs() - startMs;
    this.#peer.counters.answerTimes.observe(roundTripMs);
    const beforeMs = this.#smoothedMs ?? roundTripMs;
    this.#smoothedMs = (1 - SMOOTHING) * beforeMs + SMOOTHING * roundTripMs;
    this.#clockDifferenceMs = clock.wallMs() - peerNowMs - this.#smoothedMs / 2;
    this.#error = undefined;
  }

  #lookAfter(delayMs: number): Timer {
    return this.#context.scheduler.after(delayMs, () => {
      this.#report();
      const isHealthy = this.#error === undefined;
      this.#look = this.#lookAfter(isHealthy ? LOOK_PERIOD_MS.healthy : LOOK_PERIOD_MS.unhealthy);
    });
  }

  #report(): void {
    const { quietLog, counters, id } = this.#peer;
    const roundTripMs = this.#smoothedMs ?? 0;
    const fields = {
      'round-tripper-name': 'ROUND_TRIPPER_RAFT_MESSAGE',
      'remote-peer-id': hexId(id),
      rtt: `${roundTripMs}ms`,
      ...(this.#error === undefined ? {} : { error: this.#error }),
    };
    if (this.#error !== undefined) quietLog.warn('prober detected unhealthy status', fields);
    if (Math.abs(this.#clockDifferenceMs) > CLOCK_DIFFERENCE_MS_MAX) {
      quietLog.warn('prober found high clock drift', {
        ...fields,
        'clock-drift': `${this.#clockDifferenceMs}ms`,
      });
    }
    if (this.#smoothedMs !== undefined) counters.roundTripSeconds.observe(roundTripMs / 1000);
  }
}

/** Waits for the answer to a probe: the peer's time, in milliseconds since the Unix epoch. */
async function answerOf(probe: ClientRequest): Promise<number> {
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    probe.once('response', resolve);
    probe.on('error', reject);
  });
  const text = await answerText(answer);
  if (answer.statusCode !== 200) {
    const status = `${answer.statusCode ?? 0} ${answer.statusMessage ?? ''}`;
    throw new PeerError('PEER_REFUSED', `got unexpected HTTP status code ${status}`);
  }
  return timeOf(text);
}

function timeOf(text: string): number {
  const health = parsed(text);
  if (typeof health === 'object' && health !== null && 'OK' in health && 'Now' in health) {
    const nowMs = typeof health.Now === 'string' ? Date.parse(health.Now) : Number.NaN;
    if (health.OK === true && !Number.isNaN(nowMs)) return nowMs;
  }
  throw new PeerError('PEER_MALFORMED', 'invalid probe response');
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
