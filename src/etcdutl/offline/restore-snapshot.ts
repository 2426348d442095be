/** Makes a data directory from a snapshot file, for a member of a new cluster. */
import { defined } from '../../base/assert.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { MemberId, Revision } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { BboltFile } from '../../bbolt/index.ts';
import { clusterId, memberId } from '../../member/cluster/ids.ts';
import { type ClusterMember, hexId, memberJson } from '../../member/cluster/member.ts';
import type { InitialCluster } from '../../member/config/initial-cluster.ts';
import { urlTexts } from '../../member/config/member-url.ts';
import { isStubFile } from '../../member/data-dir/sidecar-stub.ts';
import { findRevisionTooHigh } from '../../member/state-transfer/snapshot-file.ts';
import {
  type BucketEdit,
  type DatabaseEdits,
  writeDatabase,
} from '../../member/state-transfer/write-database.ts';
import { bumpMax, MetaKey, readRevisionKey, revisionKey } from '../../mvcc/index.ts';
import { ConfState, type SnapshotMetadata } from '../../pb/index.ts';
import { bootstrapLog } from '../../raft/index.ts';
import { appliedIndexRows, membershipEdits } from './database-edits.ts';
import { fileSource } from './database-source.ts';
import { OfflineError } from './errors.ts';
import type { OfflinePorts } from './ports.ts';
import { DIGEST_BYTES, startDigestCheck } from './snapshot-digest.ts';
import {
  checkDestinationEmpty,
  type DataDirPlan,
  type DataDirPorts,
  writeDataDir,
} from './write-data-dir.ts';

export interface RestoreOptions {
  readonly path: string;
  readonly dataDir: string;
  readonly walDir: string | undefined;
  readonly cluster: InitialCluster;
  readonly token: string;
  /** Accepts a file without a digest, or with a wrong one. */
  readonly skipsDigest: boolean;
  /** `--bump-revision`: added to the revision, and older ones are marked compacted. 0 disables. */
  readonly bumpsRevision: number;
  /** Goes into the cluster ID, so that members with different states reject one another's messages. */
  readonly stateId?: string;
  readonly memberFiles?: DataDirPlan['memberFiles'];
  /** The WAL segment size; tests use a small one. */
  readonly segmentBytes?: number;
  /** Fields of the log lines: paths as the user gave them. */
  readonly logFields: Readonly<Record<string, unknown>>;
}

/**
 * Rejects with OFFLINE_REFUSED if the destination is not empty or the digest is wrong, or with
 * FileError, BboltError or WalError. A failure leaves no partial directory.
 */
export async function restoreSnapshot(
  options: RestoreOptions,
  ports: DataDirPorts & Pick<OfflinePorts, 'sha256InThread'>,
): Promise<void> {
  const { files, logger } = ports;
  checkDestinationEmpty(options, files);
  logger.info('restoring snapshot', options.logFields);
  if (files.stat(options.path)?.isDirectory === true) {
    throw offlineError(`read ${options.path}: is a directory`);
  }
  const handle = files.open(options.path, 'read');
  try {
    const checksDigest = !options.skipsDigest || handle.sizeBytes() < DIGEST_BYTES;
    const verified = checksDigest ? startDigestCheck(handle, ports) : Promise.resolve();
    try {
      const plan = planOf(options, BboltFile.open(handle), logger);
      // The directory gets its final name only after the digest has been verified.
      const database: DataDirPlan['database'] = (file) => plan.database(file).then(() => verified);
      await writeDataDir({ ...plan, database }, ports);
    } finally {
      // A wrong digest explains any other failure, so its error replaces that one.
      await verified;
    }
  } finally {
    handle.close();
  }
  logger.info('restored snapshot', options.logFields);
}

function planOf(options: RestoreOptions, file: BboltFile, logger: Logger): DataDirPlan {
  if (isStubFile(file))
    throw offlineError(
      `${options.path} is a stub without data; run etcdutl-ts snapshot save on its data directory`,
    );
  const tooHigh = findRevisionTooHigh(file);
  if (tooHigh !== undefined) throw offlineError(tooHigh);
  const members = initialMembersOf(options);
  const { entries, hardState } = bootstrapLog(
    members.map((member) => ({ id: member.id, context: utf8Bytes(memberJson(member)) })),
  );
  const ids = members.map(({ id }) => id);
  const { commit: index, term } = hardState;
  const place = { index, term, confState: ConfState.create({ voters: ids }) };
  const edits = editsOf({ file, members, place, bumpsRevision: options.bumpsRevision }, logger);
  const cluster = clusterId(ids, options.stateId);
  for (const member of members) logAdded(cluster, member, logger);
  const { name } = options.cluster.own;
  const own = defined(
    members.find((member) => member.name === name),
    'the initial cluster must include this member',
  );
  return {
    ...options,
    member: own.id,
    cluster,
    place,
    // Like etcd, record a vote for the first member. The term is over, so the choice is harmless.
    hardState: { ...hardState, vote: ids[0] ?? 0n },
    entries,
    membership: { members, removed: [], version: undefined },
    database: (output) => writeDatabase(fileSource(file), edits, output),
  };
}

/** The members of the new cluster, by ascending ids. */
export function initialMembersOf({ cluster, token }: RestoreOptions): ClusterMember[] {
  const members = cluster.members.map(({ name, peerUrls }): ClusterMember => {
    const peerURLs = urlTexts(peerUrls);
    const id: MemberId = memberId(peerURLs, token);
    return { id, peerURLs, isLearner: false, name, clientURLs: [] };
  });
  return members.sort((a, b) => (a.id < b.id ? -1 : 1));
}

interface Restored {
  readonly file: BboltFile;
  readonly members: readonly ClusterMember[];
  readonly place: SnapshotMetadata;
  readonly bumpsRevision: number;
}

function editsOf({ file, members, place, bumpsRevision }: Restored, logger: Logger): DatabaseEdits {
  logger.info('Trimming membership information from the backend...');
  const meta = appliedIndexRows(place);
  const edits = new Map<string, BucketEdit>([...membershipEdits(members), ['meta', meta]]);
  if (bumpsRevision === 0) return edits;
  const last = file.bucket(utf8Bytes('key'))?.last();
  const latest: Revision = last === undefined ? 0 : readRevisionKey(last.key).main;
  const bumped = latest + bumpsRevision;
  if (bumpsRevision > bumpMax(latest)) {
    throw offlineError(
      `--bump-revision is too large: revision ${latest} may be raised by at most ${bumpMax(latest)}, which leaves room for later writes; 1000000000 is usually enough`,
    );
  }
  logger.info('bumping latest revision', {
    'latest-revision': latest,
    'bump-amount': bumpsRevision,
    'new-latest-revision': bumped,
  });
  logger.info('marking revision compacted', { revision: bumped });
  const row = revisionKey(bumped, 0);
  edits.set('key', { put: [{ key: row, value: EMPTY_BYTES }] });
  const compacted = { key: MetaKey.scheduledCompactRev, value: row };
  edits.set('meta', { put: [...(meta.put ?? []), compacted] });
  return edits;
}

function logAdded(cluster: bigint, { id, peerURLs }: ClusterMember, logger: Logger): void {
  logger.info('added member', {
    'cluster-id': hexId(cluster),
    'local-member-id': '0',
    'added-peer-id': hexId(id),
    'added-peer-peer-urls': peerURLs,
    'added-peer-is-learner': false,
  });
}

function offlineError(message: string): OfflineError {
  return new OfflineError('OFFLINE_REFUSED', message);
}
