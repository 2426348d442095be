/** Copies a prefix to another cluster, follows its changes, and ends by verifying the copy. */
import type { Revision } from '../../base/ids.ts';
import type { KeyDifference } from '../diff/compare-sides.ts';
import { historyOf, PROGRESS_MS } from '../restore/key-history.ts';
import { ChangeFeed } from './change-feed.ts';
import { checkDistinct, findStart } from './claim.ts';
import { LostTrack, MirrorError } from './errors.ts';
import { MirrorWriter, type WriterOptions } from './mirror-writer.ts';
import { MirroredLeases } from './mirrored-leases.ts';
import { copyDifferences, isStateKey, type Pair, type Verified, verify } from './passes.ts';
import type { Remote, RemotePorts } from './remote.ts';

const REPORT_MS = 5000;
/** Between two leases that are looked up at the source, and between two rounds over all. */
const [SWEEP_STEP_MS, SWEEP_MS] = [20, 1000];
/** After this long without progress, the last changes are found by a comparison. Old etcd reports none. */
const SILENCE_MS = 3000;

export interface MirrorOptions extends WriterOptions {
  readonly source: Remote;
  readonly destination: Remote;
  /** Copies nothing, and follows the changes after this revision. 0 copies the current state. */
  readonly after: Revision;
  readonly once: boolean;
}

export interface MirrorPorts extends RemotePorts {
  /** Whether the operator has asked it to finish. */
  readonly isStopping: () => boolean;
  readonly onProgress: Pair['onProgress'];
  /** Called once, when the destination first has all that the source had at the end of the copy. */
  readonly onCaughtUp: (revision: Revision) => void;
  readonly onDifference: (difference: KeyDifference) => void;
}

export interface MirrorResult extends Verified {
  readonly revision: Revision;
  /** Whether the source's prefix has changed after `revision`, or may have. */
  readonly hasChanged: boolean;
}

export class Mirror {
  readonly #options: MirrorOptions;
  readonly #ports: MirrorPorts;
  readonly #pair: Pair;
  readonly #leases: MirroredLeases;
  /** The destination has the source's state at this revision. 0 until the first copy is complete. */
  #revision: Revision = 0;
  #writer: MirrorWriter | undefined;
  #hasCaughtUp = false;
  #isEnded = false;
  #failure: { readonly error: unknown } | undefined;

