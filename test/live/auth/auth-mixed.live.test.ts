// run: with threads

/**
 * Auth in a cluster of two etcd members and one etcd-ts member. Requests go through any member,
 * with tokens issued by any member; afterwards all three have the same users, roles and keys.
 * `SEED=` and `STEPS=` vary the history.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Metadata } from '@grpc/grpc-js';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { type CallError, call, type Fields } from '../../support/clients/grpc-client.ts';
import {
  AuthWorkload,
  auth,
  passwordOf,
  type Step,
} from '../../support/core/auth/auth-workload.ts';
import { storedAuth } from '../../support/core/auth/stored-auth.ts';
import { TokenKeys } from '../../support/core/auth/token-keys.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { ETCDCTL_TIMEOUTS, liveSkipReason, type MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

const SEED = Number(process.env['SEED'] ?? 20_261_120);
const STEPS = Number(process.env['STEPS'] ?? 600);
const ROUNDS = 3;

async function mixedCluster(tokenFlag: string): Promise<LiveCluster> {
  const flags = ['--bcrypt-cost=4', tokenFlag, STABLE_LEADER];
  return LiveCluster.start(3, { kind: ['etcd', 'etcd', 'etcd-ts'], flags });
}

async function sameRows(cluster: LiveCluster, ...flags: string[]): Promise<void> {
  const stored = cluster.members.map((member) => storedAuth(member, ...flags));
  const [first, ...others] = await Promise.all(stored);
  assert.ok(first !== undefined && first.length > 3);
  for (const other of others) assert.deepEqual(other, first);
}

class Run {
  readonly #cluster: LiveCluster;
  readonly #random: SeededRandom;
  readonly #workload: AuthWorkload;
  readonly #tokens = new Map<string, string>();
  /** How often each answer came: `OK`, or the text of an error. */
  readonly answers = new Map<string, number>();

  constructor(cluster: LiveCluster, seed: number) {
    this.#cluster = cluster;
    this.#random = new SeededRandom(seed);
    this.#workload = new AuthWorkload(this.#random);
  }

  /** Through one of the members; the answer, or undefined when it was refused. */
  async #send(
    { path, request }: Step,
    user?: string,
    member = this.#random.pick(this.#cluster.members),
  ): Promise<Fields | undefined> {
    const metadata = new Metadata();
    const token = user === undefined ? undefined : this.#tokens.get(user);
    if (token !== undefined) metadata.set('token', token);
    let told = 'OK';
    let answer: Fields | undefined;
    try {
      answer = await call(this.#cluster.client(member), path, request, metadata);
    } catch (error) {
      told = (error as CallError).details;
    }
    this.answers.set(told, (this.answers.get(told) ?? 0) + 1);
    return answer;
  }

  async #login(user: string): Promise<void> {
    const step = auth('Authenticate', { name: user, password: passwordOf(user) });
    const answer = await this.#send(step);
    if (answer !== undefined) this.#tokens.set(user, String(answer['token']));
  }

  async prepare(): Promise<void> {
    await this.#send(auth('UserAdd', { name: 'root', password: passwordOf('root') }));
    await this.#send(auth('RoleAdd', { name: 'root' }));
    await this.#send(auth('UserGrantRole', { user: 'root', role: 'root' }));
    for (let n = 0; n < 40; n++) await this.#send(this.#workload.command());
  }

  /** While auth is on: root changes users and roles, and users do what they may and may not. */
  async play(steps: number): Promise<void> {
    await this.#send(auth('AuthEnable'));
    await this.#login('root');
    for (let step = 0; step < steps; step++) {
      const draw = this.#random.below(20);
      const user = this.#random.pick(this.#workload.users);
      if (draw < 4) await this.#send(this.#workload.command(), 'root');
      else if (draw < 7) await this.#login(user);
      else if (draw === 7) await this.#send(this.#workload.command(), user);
      else if (draw === 8) await this.#send(this.#workload.request(), 'root');
      else await this.#send(this.#workload.request(), user);
    }
  }

  /** A key whose lease ends while auth is on: who leads revokes it in the name of root. */
  async seeLeaseEnd(): Promise<void> {
    await this.#send(auth('AuthEnable'));
    await this.#login('root');
    const key = 'leased';
    const count = { path: '/etcdserverpb.KV/Range', request: { key, countOnly: true } };
    // A member that has yet to apply AuthEnable or the login ignores or rejects the token.
    for (const each of this.#cluster.members) {
      await until('the member accepts the token', () => this.#send(count, 'root', each));
    }
    await this.#send(
      { path: '/etcdserverpb.Lease/LeaseGrant', request: { ID: '99', TTL: 5 } },
      'root',
    );
    const put = { path: '/etcdserverpb.KV/Put', request: { key, lease: '99' } };
    assert.ok((await this.#send(put, 'root')) !== undefined);
    // Picked once, or the number of polls would change the rest of the seeded history.
    const member = this.#random.pick(this.#cluster.members);
    await until(
      'the lease expires',
      async () => (await this.#send(count, 'root', member))?.['count'] === '0',
    );
  }

  async disable(): Promise<void> {
    assert.ok((await this.#send(auth('AuthDisable'), 'root')) !== undefined);
    this.#tokens.clear();
    await Promise.all(this.#cluster.members.map((member) => this.#served(member)));
  }

  /** Resolves when a member serves callers without a name: each applies the change in its own time. */
  async #served(member: MemberProcess): Promise<void> {
    await until('the member applies AuthDisable', () =>
      call(this.#cluster.client(member), '/etcdserverpb.Maintenance/HashKV', {}).catch(
        (error: CallError) => {
          if (error.details.includes('user name is empty')) return undefined;
          throw error;
        },
      ),
    );
  }
}

/** Members give and read tokens in the same way, of either kind. */
const TOKEN_KINDS = {
  simple: () => 'simple',
  jwt: () => {
    const { publicKeyPath, privateKeyPath } = new TokenKeys().rsa();
    return `jwt,pub-key=${publicKeyPath},priv-key=${privateKeyPath},sign-method=RS256`;
  },
};

describe('auth in a mixed cluster', { skip: liveSkipReason('etcd', 'etcdctl') }, () => {
  for (const [kind, option] of Object.entries(TOKEN_KINDS)) {
    it(`${kind} tokens: requests via any member -> all store the same rows (SEED=${SEED})`, async (t) => {
      const cluster = await mixedCluster(`--auth-token=${option()}`);
      try {
        const answers = await played(cluster);
        t.diagnostic(JSON.stringify(Object.fromEntries(answers)));
        for (const told of ['OK', 'etcdserver: permission denied']) {
          assert.ok((answers.get(told) ?? 0) > STEPS / 20, told);
        }
      } finally {
        await cluster.dispose();
      }
    });
  }
});

async function played(cluster: LiveCluster): Promise<Run['answers']> {
  const run = new Run(cluster, SEED);
  await run.prepare();
  const [, , ours] = cluster.members;
  assert.ok(ours !== undefined);
  await cluster.moveLeader(ours);
  await run.seeLeaseEnd();
  await run.disable();
  for (let round = 0; round < ROUNDS; round++) {
    await run.play(STEPS / ROUNDS);
    await sameRows(cluster, ...ETCDCTL_TIMEOUTS, `--user=root:${passwordOf('root')}`);
    await run.disable();
    await cluster.equalHash();
    await sameRows(cluster);
  }
  return run.answers;
}
