/** Reads the replicated state of a member from its backend into memory. */
import { AuthStore, type Tokens } from '../../../auth/index.ts';
import { equalBytes, u64BeBytes } from '../../../base/bytes.ts';
import { humanBytes } from '../../../base/human-bytes.ts';
import { type Backend, BackendError, Bucket } from '../../../base/ports/backend.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { type CheckpointMode, Lessor } from '../../../lease/index.ts';
import {
  type BackendMeta,
  type ChangeSink,
  KeyIndex,
  type ResponseRoom,
  STORE_OPTIONS_DEFAULT,
  Store,
  type StoreOptions,
  type UntilSynced,
  ValueCache,
  WriteBuffer,
} from '../../../mvcc/index.ts';
import { WireError } from '../../../pb/index.ts';
import { parseConfState } from '../../apply/conf-state-json.ts';
import type { ReplicatedState } from '../../apply/replicated-state.ts';
import { Alarms } from '../../cluster/alarms.ts';
import { checkOwnVersion, checkStorageVersion } from '../../cluster/check-version.ts';
import { Cluster, type ClusterOptions } from '../../cluster/cluster.ts';
import { ServerError } from '../../cluster/server-error.ts';
import { allRows, visitRows } from '../../cluster/stored-membership.ts';
import { MEMORY_PLAN_DEFAULT, type MemoryPlan } from '../../config/memory-plan.ts';
import { idsIn } from '../../state-transfer/snapshot-membership.ts';
import type { CompactionLog } from './compaction-report.ts';
import { StateSize } from './state-size.ts';

const NO_LEASE = 0n;

/** The state machine's settings. Those set by flags keep their names from `Config`. */
export interface StateSettings extends Omit<StoreOptions, 'sliceKeysMax'> {
  readonly leaseCheckpoints?: CheckpointMode | undefined;
  readonly backendBatchLimit: number;
  /** Set only by simulations, which have too few keys to fill the store's slices. */
  readonly sliceKeysMax?: number;
}

export interface StateDataOptions extends StateSettings {
  readonly cluster: ClusterOptions;
  /** Shortest lease TTL in seconds. */
  readonly leaseTtlSMin: number;
  /** Offline tools leave it out, and get the default. */
  readonly memory?: MemoryPlan;
}

export interface StateDataPorts {
  readonly backend: Backend;
  readonly logger: Logger;
  /** The watch hub, notified of every key change. The caller attaches it to the restored store. */
  readonly hub: ChangeSink;
  readonly responses?: ResponseRoom | undefined;
  /** Delays each backend commit. Offline tools have no WAL to wait for. */
  readonly untilSynced?: UntilSynced;
  /** Auth tokens. They survive when a received snapshot replaces the state. */
  readonly tokens: Tokens;
  /** The state being replaced, if any. Its counters carry over, so that metrics never decrease. */
  readonly previous?: StateData | undefined;
  readonly yieldTurn: () => Promise<void>;
  readonly compactionPause: () => Promise<void>;
  readonly compactions: Pick<CompactionLog, 'began' | 'slice' | 'ended'>;
  readonly fatal: (error: unknown) => void;
}

/** The replicated state, with the backend and write buffer that persist it. */
export interface StateData extends ReplicatedState {
  readonly backend: Backend;
  readonly buffer: WriteBuffer;
  readonly size: StateSize;
}

/**
 * Loads the state into memory. Rejects with BACKEND_CORRUPT if rows are corrupt or missing, and
 * with SERVER_START_REFUSED if the stored versions, learner count or index size rule out a start.
 */
export async function restoreStateData(
  options: StateDataOptions,
  meta: BackendMeta,
  ports: StateDataPorts,
): Promise<StateData> {
  const { backend, previous } = ports;
  const { memory = MEMORY_PLAN_DEFAULT } = options;
  const bounds = {
    ...options,
    batchBytesMax: memory.shares.writeBuffer,
    keptBytesMax: memory.shares.writeBuffer,
  };
  const buffer = new WriteBuffer(meta, backend, bounds, ports.untilSynced);
  const { leaseTtlSMin: ttlSMin, leaseCheckpoints: checkpoints } = options;
  const index = new KeyIndex();
  const keyOf = (slot: number): Uint8Array => index.keyView(slot);
  const lessor = new Lessor({ ttlSMin, checkpoints }, buffer, keyOf, previous?.lessor.counters);
  const cluster = new Cluster(options.cluster, buffer);
  const alarms = new Alarms(buffer);
  const auth = new AuthStore(buffer, ports.tokens);
  // Leases first: the store attaches keys to them as it loads.
  await restoreBucket('lease', () => restoreLeases(lessor, backend));
  await cluster.restore(backend);
  if (meta.confState !== undefined)
    for (const id of idsIn(parseConfState(meta.confState))) cluster.reinstate(id);
  checkOwnVersion(cluster);
  checkStorageVersion(cluster.storageVersion);
  if (previous === undefined) checkLearners(cluster);
  cluster.migrateStorage();
  await restoreBucket('alarm', () => alarms.restore(backend));
  const buckets = {
    auth: await allRows(backend, Bucket.auth),
    users: await allRows(backend, Bucket.authUsers),
    roles: await allRows(backend, Bucket.authRoles),
  };
  await restoreBucket('auth', () => auth.restore(buckets));
  // Users may have changed in entries that the snapshot skipped, so invalidate all tokens.
  if (previous !== undefined && previous.auth.revision !== auth.revision) ports.tokens.dropAll();
  const size = new StateSize({ backend, buffer });
  const store = await restoreStore({ ...options, memory }, meta, ports, {
    buffer,
    index,
    lessor,
    size,
  });
  await size.measure();
  return { store, lessor, cluster, alarms, auth, backend, buffer, size };
}

