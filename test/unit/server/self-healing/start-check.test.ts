import assert from 'node:assert/strict';
import { it } from 'node:test';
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
