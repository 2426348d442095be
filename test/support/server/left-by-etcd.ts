/**
 * Golden data directories and snapshots written by etcd, with the IDs and hashes that it reports.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import type { ClusterId, LeaseId, MemberId } from '../../../src/base/ids.ts';
import { SimDisks } from '../../sim/sim-disks.ts';
import { ROOT } from '../project.ts';
import { type EtcdLeft, writeFile } from './etcd-left.ts';

const GOLDEN = join(ROOT, 'test/golden');

export interface LeftByEtcd {
  readonly version: string;
  readonly member: MemberId;
  readonly cluster: ClusterId;
  /** The key `leased` is attached to the second lease. */
  readonly leases: readonly [LeaseId, LeaseId];
  /** HashKV of the data directory, at revision 27. */
  readonly hash: number;
  /** HashKV of the snapshot, at revision 26. */
  readonly snapshotHash: number;
}

export const LEFT_BY_ETCD: readonly LeftByEtcd[] = [
  {
    version: '3.5.30',
    member: 0x8bac61c7d461607dn,
    cluster: 0xc0acb18ede28d4cfn,
    leases: [0x607da2a25e309e15n, 0x607da2a25e309e17n],
    hash: 334_691_291,
    snapshotHash: 2_190_270_616,
  },
  {
    version: '3.6.14',
    member: 0xa759d8e1c4eeb940n,
    cluster: 0x65ab6007cf6ff544n,
    leases: [0x3940a2a25de16c15n, 0x3940a2a25de16c17n],
    hash: 2_738_883_922,
    snapshotHash: 3_671_213_272,
  },
  {
    version: '3.7.1',
    member: 0xb5eff649824935d4n,
    cluster: 0xd6c13cc6168d8ef9n,
    leases: [0x35d4a2a25e02db15n, 0x35d4a2a25e02db17n],
    hash: 4_042_785_986,
    snapshotHash: 432_816_073,
  },
];

/** Simulated disks with the golden data directory of this etcd version. */
export function diskOf({ version, hash }: LeftByEtcd): EtcdLeft {
  const disks = goldenDisks(`left-by-etcd/${version}`);
  return { disks, hash, revision: 27, index: 37 };
}

/** The golden snapshot of this etcd version, including its SHA-256 trailer. */
export function snapshotOfVersion({ version }: LeftByEtcd): Uint8Array {
  return unpacked(join(GOLDEN, 'left-by-etcd', version, 'snapshot.db.gz'));
}

/** Simulated disks with a copy of the data directory `test/golden/<folder>` at `/data`. */
export function goldenDisks(folder: string): SimDisks {
  const disks = new SimDisks();
  const member = join(GOLDEN, folder, 'member');
  for (const inner of ['snap', 'wal']) {
    disks.files.makeDirectory(`/data/member/${inner}`);
    for (const name of readdirSync(join(member, inner))) {
      const path = `/data/member/${inner}/${name.replace(/\.gz$/, '')}`;
      writeFile(disks, path, unpacked(join(member, inner, name)));
    }
  }
  for (const path of ['/data/member', '/data', '/']) disks.files.syncDirectory(path);
  return disks;
}

function unpacked(path: string): Uint8Array {
  return new Uint8Array(gunzipSync(readFileSync(path)));
}
