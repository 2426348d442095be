/** Runs the load and the watchers at a steady pace, and completes the history for the checker. */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Span } from '../../sim/check/history.ts';
import { ALL_KEYS } from '../../sim/check/span.ts';
import type { SeededRandom } from '../../sim/seeded-random.ts';
import { until } from '../../support/until.ts';
import { checkHistory, type Verified } from './check-history.ts';
import { DATA, HOT, Load, rangeOf } from './load.ts';
import { Recording } from './recording.ts';
import { ignoreCallError, SLOW_CALL_MS_MAX } from './session.ts';
import { RECOVERY_MS_MAX, type Testbed, untilCalled } from './testbed.ts';
import { Watcher } from './watcher.ts';

/** The pause after a failed call, so that an outage does not add thousands of unknown outcomes. */
const RETRY_MS = 400;

export interface ClientOptions {
  readonly random: SeededRandom;
  /** Each has 3.5 kB on average. */
  readonly dataKeys: number;
  /** Mean intervals in the whole cluster, if calls took no time. */
  readonly intervalsMs: Readonly<Record<'put' | 'large' | 'lease' | 'compaction', number>>;
}

export class Clients {
  readonly recording: Recording;
  /** How often each activity has succeeded, and has failed. */
  readonly counts: Record<string, { succeeded: number; failed: number; lastError?: string }> = {};
  readonly #testbed: Testbed;
  readonly #options: ClientOptions;
  /** Watches all keys. Its events are the timeline, so no compaction may overtake it. */
  readonly #witness: Watcher;
  readonly #watchers: Watcher[];
  readonly #loops: Promise<void>[] = [];
  readonly #stop = new AbortController();
  readonly #errors: unknown[] = [];

