import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Entry } from '../../../../src/pb/index.ts';
import { checkStart } from '../../../../src/server/self-healing/start-check.ts';
import { REPORT } from '../../../support/server/member-reports.ts';

function start(own: string, history: string): Promise<boolean> {
  const state = { cluster: { id: 7n, localId: 1n, members: [] } };
  const ports = {
    callPeer: () => Promise.resolve(JSON.stringify({ ...REPORT, history })),
    provenance: { record: { history: own } },
    others: [{ id: 2n, name: 'b' }],
    mountPoints: [],
  };
  return checkStart(...([state, ports] as unknown as Parameters<typeof checkStart>));
}

it('an earlier version has recorded different bootstraps -> the member fails to start', async () => {
  await assert.rejects(start('one', 'other'), /failed to join b: .*bootstrapped twice/);
  for (const [own, history] of [
    ['one', 'one'],
    ['one', ''],
    ['', 'other'],
  ] as const)
    assert.equal(await start(own, history), false);
});

it('requests in the WAL may be acknowledged writes -> the majority must have reached them too', async () => {
  const covered = async (requests: number) => {
    const members = [1n, 2n, 3n].map((id) => ({ id, name: '' }));
    const noVote = new Error('the hash vote is not part of this test');
    const store = { currentRevision: 10, scanHashKv: () => Promise.reject(noVote) };
    const state = {
      cluster: { id: 7n, localId: 1n, members },
      store,
      appliedIndex: 20,
      clock: { monotonicMs: () => 0 },
    };
    const ports = {
      callPeer: () => Promise.resolve(JSON.stringify({ ...REPORT, revision: 12 })),
      provenance: { record: { history: '' }, coveredRevision: undefined },
      entries: Array.from({ length: requests + 1 }, (_, at) =>
        Entry.create({ index: 20 + at, data: Uint8Array.of(1) }),
      ),
      comparesHashes: true,
    };
    await assert.rejects(
      checkStart(...([state, ports] as unknown as Parameters<typeof checkStart>)),
      noVote,
    );
    return ports.provenance.coveredRevision;
  };
  assert.deepEqual(await Promise.all([0, 2, 3].map(covered)), [10, 12, undefined]);
});
