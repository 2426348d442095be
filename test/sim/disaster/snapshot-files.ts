/** `snapshot save` and `snapshot restore`, on simulated disks. */

import { defined } from '../../../src/base/assert.ts';
import { concatBytes, copyBytes } from '../../../src/base/bytes.ts';
import { restoreSnapshot } from '../../../src/etcdutl/offline/restore-snapshot.ts';
import { parseMemberUrl } from '../../../src/member/config/member-url.ts';
import type { Member } from '../../../src/member/runtime/member.ts';
import { RecordingLogger } from '../../support/fakes/recording-logger.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { SEGMENT_BYTES } from '../member-process.ts';
import { SimDisks } from '../sim-disks.ts';

const PATH = '/snapshot.db';

export async function saveSnapshot(member: Member): Promise<Uint8Array> {
  const snapshot = await member.stateSnapshot();
  const chunks = [];
  for await (const chunk of snapshot.chunks()) chunks.push(copyBytes(chunk));
  const bytes = concatBytes([...chunks, snapshot.digest()]);
  await snapshot.close();
  return bytes;
}

/** A new volume for `machine`, as a member of a cluster of `machines`. */
export async function restoredDisks(
  snapshot: Uint8Array,
  machine: SimMachine,
  { machines, token }: { readonly machines: readonly SimMachine[]; readonly token: string },
): Promise<SimDisks> {
  const disks = new SimDisks();
  const file = disks.files.open(PATH, 'create');
  file.write(snapshot, 0);
  file.close();
  const members = machines.map(({ name, peerUrl }) => ({
    name,
    peerUrls: [parseMemberUrl(peerUrl)],
  }));
  const own = defined(members[machines.indexOf(machine)], 'the machine is one of the cluster');
  await restoreSnapshot(
    {
      path: PATH,
      dataDir: '/data',
      walDir: undefined,
      cluster: { own, members },
      token,
      skipsDigest: false,
      bumpsRevision: 0,
      segmentBytes: SEGMENT_BYTES,
      logFields: {},
    },
    { files: disks.files, logger: new RecordingLogger() },
  );
  return disks;
}
