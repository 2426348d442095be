/** Picks the endpoint for each attempt, and holds the calls for which there is no connection yet. */
import type { Route } from './attempt.ts';
import { parseEndpoint } from './endpoint.ts';
import { RETRY_COST } from './endpoint-health.ts';
import { type CallFailure, rejectionOf } from './retry-rules.ts';
import { type ConnectionRules, Subchannel, type SubchannelPorts } from './subchannel.ts';

export interface BalancerRules extends ConnectionRules {
  /**
   * Whether calls wait while no endpoint is reachable; by default they fail. With `once-connected`
   * a wrong address is reported promptly, and a restart is still bridged.
   */
  readonly waitForReady?: 'always' | 'once-connected';
  /** The memory for calls that wait for a connection. Further calls fail. */
  readonly waitingBytesMax?: number;
  /** Whether to probe the endpoints, and to prefer those whose members can serve. */
  readonly checksHealth?: boolean;
}

export interface RoutedCall {
  /** Where its latest attempt went. */
  readonly subchannel: Subchannel | undefined;
  readonly stayAt: string | undefined;
  /** The size of its messages so far. */
  readonly bytes: number;
  /** Makes an attempt. */
  begin(route: Route): void;
  /** Cancels the call for a client-side failure, and reports that to its caller. */
  fail(failure: CallFailure): void;
}

const WAITING_BYTES_MAX = 64 * 1024 * 1024;
/** About what a waiting call takes in a proxy, apart from two copies of its request. */
const CALL_BYTES = 4096;

export class Balancer {
  subchannels: readonly Subchannel[] = [];
  /** Those of removed endpoints, while they may have calls in flight. */
  retired: readonly Subchannel[] = [];
  readonly #rules: BalancerRules;
  readonly #ports: SubchannelPorts;
  /** The round-robin position in `subchannels`. */
  #nextIndex = 0;
  /** In order of arrival, each with the memory that it is charged for. */
  readonly #waiting = new Map<RoutedCall, number>();
  #waitingBytes = 0;
  #isDispatchDue = false;
  #hasConnected = false;

  constructor(rules: BalancerRules, ports: Omit<SubchannelPorts, 'onChange'>) {
    this.#rules = rules;
    this.#ports = { ...ports, onChange: () => this.#dispatchSoon() };
  }

  get size(): number {
    return this.subchannels.length;
  }

  /** A tool with one endpoint means that member. A proxy's only endpoint may be a load balancer. */
  get followsRedirects(): boolean {
    return this.size > 1 || this.#rules.checksHealth === true;
  }

  /** Why no endpoint is reachable; undefined if one is, or if no dial has failed yet. */
  get outage(): string | undefined {
    const problems = this.subchannels.map(({ problem }) => problem).filter((text) => text !== '');
    if (problems.length === 0 || this.subchannels.some(({ isReady }) => isReady)) return undefined;
    return `connection error: desc = "transport: Error while dialing: ${problems.join('; ')}"`;
  }

  /** Throws CLIENT_ENDPOINT. */
  useEndpoints(texts: readonly string[]): void {
    const endpoints = new Map(texts.map(parseEndpoint).map((one) => [one.text, one]));
    const previous = this.subchannels;
    this.subchannels = [...endpoints.values()].map(
      (endpoint) =>
        previous.find((one) => one.endpoint.text === endpoint.text) ??
        new Subchannel(endpoint, this.#rules, this.#ports),
    );
    const removed = previous.filter(({ endpoint }) => !endpoints.has(endpoint.text));
    for (const subchannel of removed) subchannel.retire();
    this.retired = [...this.retired, ...removed].filter(({ transports }) => transports.length > 0);
    this.#dispatchSoon();
  }

  /** Begins the call's next attempt, now or later. The call never fails before this returns. */
  route(call: RoutedCall): void {
    const route = this.#waiting.size === 0 ? this.#pick(call) : undefined;
    if (route !== undefined) return call.begin(route);
    if (this.#waitingBytes >= (this.#rules.waitingBytesMax ?? WAITING_BYTES_MAX)) {
      const message = `too many calls are waiting: ${this.outage ?? 'no connection is ready'}`;
      return queueMicrotask(() => call.fail(unreached(message)));
    }
    const bytes = CALL_BYTES + 2 * call.bytes;
    this.#waiting.set(call, bytes);
    this.#waitingBytes += bytes;
    // A call that does not wait is judged by a dial of its own, not by an earlier call's.
    if (!this.#waitsForReady) for (const subchannel of this.subchannels) subchannel.reset();
    this.#dispatchSoon();
  }

  forget(call: RoutedCall): void {
    if (this.#waiting.size === 0) return;
    this.#waitingBytes -= this.#waiting.get(call) ?? 0;
    this.#waiting.delete(call);
  }

  noteFailure({ subchannel }: RoutedCall, failure: CallFailure): void {
    const rejection = rejectionOf(failure);
    // Without probes, nothing would report the member's recovery.
    if (rejection !== undefined && this.#rules.checksHealth === true)
      subchannel?.health.noteRejection(rejection);
  }

  close(): void {
    this.useEndpoints([]);
    for (const subchannel of this.retired) subchannel.destroy();
  }

  get #waitsForReady(): boolean {
    const { waitForReady } = this.#rules;
    return waitForReady === 'always' || (waitForReady === 'once-connected' && this.#hasConnected);
  }

  /** Round robin among the healthiest connected endpoints. Dials those that cannot take a call. */
  #pick(call: RoutedCall): Route | undefined {
    const { subchannels, size } = this;
    const start = this.#nextIndex;
    let route: Route | undefined;
    let lowestCost = Infinity;
    for (let at = start; at < start + size; at++) {
      const subchannel = subchannels[at % size] as Subchannel;
      const transport = subchannel.available;
      if (transport === undefined) subchannel.dial();
      const cost = costOf(subchannel, call);
      if (cost > lowestCost || (cost === lowestCost && route !== undefined)) continue;
      // A healthy endpoint whose streams are all in use is worth the wait for another connection.
      lowestCost = cost;
      route = transport && { subchannel, transport };
      this.#nextIndex = (at + 1) % size;
    }
    this.#hasConnected ||= route !== undefined;
    return route;
  }

  #dispatchSoon(): void {
    if (this.#isDispatchDue || this.#waiting.size === 0) return;
    this.#isDispatchDue = true;
    this.#ports.scheduler.defer(() => {
      this.#isDispatchDue = false;
      this.#dispatch();
    });
  }

  #dispatch(): void {
    for (const call of this.#waiting.keys()) {
      const route = this.#pick(call);
      if (route === undefined) return this.#failIfUnreachable();
      this.forget(call);
      call.begin(route);
    }
  }

  #failIfUnreachable(): void {
    const mayConnect = ({ isReady, problem }: Subchannel): boolean =>
      isReady || problem === '' || this.#waitsForReady;
    if (this.subchannels.some(mayConnect)) return;
    const failure = unreached(this.outage ?? 'no endpoints');
    for (const call of Array.from(this.#waiting.keys())) call.fail(failure);
  }
}

function costOf(subchannel: Subchannel, call: RoutedCall): number {
  if (!subchannel.isReady) return Infinity;
  if (subchannel === call.subchannel) return subchannel.health.cost + RETRY_COST;
  const isPinned = subchannel.endpoint.text === call.stayAt && subchannel.available !== undefined;
  return isPinned ? -1 : subchannel.health.cost;
}

function unreached(message: string): CallFailure {
  return { code: 'Unavailable', message, progress: 'unreached' };
}
