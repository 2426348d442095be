// run: long

/**
 * The history check through a gRPC proxy, with tokens that expire during the run. Besides the usual
 * load, some clients log in once, and keep their streams for as long as a member would let them.
 */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Span } from '../../sim/check/history.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { temporaryFolder } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import { Clients } from './clients.ts';
import { injectFault } from './faults.ts';
import { keepAlive, type LastingStream, type WatchStream, watchAll } from './lasting-streams.ts';
import { DATA, HOT } from './load.ts';
import { type Session, SLOW_CALL_MS_MAX } from './session.ts';
import { RECOVERY_MS_MAX, Testbed, testbedSkipReason, untilCalled } from './testbed.ts';

/** A busy machine must be able to open a client's streams within this time of its login. */
const TOKEN_TTL_S = 20;
const ELECTION_MS = 5000;
/** The proxy avoids a member that pauses for so long, but the cluster elects no other leader. */
const PAUSE_MS = 2500;
/** With the large values, more than a client's backlog and a feed can hold. */
const STALL_REVISIONS = 800;
const USERS = 4;
const EVERYTHING: Span = { from: '/', end: '0' };
const QUIET: Span = { from: '/quiet/', end: '/quiet0' };

class Run {
  readonly testbed: Testbed;
  readonly clients: Clients;
  /** Each names the phase in which it occurred. */
  readonly problems = new Set<string>();
  readonly #random = new SeededRandom(1);
  #sessions: Session[] = [];
  #streams: LastingStream[] = [];

  constructor(tokenFlag: string) {
    this.testbed = new Testbed({
      kinds: ['etcd-ts', 'etcd-ts', 'etcd-ts'],
      flags: [tokenFlag, '--bcrypt-cost=4', `--election-timeout=${ELECTION_MS}`],
      ownFlags: [],
      hasAuth: true,
      hasProxy: true,
    });
    this.clients = new Clients(this.testbed, {
      random: this.#random.fork(),
      dataKeys: 200,
      // A compaction may cancel a stalled watcher, also at a member.
      intervalsMs: { put: 30, large: 500, lease: 1000, compaction: 60_000 },
    });
  }

