/**
 * Copies a stopped member's data directory for `--force-new-cluster`, like `etcdutl backup` of 3.5.
 * The copy has one placeholder member. Membership changes become no-op entries, so that other
 * entries keep their index. The copy always has etcd's layout, and its WAL has the entries that the
 * source's backend has not applied yet.
 */

import { dirname } from 'node:path';
import { utf8Bytes, utf8Text } from '../../../base/utf8.ts';
import { decodeRequest } from '../../../member/apply/entry-data.ts';
import { type ClusterMember, goJson } from '../../../member/cluster/member.ts';
import { v2StoreJson } from '../../../member/cluster/v2-store-json.ts';
import { provenCommit } from '../../../member/data-dir/force-new-cluster.ts';
import { confStateOf } from '../../../member/data-dir/open-storage.ts';
import { V2_MARKER_KEY } from '../../../member/data-dir/v2-backup-guard.ts';
import { walIdentity } from '../../../member/data-dir/wal-checks.ts';
import { BACKUP_PLACEHOLDER } from '../../../member/data-dir/wal-owner.ts';
import type { DatabaseSource } from '../../../member/state-transfer/backend-source.ts';
import {
  type DatabaseEdits,
  writeDatabase,
} from '../../../member/state-transfer/write-database.ts';
import { loadMeta } from '../../../mvcc/index.ts';
import {
  ConfState,
  type Entry,
  EntryType,
  type HardState,
  SnapshotMetadata,
} from '../../../pb/index.ts';
import { appliedIndexRows, membershipEdits } from '../database-edits.ts';
import { OfflineError } from '../errors.ts';
import { type DataDirPaths, openStoppedState, type StoppedState } from '../open-data-dir.ts';
import { readOnlyPorts } from '../read-only.ts';
import { readStoppedLog, type StoppedLog } from '../stopped-log.ts';
import { checkStoppedWalOwner } from '../stopped-wal-owner.ts';
import { checkDestinationEmpty, writeDataDir } from '../write-data-dir.ts';
import { checkHasWal } from './check-migration.ts';
import type { MigratePorts } from './migrate-own.ts';

export interface BackupOptions {
  /** The source data directory. */
  readonly paths: DataDirPaths;
  readonly backupDir: string;
  /** The WAL directory of the copy; by default inside `backupDir`. */
  readonly backupWalDir: string | undefined;
  /** Also copies the v3 data. Otherwise only the v2 store is copied. */
  readonly withV3: boolean;
  /** The current time, from which the new member's id is made. */
  readonly wallMs: number;
  /** The WAL segment size; tests use a small one. */
  readonly segmentBytes?: number;
}

/** Rejects with OFFLINE_REFUSED, or with any error from reading the source or writing the copy. */
export async function backup(options: BackupOptions, ports: MigratePorts): Promise<void> {
  const { paths, withV3, backupDir: dataDir, backupWalDir: walDir, segmentBytes } = options;
  checkDestinationEmpty({ dataDir, walDir }, ports.files);
  checkHasWal(paths, ports.files);
  const state = await openStoppedState(paths, readOnlyPorts(ports, dirname(dataDir)));
  try {
    const log = readStoppedLog(paths, ports.files);
    const { nodeID: member, clusterID: cluster } = walIdentity(log.metadata);
    const placeholder = placeholderMember(options.wallMs);
    // A start cannot check the copy, in which the placeholder has replaced the members.
    if (withV3) await checkStoppedWalOwner(state, log, ports);
    else await checkNoV2Keys(state.source, log);
    const source = withV3 ? state.source : NO_ROWS;
    const edits = withV3 ? editsFor(placeholder) : emptyDatabaseEdits(placeholder, log);
    await writeDataDir(
      {
        ...(segmentBytes === undefined ? {} : { segmentBytes }),
        ...initialSnapshot(log, placeholder),
        dataDir,
        walDir,
        member,
        cluster,
        hardState: await hardStateOfCopy(state, log),
        entries: log.entries.map((entry) => (isKept(entry, withV3) ? entry : toNoOp(entry))),
        database: (file) => writeDatabase(source, edits, file),
      },
      ports,
    );
  } finally {
    await state.close();
  }
}

/**
 * A single member of etcd-ts does not sync its commit index, since it keeps its whole WAL (NODE-I21).
 * The copy lists another member, so `--force-new-cluster` would drop the entries after that index.
 */
async function hardStateOfCopy(state: StoppedState, log: StoppedLog): Promise<HardState> {
  const { hardState, entries } = log;
  if (state.layout === 'etcd' || entries.length === 0) return hardState;
  const meta = await loadMeta(state.backend);
  const confState = confStateOf(meta, log.snapshot);
  const member = walIdentity(log.metadata).nodeID;
  return { ...hardState, commit: provenCommit({ confState, entries, hardState, meta, member }) };
}