  constructor(testbed: Testbed, options: ClientOptions) {
    this.#testbed = testbed;
    this.#options = options;
    this.recording = new Recording(testbed.sessions);
    this.#witness = new Watcher(ALL_KEYS, false, this.recording);
    this.#watchers = [HOT, DATA].map((span) => new Watcher(span, true, this.recording));
    setMaxListeners(Infinity, this.#stop.signal);
  }

  async start(): Promise<void> {
    const { random, dataKeys, intervalsMs } = this.#options;
    const { members } = this.#testbed;
    const load = new Load(this.#testbed, this.recording, random, dataKeys);
    const watchAwhile = (watcher: Watcher): Promise<void> => {
      const endMs = performance.now() + 1000 + random.below(8000);
      return this.#watch(watcher, () => this.#stop.signal.aborted || performance.now() > endMs);
    };
    this.#loop('watch', 0, () => watchAwhile(this.#witness));
    // After their pauses, these catch up from the history, or find it compacted.
    for (const watcher of this.#watchers) this.#loop('watch', 2000, () => watchAwhile(watcher));
    await load.fill();
    const any = (): number => random.pick(members);
    this.repeat('hot read', 30, (member) => load.readHot(member));
    this.repeat('hot write', 120, (member) => load.writeHot(member, any()));
    // These continue while the writers above wait for a faulty member.
    this.repeat('hot write', 240, (member) => load.writeHot(member, member));
    this.repeat('put', intervalsMs.put, (member) => load.writeData(member));
    this.repeat('get', 200, (member) => load.readData(member, 1));
    this.repeat('hot read txn', 150, (member) => load.readHotInTxn(member));
    this.repeat('read txn', 500, (member) => load.readDataInTxn(member));
    this.repeat('page', 1000, (member) => load.readData(member, dataKeys / 20));
    this.repeat('large value', intervalsMs.large, (member) => load.writeAndReadLarge(member));
    this.repeat('lease', intervalsMs.lease, (member) => load.useLease(member, any()));
    this.repeat('compaction', intervalsMs.compaction, (member) => {
      const revision = Math.max(1, this.#witness.next - 1 - random.below(200));
      return this.recording.perform(member, { kind: 'compact', revision });
    });
  }

  /** Each member has a client of its own, so a faulty member does not stop the load on the others. */
  repeat(name: string, intervalMs: number, act: (member: number) => Promise<unknown>): void {
    const { members } = this.#testbed;
    for (const member of members) this.#loop(name, intervalMs * members.length, () => act(member));
  }

  /** A watcher for the caller to run. `verify` completes and checks its history. */
  addWatcher(span: Span): Watcher {
    const watcher = new Watcher(span, false, this.recording);
    watcher.next = this.recording.revision;
    this.#watchers.push(watcher);
    return watcher;
  }

  /** Throws the first error of a client that no fault explains. */
  checkErrors(): void {
    if (this.#errors.length > 0) throw this.#errors[0];
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#loops);
  }

  /** To be called after the last fault. Stops the load, and fails on any violation. */
  async verify(): Promise<Verified> {
    const testbed = this.#testbed;
    await this.stop();
    this.checkErrors();
    testbed.checkMembers();
    for (const member of testbed.members) {
      await untilCalled(`all leases have expired at m${member}`, async () => {
        const { leases } = await testbed.call(member, 'Lease/LeaseLeases');
        return (leases as unknown[]).length === 0;
      });
      await untilCalled(`m${member} lists all keys`, () =>
        this.recording.perform(member, rangeOf(ALL_KEYS), SLOW_CALL_MS_MAX),
      );
    }
    const { revision } = this.recording;
    await Promise.all(this.#watchers.map((watcher) => this.#catchUp(watcher)));
    await this.#catchUp(this.#witness);
    const verified = checkHistory(this.recording, {
      witness: this.#witness.sessions,
      subscriptions: this.#watchers.map(({ sessions }) => sessions),
      watchedRevision: revision,
      readsPreviousLate: testbed.options.kinds[0] === 'etcd',
      // A leader of etcd renews leases without confirming that it still leads.
      checksLeaseTimes: !testbed.options.kinds.includes('etcd'),
    });
    await untilCalled(`all members have the same hash at ${revision}`, async () => {
      const responses = await Promise.all(
        testbed.members.map((member) => testbed.call(member, 'Maintenance/HashKV')),
      );
      return new Set(responses.map(({ hash }) => hash)).size === 1;
    });
    testbed.checkMembers();
    return verified;
  }

  async #catchUp(watcher: Watcher): Promise<void> {
    const isDone = (): boolean => watcher.next > this.recording.revision;
    await until(
      () => `a watcher at ${watcher.next} reaches ${this.recording.revision}`,
      // A watch that starts after the current revision receives no progress notification.
      () => isDone() || this.#watch(watcher, isDone).then(isDone, ignoreCallError),
      RECOVERY_MS_MAX,
    );
  }

  /** Watches run at members of the first member's kind, which is the server under test. */
  async #watch(watcher: Watcher, isDone: () => boolean): Promise<void> {
    const { members, options } = this.#testbed;
    const member = this.#options.random.pick(
      members.filter((one) => options.kinds[one] === options.kinds[0]),
    );
    const session = this.#testbed.connect(member);
    await watcher.watch(session, member, isDone).finally(() => session.close());
  }

  #loop(name: string, pauseMs: number, act: () => Promise<unknown>): void {
    const { signal } = this.#stop;
    const count = (this.counts[name] ??= { succeeded: 0, failed: 0 });
    const { random } = this.#options;
    const run = async (): Promise<void> => {
      let waitMs = random.below(pauseMs);
      while (await sleep(waitMs, true, { signal }).catch(() => false)) {
        waitMs = random.below(2 * pauseMs);
        try {
          await act();
          count.succeeded++;
        } catch (error) {
          ignoreCallError(error);
          count.failed++;
          count.lastError = (error as Error).message.slice(0, 60);
          waitMs += RETRY_MS;
        }
      }
    };
    this.#loops.push(run().catch((error: unknown) => void this.#errors.push(error)));
  }
}