  constructor(options: MirrorOptions, ports: MirrorPorts) {
    this.#options = options;
    this.#ports = ports;
    const { source, destination, stateKey } = options;
    this.#leases = new MirroredLeases(source, destination, ports);
    const onProgress: Pair['onProgress'] = (pass, keys) => {
      if (this.#failure !== undefined) throw this.#failure.error;
      if (this.#revision === 0 && ports.isStopping())
        throw new MirrorError('stopped before the copy was complete; run it again to resume');
      ports.onProgress(pass, keys);
    };
    this.#pair = { source, destination, stateKey, onProgress };
  }

  /** Rejects with MirrorError or RpcError. */
  async run(): Promise<MirrorResult> {
    this.#repeat(PROGRESS_MS, () => this.#leases.renew());
    this.#repeat(SWEEP_MS, () => this.#sweepLeases());
    this.#repeat(REPORT_MS, () => this.#reportLag());
    try {
      for (;;) {
        try {
          return await this.#attempt();
        } catch (error) {
          if (!(error instanceof LostTrack)) throw error;
          this.#ports.logger.warn('comparing all keys again', { reason: error.message });
        }
      }
    } finally {
      this.#isEnded = true;
    }
  }

  async #attempt(): Promise<MirrorResult> {
    const [options, leases] = [this.#options, this.#leases];
    const { source, destination } = options;
    const { state, stateRevision, isResumed } = await findStart(this.#pair, leases, options);
    using writer = new MirrorWriter({ destination, leases }, options, state, stateRevision);
    const isFirst = this.#writer === undefined;
    this.#writer = writer;
    const start = Math.max(state.revision, this.#revision);
    await writer.checkpoint(start);
    if (isFirst) {
      await checkDistinct(this.#pair);
      this.#ports.logger.info(isResumed ? 'resuming' : 'starting', { revision: start });
    }
    if (isFirst && options.after > 0) this.#revision = start;
    else await this.#copy(writer, start);
    await this.#follow(writer);
    await writer.checkpoint(this.#revision);
    const revision = this.#revision;
    const verified = await verify(this.#pair, revision, this.#ports.onDifference);
    const hasChanged = await this.#hasChanged((await source.header()).revision);
    // Last, so that the holders have a whole TTL to move.
    await leases.renew(verified.leases);
    this.#checkLeases();
    return { ...verified, revision, hasChanged };
  }

  async #copy(writer: MirrorWriter, start: Revision): Promise<void> {
    this.#leases.hasLostKeys = false;
    this.#revision = await copyDifferences(this.#pair, start, (changes, revision) =>
      writer.write(changes.map((change) => ({ revision, changes: [change] }))),
    );
  }

  /** Resolves when it has been told to finish, and has all that the source had by then. */
  async #follow(writer: MirrorWriter): Promise<void> {
    const { source, once } = this.#options;
    const { isStopping, onCaughtUp } = this.#ports;
    using feed = new ChangeFeed(source, this.#revision);
    const drain = async (): Promise<void> => {
      const { revision } = await source.header();
      if (!(await this.#apply(feed, writer, () => this.#revision >= revision, SILENCE_MS)))
        await this.#copy(writer, revision);
    };
    await drain();
    if (once) return;
    if (!this.#hasCaughtUp) onCaughtUp(this.#revision);
    this.#hasCaughtUp = true;
    await this.#apply(feed, writer, isStopping, Infinity);
    await drain();
  }

  /** Writes the source's changes until `isDone`. Resolves to false after `silenceMs` without progress. */
  async #apply(
    feed: ChangeFeed,
    writer: MirrorWriter,
    isDone: () => boolean,
    silenceMs: number,
  ): Promise<boolean> {
    const { clock } = this.#ports;
    for (let progressMs = clock.monotonicMs(); !isDone();) {
      if (clock.monotonicMs() - progressMs > silenceMs) return false;
      await feed.wait();
      this.#checkLeases();
      writer.checkPuts();
      const { received } = feed;
      const txns = feed.take().filter(({ revision }) => revision > this.#revision);
      await writer.write(
        txns.map(({ revision, changes }) => ({
          revision,
          changes: changes.filter(({ key }) => !isStateKey(this.#pair, key)),
        })),
      );
      if (received > this.#revision) [this.#revision, progressMs] = [received, clock.monotonicMs()];
    }
    return true;
  }

  #checkLeases(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#leases.hasLostKeys) throw new LostTrack('a lease has expired at the destination');
  }

  async #hasChanged(current: Revision): Promise<boolean> {
    if (current === this.#revision) return false;
    const { session, prefix } = this.#options.source;
    let hasEvents = false;
    const compacted = await historyOf(session, prefix)(this.#revision + 1, current, () => {
      hasEvents = true;
    });
    return hasEvents || compacted !== undefined;
  }

  async #sweepLeases(): Promise<void> {
    for await (const _ of this.#leases.sweep(() => this.#revision)) {
      await this.#ports.pause(SWEEP_STEP_MS);
      if (this.#isEnded) return;
    }
  }

  /** The lag is the time that the source's current revision takes to reach the destination. */
  async #reportLag(): Promise<void> {
    const { clock, pause, logger, isStopping } = this.#ports;
    if (this.#revision === 0) return;
    const startMs = clock.monotonicMs();
    const mirrored = this.#revision;
    const { revision } = await this.#options.source.header();
    if (revision < mirrored)
      throw new MirrorError(
        `the source's revision has gone back from ${mirrored} to ${revision}, as after a restore`,
      );
    for (let dueMs = REPORT_MS; !this.#isEnded && !isStopping(); await pause(SWEEP_STEP_MS)) {
      const lagMs = clock.monotonicMs() - startMs;
      const isReached = this.#revision >= revision;
      if (!isReached && lagMs < dueMs) continue;
      dueMs += REPORT_MS;
      logger.info(isReached ? 'following' : 'lagging', {
        revision: this.#revision,
        'lag-seconds': Math.round(lagMs) / 1000,
        'written-keys': this.#writer?.written,
      });
      if (isReached) return;
    }
  }

  /** Runs `work` in the background, with a pause before each run. Its failure ends the mirror. */
  #repeat(pauseMs: number, work: () => Promise<void>): void {
    const loop = async (): Promise<void> => {
      for (await this.#ports.pause(pauseMs); !this.#isEnded; await this.#ports.pause(pauseMs))
        await work();
    };
    loop().catch((error: unknown) => (this.#failure ??= { error }));
  }
}
