/**
 * Copies a stopped member's data directory for `--force-new-cluster`, as `etcdutl backup` of 3.5
 * does. The copy names one member, at an address that does not exist. Entries that would change the
 * membership become empty ones, so that the others keep their index. The copy always has a real
 * etcd's layout; entries that the source's state does not hold yet are in its log.
 */

import { utf8Bytes, utf8Text } from '../../../base/utf8.ts';
import { ConfState, type Entry, EntryType, SnapshotMetadata } from '../../../pb/index.ts';
import { decodeRequest } from '../../apply/entry-data.ts';
import { type ClusterMember, goJson } from '../../cluster/member.ts';
import { v2StoreJson } from '../../cluster/v2-store-json.ts';
import type { DatabaseSource } from '../../snapshot/backend-source.ts';
import { type DatabaseEdits, writeDatabase } from '../../snapshot/write-database.ts';
import { walIdentity } from '../../storage/wal-checks.ts';
import { foundingEdits, placeRows } from '../database-edits.ts';
import { OfflineError } from '../errors.ts';
import { type DataDirPaths, openStoppedState } from '../open-data-dir.ts';
import { readStoppedLog, type StoppedLog } from '../stopped-log.ts';
import { checkFree, writeDataDir } from '../write-data-dir.ts';
import { checkHasWal } from './check-migration.ts';
import type { MigratePorts } from './migrate-own.ts';

export interface BackupOptions {
  /** Where the data of the stopped member lies. */
  readonly paths: DataDirPaths;
  readonly backupDir: string;
  /** Folder for the log of the copy; undefined: inside `backupDir`. */
  readonly backupWalDir: string | undefined;
  /** Copies the keys and all else that API v3 has; without it only the v2 store is copied. */
  readonly withV3: boolean;
  /** The current time, from which the new member's id is made. */
  readonly wallMs: number;
  /** Size of the log's segments; tests use a small one. */
  readonly segmentBytes?: number;
}

/** Rejects with OFFLINE_REFUSED, and as reading the source or writing the copy does. */
export async function backup(options: BackupOptions, ports: MigratePorts): Promise<void> {
  const { paths, withV3, backupDir: dataDir, backupWalDir: walDir, segmentBytes } = options;
  checkFree({ dataDir, walDir }, ports.files);
  checkHasWal(paths, ports.files);
  const state = await openStoppedState(paths, ports);
  try {
    const log = readStoppedLog(paths, ports.files);
    const { nodeID: member, clusterID: cluster } = walIdentity(log.metadata);
    const stranger = strangerOf(options.wallMs);
    if (!withV3) {
      ports.logger.warn(
        'v2 keys written through etcd-ts are stored in the v3 keyspace, and are not copied without --with-v3',
      );
    }
    const source = withV3 ? state.source : NO_ROWS;
    const edits = withV3 ? editsFor(stranger) : editsOfNothing(stranger, log);
    await writeDataDir(
      {
        ...(segmentBytes === undefined ? {} : { segmentBytes }),
        ...beginningOf(log, stranger),
        dataDir,
        walDir,
        member,
        cluster,
        hardState: log.hardState,
        entries: log.entries.map((entry) => (isKept(entry, withV3) ? entry : emptied(entry))),
        database: (file) => writeDatabase(source, edits, file),
      },
      ports,
    );
  } finally {
    await state.close();
  }
}

/** The only member that the copy names, at etcd's placeholder for an address. */
function strangerOf(wallMs: number): ClusterMember {
  return {
    // Ids are made as etcd makes them: 40 bits of the time, then a counter.
    id: (BigInt.asUintN(40, BigInt(wallMs)) << 8n) + 1n,
    peerURLs: ['http://use-flag--force-new-cluster:2080'],
    isLearner: false,
    name: 'etcdctl-v2-backup',
    clientURLs: [],
  };
}

const NO_ROWS: DatabaseSource = { buckets: [], rows: async function* () {} };

/** Makes `stranger` the only member, and removes the version of the cluster. */
function editsFor(stranger: ClusterMember): DatabaseEdits {
  return new Map([...foundingEdits([stranger]), ['cluster', { without: 'all' }]]);
}

function editsOfNothing(stranger: ClusterMember, { hardState }: StoppedLog): DatabaseEdits {
  const { commit: index, term } = hardState;
  const place = placeRows({ index, term, confState: votersOf(stranger) });
  return new Map([...editsFor(stranger), ['meta', place]]);
}

function votersOf(stranger: ClusterMember): ConfState {
  return ConfState.create({ voters: [stranger.id] });
}

/** The snapshot that the log of the copy begins with, and `stranger` as its only member. */
function beginningOf({ snapshot }: StoppedLog, stranger: ClusterMember) {
  const membership = { members: [stranger], removed: [], version: undefined };
  const { index, term } = snapshot?.metadata ?? { index: 0, term: 0 };
  const confState = votersOf(stranger);
  const document = snapshot?.data === undefined ? undefined : translated(snapshot.data, stranger);
  return { membership, document, place: SnapshotMetadata.create({ index, term, confState }) };
}

interface Node {
  readonly Children: Record<string, Node> | null;
}

/** The document of the snapshot with `stranger` as the only member; the rest of it stays. */
function translated(data: Uint8Array, stranger: ClusterMember): Uint8Array {
  const membership = { members: [stranger], removed: [], version: undefined };
  const own = childrenOf(parsed(utf8Bytes(v2StoreJson(membership))));
  const document = parsed(data);
  const cluster = childrenOf(document);
  cluster['members'] = own['members'] as Node;
  const removed = cluster['removed_members'];
  if (removed !== undefined) cluster['removed_members'] = { ...removed, Children: {} };
  return utf8Bytes(goJson(document));
}

function parsed(document: Uint8Array): { readonly Root: Node } {
  try {
    return JSON.parse(utf8Text(document) ?? '') as { Root: Node };
  } catch (cause) {
    throw new OfflineError('OFFLINE_REFUSED', 'cannot translate v2store', cause);
  }
}

/** The nodes below `/0` of the v2 store: they say who is in the cluster. */
function childrenOf({ Root }: { readonly Root: Node }): Record<string, Node> {
  const children = Root.Children?.['0']?.Children ?? undefined;
  if (children !== undefined) return children;
  throw new OfflineError('OFFLINE_REFUSED', 'cannot translate v2store');
}

const ATTRIBUTES_PATH = /\/0\/members\/[0-9A-Fa-f]{1,16}\/attributes/;

/**
 * Whether the copy gets an entry as it is. Changes of the membership are emptied; so are requests
 * of API v3 when its data is left out.
 */
function isKept({ type, data }: Entry, withV3: boolean): boolean {
  if (type === EntryType.EntryConfChange) return false;
  if (type !== EntryType.EntryNormal || data === undefined || data.length === 0) return true;
  const request = decodeRequest(data);
  if ('path' in request) return request.method !== 'PUT' || !ATTRIBUTES_PATH.test(request.path);
  if (request.clusterMemberAttrSet !== undefined) return false;
  return withV3 || request.header === undefined;
}

/** An entry without effect, as a leader writes one at the beginning of its term. */
function emptied({ index, term }: Entry): Entry {
  return { type: EntryType.EntryNormal, term, index, data: undefined };
}