function restoreStore(
  options: StateDataOptions & { readonly memory: MemoryPlan },
  meta: BackendMeta,
  ports: StateDataPorts,
  {
    buffer,
    index,
    lessor,
    size,
  }: Pick<StateData, 'buffer' | 'lessor' | 'size'> & { readonly index: KeyIndex },
): Promise<Store> {
  // The store keeps the closures below. If one used `ports` or `previous`, it would keep that state alive.
  const { backend, logger, hub, compactions, previous } = ports;
  const isStart = previous === undefined;
  const { shares, indexBytesMax } = options.memory;
  const report = restoreReporter(logger);
  return Store.restore(
    { ...STORE_OPTIONS_DEFAULT, ...options },
    {
      backend,
      index,
      values: new ValueCache({ bytesMax: shares.valueCache }),
      buffer,
      leases: lessor,
      sink: hub,
      responses: ports.responses,
      yieldTurn: ports.yieldTurn,
      compactionPause: ports.compactionPause,
      compactionObserver: {
        began: () => compactions.began(),
        slice: (part, work) => compactions.slice(part, work),
        ended: (compaction) => compactions.ended(compaction, size),
      },
      onCompactionStall: (isStalled) => {
        if (isStalled) logger.warn('paused compaction: no space left on device');
        else logger.info('resumed compaction');
      },
      counters: previous?.store.counters,
      fatal: ports.fatal,
    },
    {
      meta,
      onProgress: (progress) => {
        report(progress);
        if (isStart) checkIndexSize(index, indexBytesMax);
      },
    },
  );
}

/** Runs `restore`, and converts a decoding error into BACKEND_CORRUPT. */
async function restoreBucket(bucket: string, restore: () => void | Promise<void>): Promise<void> {
  try {
    await restore();
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const message = `a row of bucket ${bucket} cannot be decoded: ${error.message}`;
    throw new BackendError('BACKEND_CORRUPT', message, error);
  }
}

/** Rejects with BACKEND_CORRUPT unless each row is stored under the ID of its lease. */
function restoreLeases(lessor: Lessor, backend: Backend): Promise<void> {
  return visitRows(backend.scan({ bucket: Bucket.lease }), ({ key, value }) => {
    const id = lessor.restore(value);
    if (id !== NO_LEASE && equalBytes(key, u64BeBytes(id))) return;
    throw new BackendError(
      'BACKEND_CORRUPT',
      'the lease bucket is corrupt: a lease is stored under the wrong ID',
    );
  });
}

/** Throws SERVER_START_REFUSED when the cluster has more learners than `--max-learners` allows. */
function checkLearners(cluster: Cluster): void {
  try {
    cluster.checkLearners();
  } catch (error) {
    const text = 'membership: too many learner members in cluster';
    throw new ServerError('SERVER_START_REFUSED', text, error);
  }
}

/** Throws SERVER_START_REFUSED for an oversized index. An OOM kill would leave no explanation. */
function checkIndexSize(index: KeyIndex, bytesMax: number): void {
  if (bytesMax === Infinity || index.bytesUsed <= bytesMax) return;
  throw new ServerError(
    'SERVER_START_REFUSED',
    `the key index does not fit into the memory budget: it exceeds ${humanBytes(bytesMax)} after ` +
      `${index.heldKeys} keys with ${index.heldRevisions} revisions; ` +
      'raise the memory limit, or --memory-budget if it is set',
  );
}

/** Progress is logged once per this many rows. */
const ROWS_PER_REPORT = 500_000;

function restoreReporter(logger: Logger): (progress: { rows: number; revision: number }) => void {
  let reported = 0;
  return ({ rows, revision }) => {
    if (rows - reported < ROWS_PER_REPORT) return;
    reported = rows;
    logger.info('restoring the key index', { rows, revision });
  };
}
