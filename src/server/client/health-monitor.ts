/**
 * Probes all endpoints, and advises the calls at a sick member to leave once a better one has
 * responded. It fails no call, so wrong advice costs only a repeated read or a moved stream.
 */
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { framedMessage } from '../../grpc/index.ts';
import {
  HealthCheckResponse,
  HealthService,
  MaintenanceService,
  ServingStatus,
} from '../../pb/index.ts';
import { Attempt } from './attempt.ts';
import type { Balancer } from './balancer.ts';
import { type HealthState, TICK_MS } from './endpoint-health.ts';
import { type CallFailure, rejectionOf } from './retry-rules.ts';
import type { Subchannel } from './subchannel.ts';

export interface HealthMonitorPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly scheduler: Pick<Scheduler, 'every'>;
  readonly logger?: Logger | undefined;
}

/** The interval of probes while nothing is in doubt. */
const PROBE_TICKS = 10;
/** A probe without a response is given up, and a connection that stays silent is replaced. */
const PROBE_TICKS_MAX = 100;

const CHECK = HealthService.methods.Check.path;
/** The probe of another gRPC proxy, which forwards it to a member. */
const STATUS = MaintenanceService.methods.Status.path;
const EMPTY_REQUEST = framedMessage(0, new Uint8Array(0));
const NOT_SERVING = HealthCheckResponse.encode({ status: ServingStatus.NOT_SERVING });
const RESPONSE_BYTES_MAX = 64 * 1024;

/**
 * `health` requires a leader, which also tests members of etcd. A member holds such calls during an
 * election, so `liveness` is sent too if it is late. HTTP/2 pings this frequent would be punished.
 */
const METADATA = { health: { hasleader: 'true' }, liveness: {} } as const;
type ProbeKind = keyof typeof METADATA;

interface Probing {
  readonly inFlight: Map<ProbeKind, { readonly attempt: Attempt; readonly tick: number }>;
  /** The state as of the last check for a change. */
  state: HealthState;
}

export class HealthMonitor {
  readonly #balancer: Balancer;
  readonly #ports: HealthMonitorPorts;
  readonly #probing = new WeakMap<Subchannel, Probing>();
  readonly #timer: Timer;
  #ticks = 0;

  constructor(balancer: Balancer, ports: HealthMonitorPorts) {
    this.#balancer = balancer;
    this.#ports = ports;
    this.#timer = ports.scheduler.every(TICK_MS, () => this.#tick());
    for (const subchannel of balancer.subchannels) subchannel.dial();
  }

  stop(): void {
    this.#timer.cancel();
  }

  #tick(): void {
    const { subchannels } = this.#balancer;
    let isRoundDue = ++this.#ticks % PROBE_TICKS === 0;
    for (const subchannel of subchannels) {
      subchannel.dial();
      subchannel.health.tick();
      this.#expireProbes(subchannel);
      // Calls move only after a probe of another member, so a change starts a round.
      if (this.#noteChange(subchannel)) isRoundDue = true;
    }
    for (const subchannel of subchannels) {
      const { quietTicks, state } = subchannel.health;
      const isLate = quietTicks > 1;
      if (this.#probingOf(subchannel).inFlight.has('health')) {
        if (isLate || isRoundDue) this.#probe(subchannel, 'liveness');
      } else if (isLate || isRoundDue || state === 'unknown') {
        this.#probe(subchannel, 'health');
      }
    }
  }

  #probingOf(subchannel: Subchannel): Probing {
    let probing = this.#probing.get(subchannel);
    if (probing === undefined) {
      probing = { inFlight: new Map(), state: 'unknown' };
      this.#probing.set(subchannel, probing);
    }
    return probing;
  }

  /** The host may be gone, and its name may have another address by now. */
  #expireProbes(subchannel: Subchannel): void {
    const { inFlight } = this.#probingOf(subchannel);
    if (![...inFlight.values()].some(({ tick }) => this.#ticks - tick > PROBE_TICKS_MAX)) return;
    for (const { attempt } of inFlight.values()) attempt.cancel();
    inFlight.clear();
    if (subchannel.health.quietTicks >= PROBE_TICKS_MAX) subchannel.abandon();
  }

  #noteChange(subchannel: Subchannel): boolean {
    const probing = this.#probingOf(subchannel);
    const [previous, { state }] = [probing.state, subchannel.health];
    if (state === previous) return false;
    probing.state = state;
    const endpoint = subchannel.endpoint.text;
    const { logger } = this.#ports;
    if (state !== 'serving') logger?.warn('an endpoint cannot serve', { endpoint, reason: state });
    else if (previous !== 'unknown') logger?.info('an endpoint serves again', { endpoint });
    return true;
  }

  #probe(subchannel: Subchannel, kind: ProbeKind): void {
    const { inFlight } = this.#probingOf(subchannel);
    const transport = subchannel.available;
    if (inFlight.has(kind) || subchannel.transports.every(({ state }) => state === 'connecting'))
      return;
    // A member that takes no new stream, but still has some, must count as silent too.
    if (transport === undefined) return subchannel.health.noteRequest();
    const { clock } = this.#ports;
    const sentMs = clock.monotonicMs();
    let isServing = true;
    const onMessage = (message: Uint8Array): void => {
      isServing = Buffer.compare(message, NOT_SERVING) !== 0;
    };
    const onEnd = (failure: CallFailure | undefined): void => {
      inFlight.delete(kind);
      if (kind === 'liveness' || transport.isLost || failure?.progress === 'untaken') return;
      if (failure?.code === 'Unimplemented') subchannel.health.isProxy = true;
      const state = isServing ? stateAfter(failure) : 'not-serving';
      subchannel.health.noteProbe(state, clock.monotonicMs() - sentMs);
      this.#attractCalls(subchannel);
      if (state !== 'no-leader') return;
      for (const owner of subchannel.transports.flatMap(({ owners }) => owners))
        owner.reportLeaderless();
    };
    const path = subchannel.health.isProxy ? STATUS : CHECK;
    const request = { path, metadata: METADATA[kind], messageBytesMax: RESPONSE_BYTES_MAX };
    const attempt = new Attempt({ subchannel, transport }, request, { onMessage, onEnd });
    inFlight.set(kind, { attempt, tick: this.#ticks });
    attempt.write(EMPTY_REQUEST);
    attempt.halfClose();
  }

  /** Called when `target` has just responded, so nothing moves while all members are paused. */
  #attractCalls({ health: target }: Subchannel): void {
    const { subchannels, retired } = this.#balancer;
    const serves = target.state === 'serving';
    const isWorse = ({ health: { state, cost } }: Subchannel): boolean =>
      cost > target.cost && (serves ? state !== 'unknown' : state === 'silent');
    const transports = [
      ...subchannels.flatMap((one) =>
        one.transports.filter(({ isAbandoned }) => isAbandoned || isWorse(one)),
      ),
      // Nothing would notice if the member at a removed endpoint froze.
      ...(serves ? retired.flatMap((one) => one.transports) : []),
    ];
    for (const owner of transports.flatMap(({ owners }) => owners)) owner.avoid();
  }
}

/** Most failures, such as a denial by a gateway, say nothing against the member. */
function stateAfter(failure: CallFailure | undefined): HealthState {
  return rejectionOf(failure) ?? (failure?.code === 'Unavailable' ? 'not-serving' : 'serving');
}
