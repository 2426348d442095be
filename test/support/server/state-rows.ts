/** Reads the backend rows of a stopped member, in either etcd's or etcd-ts's layout. */

import { latin1 } from '../../../src/base/bytes.ts';
import { NAMED_BUCKETS } from '../../../src/base/ports/backend.ts';
import { type DataDirPaths, openStoppedState } from '../../../src/etcdutl/offline/open-data-dir.ts';
import type { SimDisks } from '../../sim/sim-disks.ts';
import { SimMember } from '../../sim/sim-member.ts';
import { PATHS, stoppedPorts } from './stopped-members.ts';

/** Rows by bucket name, with keys and values as latin1 strings. */
export type Rows = Record<string, [key: string, value: string][]>;

/** All rows of the backend that the member would start from. */
export async function rowsOf(disks: SimDisks, paths: DataDirPaths = PATHS): Promise<Rows> {
  const state = await openStoppedState(paths, stoppedPorts(disks));
  const all: Rows = {};
  for (const [name] of NAMED_BUCKETS) {
    const rows: [string, string][] = [];
    for await (const slice of state.source.rows(name)) {
      rows.push(...slice.map(({ key, value }): [string, string] => [latin1(key), latin1(value)]));
    }
    all[name] = rows;
  }
  await state.close();
  return all;
}

/** The rows of the `key` bucket after etcd-ts has started from these disks and replayed the WAL. */
export async function startedKeys(disks: SimDisks): Promise<Rows[string]> {
  const sim = new SimMember(9, {}, disks.afterProcessDeath());
  await sim.start();
  await sim.stop();
  return (await rowsOf(sim.disks))['key'] ?? [];
}
