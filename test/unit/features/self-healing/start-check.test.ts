import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkStart } from '../../../../src/features/self-healing/start-check.ts';
import { afterComparison, TRUSTED } from '../../../../src/member/runtime/divergence/verdict.ts';
import { Entry } from '../../../../src/pb/index.ts';
import { REPORT } from '../../../support/server/member-reports.ts';
import { volatileProvenance } from '../../../support/server/stub-member-ports.ts';

function start(own: string, history: string) {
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
    assert.deepEqual(await start(own, history), { isDecided: false });
});

it('requests in the WAL may be acknowledged writes -> the majority must have reached them too', async () => {
  const check = async (requests: number) => {
    const members = [1n, 2n, 3n].map((id) => ({ id, name: '' }));
    const hashed = { hash: 1, compactRevision: 0, isComparable: true };
    const state = {
      cluster: { id: 7n, localId: 1n, members, member: (id: bigint) => members[Number(id) - 1] },
      store: { currentRevision: 10, scanHashKv: async () => hashed },
      appliedIndex: 20,
      clock: { monotonicMs: () => 0 },
    };
    const provenance = volatileProvenance();
    const ports = {
      callPeer: async ({ id }: { id: bigint }) =>
        JSON.stringify({ ...REPORT, id: String(id), appliedIndex: 22, revision: 12 }),
      askPeers: async () => [2n, 3n].map((id) => ({ id, hash: { ...hashed, hash: 2 } })),
      provenance,
      entries: Array.from({ length: requests + 1 }, (_, at) =>
        Entry.create({ index: 20 + at, data: Uint8Array.of(1) }),
      ),
      comparesHashes: true,
    };
    const { isDecided, finding } = await checkStart(
      ...([state, ports] as unknown as Parameters<typeof checkStart>),
    );
    assert.ok(isDecided && finding !== undefined);
    assert.deepEqual(provenance.verdict, TRUSTED, 'only the keeper writes a verdict');
    return [provenance.coveredRevision, afterComparison(TRUSTED, finding.comparison).state];
  };
  assert.deepEqual(await check(0), [10, 'replaceable']);
  assert.deepEqual(await check(2), [12, 'replaceable']);
  assert.deepEqual(await check(3), [undefined, 'outvoted']);
});
