import type { ClientOptions } from '../clients/sim-client.ts';
import type { WorkloadState } from '../clients/workload-state.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import type { Run } from '../run/run.ts';
import type { Bounds } from './bounds.ts';
import { BurstClient } from './burst-client.ts';
import { KeyClient, PUT_PERMILLE } from './key-client.ts';
import { LeaseHolder } from './lease-holder.ts';
import { LeaseRevoker } from './lease-revoker.ts';
import { LockWaiter } from './lock-waiter.ts';
import type { ScenarioContext } from './scenarios.ts';
import type { TimedClient, TimedClientPorts } from './timed-client.ts';

const KEYS = 12;
const VALUE_BYTES = 400;
/** Of all clients together, in an election timeout. */
const PUTS_PER_TIMEOUT = 4;
/** Six election timeouts of puts: a leader that lags by a few syncs stays below the limit. */
export const UNAPPLIED_PUTS: number = 6 * PUTS_PER_TIMEOUT;
export const UNAPPLIED_BYTES: number = UNAPPLIED_PUTS * VALUE_BYTES;

export interface WorkloadOptions {
  readonly served: readonly SimMachine[];
  readonly bounds: Bounds;
}

type ClientClass<T> = new (options: ClientOptions, ports: TimedClientPorts) => T;

export class Workload {
  readonly #run: Run;
  readonly #context: ScenarioContext;
  readonly #options: WorkloadOptions;
  readonly #state: WorkloadState;
  readonly #clients: TimedClient[] = [];
  readonly #holders: readonly LeaseHolder[];
  readonly #revoker: LeaseRevoker;

  constructor(options: WorkloadOptions, context: ScenarioContext, run: Run) {
    this.#run = run;
    this.#state = run.state.fork(KEYS, VALUE_BYTES);
    this.#context = context;
    this.#options = options;
    const { served } = options;
    const { electionMs, random } = context;
    const roundMs = electionMs * served.length;
    const keyThinkMs = (roundMs * PUT_PERMILLE) / 1000 / PUTS_PER_TIMEOUT;
    for (const machine of served) this.#add(KeyClient, machine, keyThinkMs);
    this.#holders = served.map((machine) => this.#add(LeaseHolder, machine, 3 * roundMs));
    this.#revoker = this.#add(LeaseRevoker, random.pick(served), electionMs / 3);
  }

  /** Grants the leases that exist before the fault. */
  prepare(): void {
    for (const holder of this.#holders) holder.hold();
    if (this.#context.random.chance(600)) this.#holders[0]?.abandon();
    this.#revoker.prepare(this.#options.served.map((machine) => this.#add(LockWaiter, machine, 0)));
  }

  /** To be called at each election, while the previous leader may not know of it. */
  elected(): void {
    this.#revoker.host.time.defer(() => this.#revoker.changeLeases());
  }

  /** Grants one lease to hold, and one to abandon. */
  grantLeases(): void {
    const { random } = this.#context;
    random.pick(this.#holders).hold();
    random.pick(this.#holders).abandon();
  }

  /** Starts the continuous load. Without it, only renewals are sent. */
  start(): void {
    for (const client of this.#clients) client.start();
  }

  /** Sends the burst in less time than a member takes to detect a stall. */
  startBurst(): void {
    const { random, electionMs } = this.#context;
    this.#add(BurstClient, random.pick(this.#options.served), electionMs / 1000).start();
  }

  stop(): void {
    for (const client of this.#clients) client.stop();
  }

  #add<T extends TimedClient>(Client: ClientClass<T>, machine: SimMachine, thinkMs: number): T {
    const { seen } = this.#context;
    const { clientTimeoutMs: timeoutMs, ttlsS } = this.#options.bounds;
    const ports = { ...this.#run.clientPorts(this.#state), member: machine.host, seen, ttlsS };
    const client = new Client({ thinkMs, timeoutMs }, ports);
    this.#clients.push(client);
    return client;
  }
}
