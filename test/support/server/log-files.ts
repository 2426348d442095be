/** WALs and .snap files in memory, as a bootstrap or a restore and later writes leave them. */
import { utf8Bytes } from '../../../src/base/utf8.ts';
import { clusterId } from '../../../src/member/cluster/ids.ts';
import { type ClusterMember, memberJson } from '../../../src/member/cluster/member.ts';
import { v2StoreJson } from '../../../src/member/cluster/v2-store-json.ts';
import { mkdirDurable } from '../../../src/member/data-dir/durable-mkdir.ts';
import { newestSnapshot } from '../../../src/member/data-dir/open-storage.ts';
import type { ReadLog } from '../../../src/member/data-dir/wal-owner.ts';
import {
  ConfChange,
  ConfChangeType,
  ConfState,
  EntryType,
  Snapshot,
  WalMetadata,
} from '../../../src/pb/index.ts';
import { createWal, encodeBatch, LogSession, readWal } from '../../../src/wal/index.ts';
import { MemoryFileSystem } from '../../sim/memory-file-system.ts';
import { RecordingLogger } from '../fakes/recording-logger.ts';

const snapshotDirectory = '/data/member/snap';

export interface LogShape {
  readonly member?: bigint;
  /** The initial members; `member` alone by default. */
  readonly added?: readonly bigint[];
  readonly isRestored?: boolean;
  /** Later membership changes. */
  readonly changes?: readonly (readonly [keyof typeof ConfChangeType, ClusterMember])[];
  /** One entry for each letter. */
  readonly writes?: string;
}

export function memberOf(id: bigint, url = `http://m${id}:2380`): ClusterMember {
  return { id, peerURLs: [url], isLearner: false, name: `m${id}`, clientURLs: [] };
}

export class LogFiles {
  readonly files = new MemoryFileSystem();
  readonly logger = new RecordingLogger();

  write(directory: string, shape: LogShape = {}): this {
    const { member = 1n, added = [member], changes = [], writes = '' } = shape;
    const ports = { files: this.files, logger: this.logger, segmentBytes: 4096 };
    mkdirDurable(this.files, snapshotDirectory);
    const members = added.map((id) => memberOf(id));
    const initial = members.map((one) => ['ConfChangeAddNode', one] as const);
    const entries = [
      ...[...initial, ...changes].map(([type, one]) => {
        const change = {
          type: ConfChangeType[type],
          nodeId: one.id,
          context: utf8Bytes(memberJson(one)),
        };
        return {
          type: EntryType.EntryConfChange,
          data: ConfChange.encode(ConfChange.create(change)),
        };
      }),
      ...writes
        .split('')
        .map((letter) => ({ type: EntryType.EntryNormal, data: utf8Bytes(letter) })),
    ].map((entry, at) => ({ ...entry, index: at + 1, term: at < added.length ? 1 : 2 }));
    const metadata = WalMetadata.encode({ nodeID: member, clusterID: clusterId(added) });
    const position = createWal({ ...ports, directory, metadata });
    const batch = encodeBatch(entries, { term: 2, vote: 0n, commit: entries.length });
    const snapshot = Snapshot.create({
      data: utf8Bytes(v2StoreJson({ members, removed: [], version: undefined })),
      metadata: {
        index: added.length,
        term: 1,
        confState: ConfState.create({ voters: [...added] }),
      },
    });
    const restore = { kind: 'snapshot', bytes: Snapshot.encode(snapshot) } as const;
    new LogSession({ ...ports, position, snapshotDirectory }).execute(
      [
        { kind: 'append', batch },
        ...(shape.isRestored === true ? [restore] : []),
        { kind: 'close' },
      ],
      () => undefined,
    );
    return this;
  }

  read(directory: string): ReadLog {
    const snapshot = newestSnapshot({ walDirectory: directory, snapshotDirectory }, this);
    const start = snapshot?.metadata ?? { index: 0, term: 0 };
    return { ...readWal({ files: this.files, directory, start }), directory, snapshot };
  }
}