/** The only member of the copy, with etcd's placeholder name and peer URL. */
function placeholderMember(wallMs: number): ClusterMember {
  return {
    // etcd's ID format: 40 bits of the time, then a counter.
    id: (BigInt.asUintN(40, BigInt(wallMs)) << 8n) + 1n,
    peerURLs: ['http://use-flag--force-new-cluster:2080'],
    isLearner: false,
    name: BACKUP_PLACEHOLDER,
    clientURLs: [],
  };
}

const NO_ROWS: DatabaseSource = { buckets: [], rows: async function* () {} };

/** Makes `placeholder` the only member, and removes the version of the cluster. */
function editsFor(placeholder: ClusterMember): DatabaseEdits {
  return new Map([...membershipEdits([placeholder]), ['cluster', { without: 'all' }]]);
}

function emptyDatabaseEdits(placeholder: ClusterMember, { hardState }: StoppedLog): DatabaseEdits {
  const { commit: index, term } = hardState;
  const place = appliedIndexRows({ index, term, confState: votersOf(placeholder) });
  return new Map([...editsFor(placeholder), ['meta', place]]);
}

function votersOf(placeholder: ClusterMember): ConfState {
  return ConfState.create({ voters: [placeholder.id] });
}

/** The snapshot that starts the copy's WAL, with `placeholder` as its only member. */
function initialSnapshot({ snapshot }: StoppedLog, placeholder: ClusterMember) {
  const membership = { members: [placeholder], removed: [], version: undefined };
  const { index, term } = snapshot?.metadata ?? { index: 0, term: 0 };
  const confState = votersOf(placeholder);
  const document =
    snapshot?.data === undefined ? undefined : translateV2Store(snapshot.data, placeholder);
  return { membership, document, place: SnapshotMetadata.create({ index, term, confState }) };
}

interface Node {
  readonly Children: Record<string, Node> | null;
}

/** Rewrites a snapshot's v2 store JSON so that `placeholder` is the only member. */
function translateV2Store(data: Uint8Array, placeholder: ClusterMember): Uint8Array {
  const membership = { members: [placeholder], removed: [], version: undefined };
  const own = childrenOf(parseV2Store(utf8Bytes(v2StoreJson(membership))));
  const document = parseV2Store(data);
  const cluster = childrenOf(document);
  cluster['members'] = own['members'] as Node;
  const removed = cluster['removed_members'];
  if (removed !== undefined) cluster['removed_members'] = { ...removed, Children: {} };
  return utf8Bytes(goJson(document));
}

function parseV2Store(document: Uint8Array): { readonly Root: Node } {
  try {
    return JSON.parse(utf8Text(document) ?? '') as { Root: Node };
  } catch (cause) {
    throw new OfflineError('OFFLINE_REFUSED', 'cannot translate v2store', cause);
  }
}

/** The children of `/0` in the v2 store, which hold the cluster membership. */
function childrenOf({ Root }: { readonly Root: Node }): Record<string, Node> {
  const children = Root.Children?.['0']?.Children ?? undefined;
  if (children !== undefined) return children;
  throw new OfflineError('OFFLINE_REFUSED', 'cannot translate v2store');
}

const ATTRIBUTES_PATH = /\/0\/members\/[0-9A-Fa-f]{1,16}\/attributes/;

/**
 * Whether an entry is copied unchanged. Membership changes become no-ops, as do v3 requests unless
 * `withV3` is set.
 */
function isKept({ type, data }: Entry, withV3: boolean): boolean {
  if (type === EntryType.EntryConfChange) return false;
  if (type !== EntryType.EntryNormal || data === undefined || data.length === 0) return true;
  const request = decodeRequest(data);
  if ('path' in request) return request.method !== 'PUT' || !ATTRIBUTES_PATH.test(request.path);
  if (request.clusterMemberAttrSet !== undefined) return false;
  return withV3 || request.header === undefined;
}

/** A no-op entry, like the one that a leader appends at the start of its term. */
function toNoOp({ index, term }: Entry): Entry {
  return { type: EntryType.EntryNormal, term, index, data: undefined };
}

/** Rejects with OFFLINE_REFUSED if a copy without the v3 data would lack v2 keys. */
async function checkNoV2Keys(source: DatabaseSource, { entries }: StoppedLog): Promise<void> {
  const namesKey = (bytes: Uint8Array | undefined): boolean =>
    bytes !== undefined && Buffer.from(bytes).includes(Buffer.from(V2_MARKER_KEY));
  let hasKeys = entries.some(({ data }) => namesKey(data));
  for await (const rows of source.rows('key')) {
    hasKeys ||= rows.some(({ value }) => namesKey(value));
    if (hasKeys) break;
  }
  if (!hasKeys) return;
  const text = 'etcd-ts stores v2 keys as v3 keys, so the copy would lack them; use --with-v3';
  throw new OfflineError('OFFLINE_REFUSED', text);
}
