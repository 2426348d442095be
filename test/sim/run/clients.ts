/** The clients that stay for a whole run. */

import { authTextOf } from '../../support/core/auth/auth-text.ts';
import type { AppliedRequest, SeenAuth } from '../check/auth.ts';
import { oneKey } from '../check/span.ts';
import { AuthClient } from '../clients/auth-client.ts';
import { AuthDraws, BEGINNING, USERS } from '../clients/auth-draws.ts';
import type { OperationMix } from '../clients/kv-client.ts';
import { KvClient } from '../clients/kv-client.ts';
import { LeaseClient } from '../clients/lease-client.ts';
import { LeaseInspector } from '../clients/lease-inspector.ts';
import { LockClient } from '../clients/lock-client.ts';
import type { ClientOptions, SimClient } from '../clients/sim-client.ts';
import { V2Client } from '../clients/v2-client.ts';
import { WatchClient } from '../clients/watch-client.ts';
import { SHARED_KEYS } from '../clients/workload-state.ts';
import type { Host } from '../network/sim-network.ts';
import type { Episode } from './episode.ts';
import type { Run } from './run.ts';

/** An operator's acts take minutes, in which clients send this many times less. */
const LIGHT_LOAD = 10;
const PUT_MS = 150;
/** A client that only reads is not held up by writes. */
const READS_ONLY: OperationMix = { read: 16, readTxn: 4, serializableRead: 1, oldRead: 1 };

export class Clients {
  readonly watchers: WatchClient[] = [];
  readonly lessees: LeaseClient[] = [];
  readonly inspectors: LeaseInspector[] = [];
  readonly contenders: LockClient[] = [];
  readonly users: AuthClient[] = [];
  /** Is never started. */
  readonly prober: KvClient;
  readonly requests: (AppliedRequest & { readonly atMs: number })[] = [];
  readonly authStates = new Map<string, SeenAuth>();
  readonly v2: V2Client | undefined;
  /** All but the watchers, which never pause. */
  readonly #senders: SimClient[] = [];
  readonly #run: Run;
  #load: Episode['load'] = 'own';

  constructor(run: Run) {
    const { traits, cluster, recorder } = run;
    this.#run = run;
    this.prober = new KvClient({ thinkMs: 0, timeoutMs: 3000, mix: READS_ONLY }, run.clientPorts());
    if (traits.clients) this.#addKeyClients();
    if (traits.auth) this.#addUsers();
    if (traits.v2) this.#senders.push((this.v2 = new V2Client(cluster, run.clientPorts())));
    this.#senders.push(...this.lessees, ...this.inspectors, ...this.contenders, ...this.users);
    cluster.control.every(
      PUT_MS,
      () => this.#load === 'light' && void run.put(`_k${cluster.steps}`, 'v'),
    );
    run.listeners.add({
      applied: (index, logged) => {
        this.requests.push({ index, logged, atMs: cluster.time.nowMs });
        // The members compact too.
        if (traits.reclaims && logged.kind === 'compaction')
          recorder.call(0, { kind: 'compact', revision: logged.request.revision });
      },
    });
  }

  async prepare(): Promise<void> {
    for (const watcher of this.watchers) watcher.start();
    const [root] = this.users;
    if (root === undefined) return;
    root.start();
    await this.#run.until('users and roles', () => root.hasBegun);
    root.stop();
    await this.#run.cluster.pass(1000);
  }

  async setLoad(load: Episode['load']): Promise<void> {
    const wasPaused = this.#load === 'own';
    this.#load = load;
    this.#run.state.slowdown = load === 'light' ? LIGHT_LOAD : 1;
    for (const client of this.#senders) {
      if (load === 'own') client.stop();
      else if (wasPaused) client.start();
    }
    if (load === 'own')
      await this.#run.until('all responses', () => this.#senders.every(({ isIdle }) => isIdle));
  }

  #addKeyClients(): void {
    const run = this.#run;
    const { random, cluster } = run;
    const thinkMs = 20 + random.upTo(180);
    const mix = {
      put: 5 + random.below(20),
      delete: random.below(6),
      read: 1 + random.below(15),
      serializableRead: random.below(5),
      oldRead: random.below(3),
      readTxn: random.below(8),
      txn: random.below(12),
      compact: random.below(3),
    };
    const add = (options: ClientOptions & { mix: OperationMix }, ports = run.clientPorts()) =>
      this.#senders.push(new KvClient(options, ports));
    for (let left = 2 + random.below(4); left > 0; left--)
      add({ thinkMs, timeoutMs: 500 + random.below(9000), mix });
    for (let left = random.below(3); left > 0; left--)
      add({ thinkMs: thinkMs / 4, timeoutMs: 1000, mix: READS_ONLY });
    // Other clients leave a slow or paused member. These stay, like an API server beside its member.
    for (let at = random.pick([0, 5, 5]); at > 0; at--) {
      const endpoints = () => [cluster.hosts[at % cluster.hosts.length] as Host];
      add({ thinkMs, timeoutMs: 10_000, mix: READS_ONLY }, { ...run.clientPorts(), endpoints });
    }
    for (let left = random.pick([0, 0, 1, 1, 2, 7]); left > 0; left--) {
      const options = { thinkMs: 100, timeoutMs: 400 + random.below(1500) };
      this.lessees.push(new LeaseClient(options, run.clientPorts()));
    }
    if (this.lessees.length > 0)
      this.inspectors.push(new LeaseInspector(cluster, run.clientPorts()));
    for (let left = random.pick([0, 0, 0, 3]); left > 0; left--)
      this.contenders.push(new LockClient({ thinkMs: 600, timeoutMs: 2500 }, run.clientPorts()));
    for (let left = random.below(3); left > 0; left--) {
      const span = random.pick([SHARED_KEYS, SHARED_KEYS, { from: 'b', end: 'e' }, oneKey('a')]);
      const sees = random.pick(['all', 'all', 'all', 'puts', 'deletes'] as const);
      this.watchers.push(
        new WatchClient(
          { thinkMs: random.pick([100, 400]), timeoutMs: 3000, span, sees },
          run.clientPorts(),
        ),
      );
    }
  }

  #addUsers(): void {
    const { random, cluster, traits } = this.#run;
    const shared = {
      draws: new AuthDraws(random.fork()),
      applied: () => this.requests.at(-1)?.index ?? 0,
    };
    for (const [at, name] of ['root', 'root', ...USERS, ...USERS].entries()) {
      const thinkMs = (5 + random.below(30)) * (traits.clients ? 8 : 1);
      const options = { name, beginning: at === 0 ? BEGINNING : [], thinkMs, timeoutMs: 3000 };
      this.users.push(new AuthClient(options, { ...this.#run.clientPorts(), ...shared }));
    }
    cluster.control.every(50, () => {
      for (const { name, member, isForeign } of cluster.machines) {
        if (member === undefined || isForeign) continue;
        const [index, text] = [member.raft.appliedIndex, authTextOf(member.auth)];
        this.authStates.set(`${index} ${text}`, { member: name, index, text });
      }
    });
  }
}