  /** Streams of several watchers, which resume on a new connection after some notifications. */
  async requestProgress(): Promise<void> {
    const watchers = [HOT, DATA, QUIET].map((span) => this.clients.addWatcher(span));
    for (let count = 0; count < 8; count++) {
      const { stream, open, notifications } = await watchAll(await this.#logIn(), watchers);
      this.#streams.push(stream);
      // A member reports no progress while the stream has a watcher that was compacted.
      await until(
        'progress notifications',
        () =>
          notifications.length >= 15 ||
          !stream.isOpen ||
          (stream.responses > watchers.length && open.size < watchers.length),
      );
      this.endPhase('progress requests');
    }
  }

  /** One stream stalls alone on its keys, and one on keys that a fast stream watches too. */
  async stall(): Promise<void> {
    const session = await this.#logIn();
    const alone = await this.#watch(session, EVERYTHING, QUIET);
    const shared = await this.#watch(session, DATA);
    const fast = await this.#watch(session, DATA);
    await this.#outlastTokens();
    for (const { stream } of [alone, shared]) stream.duplex.pause();
    const end = this.clients.recording.revision + STALL_REVISIONS;
    await until('the writes', () => this.clients.recording.revision >= end, RECOVERY_MS_MAX);
    await this.#catchUp([fast]);
    for (const { stream } of [alone, shared]) stream.duplex.resume();
    await this.#catchUp([alone, shared]);
    this.endPhase('a stall');
  }

  /** A keep-alive extends a simple token at only one member. With an expired JWT it fails anywhere. */
  async pauseMembers(hasKeepAlives: boolean): Promise<void> {
    const watches: WatchStream[] = [];
    const leases: unknown[] = [];
    const renewals: LastingStream[] = [];
    for (let user = 0; user < USERS; user++) {
      const session = await this.#logIn();
      watches.push(await this.#watch(session, { from: HOT.from, end: `${HOT.end}${user}` }));
      if (!hasKeepAlives) continue;
      const request = { TTL: 600 };
      const { ID } = await session.call('etcdserverpb.Lease/LeaseGrant', request, SLOW_CALL_MS_MAX);
      leases.push(ID);
      renewals.push(await keepAlive(session, ID));
    }
    this.#streams.push(...renewals);
    await this.#outlastTokens();
    for (const member of this.testbed.members) {
      this.testbed.process(member).signal('SIGSTOP');
      await sleep(PAUSE_MS);
      this.testbed.process(member).signal('SIGCONT');
      await this.#catchUp(watches);
      for (const stream of renewals) {
        const { responses } = stream;
        await until('a renewal', () => !stream.isOpen || stream.responses > responses);
      }
    }
    this.endPhase('a pause');
    for (const ID of leases)
      await untilCalled('a revocation', () => this.testbed.call(0, 'Lease/LeaseRevoke', { ID }));
  }

  /** Long enough for the member to end the streams that require a leader. */
  async partition(): Promise<void> {
    const watches: WatchStream[] = [];
    for (let user = 0; user < USERS; user++) {
      const span = { from: HOT.from, end: `${HOT.end}${user}` };
      watches.push(await this.#watch(await this.#logIn(), span));
    }
    await this.#outlastTokens();
    await this.inject('partition', 6 * ELECTION_MS);
    await this.#catchUp(watches);
    this.endPhase('a partition');
  }

  inject(fault: 'partition' | 'kill', durationMs: number): Promise<void> {
    const options = { random: this.#random, victims: this.testbed.members, durationMs };
    return injectFault(this.testbed, fault, { ...options, log: () => undefined });
  }

  endPhase(name: string): void {
    for (const stream of this.#streams) {
      stream.close();
      for (const problem of stream.problems) this.problems.add(`${name}: ${problem}`);
    }
    for (const session of this.#sessions) session.close();
    [this.#streams, this.#sessions] = [[], []];
  }

  async #logIn(): Promise<Session> {
    const session = this.testbed.connect(0);
    this.#sessions.push(session);
    await untilCalled('a login', () => session.call('etcdserverpb.KV/Range', { key: QUIET.from }));
    return session;
  }

  async #watch(session: Session, ...spans: Span[]): Promise<WatchStream> {
    const watchers = spans.map((span) => this.clients.addWatcher(span));
    const watch = await watchAll(session, watchers);
    this.#streams.push(watch.stream);
    const { stream, open, notifications } = watch;
    await until(
      () => `a first notification, with ${open.size} open watchers ${stream.problems.join()}`,
      () => notifications.length > 0,
    );
    return watch;
  }

  #outlastTokens(): Promise<void> {
    return sleep(1000 * (TOKEN_TTL_S + 2));
  }

  async #catchUp(watches: readonly WatchStream[]): Promise<void> {
    const { revision } = this.clients.recording;
    const isDone = ({ stream, open }: WatchStream): boolean =>
      !stream.isOpen || [...open.values()].every(({ next }) => next > revision);
    await until(`the watchers reach ${revision}`, () => watches.every(isDone), RECOVERY_MS_MAX);
  }
}

for (const tokens of ['simple tokens', 'JWTs'] as const) {
  it(`a gRPC proxy, and ${tokens} that expire -> streams last as at a member, and keep their guarantees`, {
    skip: testbedSkipReason(),
  }, async (t) => {
    const folder = temporaryFolder();
    const key = join(folder, 'jwt.key');
    writeFileSync(key, 'the key that signs the tokens of this test');
    const run = new Run(
      tokens === 'JWTs'
        ? `--auth-token=jwt,priv-key=${key},sign-method=HS256,ttl=${TOKEN_TTL_S}s`
        : `--auth-token-ttl=${TOKEN_TTL_S}`,
    );
    const { testbed, clients } = run;
    // A runner's timeout must not leave paused members.
    const abort = (): void => void testbed.dispose().finally(() => process.exit(1));
    process.once('SIGTERM', abort);
    t.after(async () => {
      process.off('SIGTERM', abort);
      run.endPhase('the end');
      await Promise.all([clients.stop(), testbed.dispose()]);
      rmSync(folder, { recursive: true });
    });
    await testbed.start();
    await clients.start();

    await run.requestProgress();
    await run.stall();
    await run.pauseMembers(tokens === 'simple tokens');
    await run.partition();
    assert.deepEqual([...run.problems], []);
    await run.inject('kill', PAUSE_MS);
    t.diagnostic(`verified: ${JSON.stringify(await clients.verify())}`);
  });
}
