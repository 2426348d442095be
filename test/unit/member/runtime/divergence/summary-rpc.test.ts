import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  parseIntroduction,
  requestReport,
} from '../../../../../src/features/self-healing/member-report.ts';
import type { ClusterMember } from '../../../../../src/member/cluster/member.ts';
import { requestSummary } from '../../../../../src/member/runtime/divergence/summary-rpc.ts';
import { REPORT } from '../../../../support/server/member-reports.ts';

const PEER = { id: 2n } as ClusterMember;

it('DIVERGE-I6: a summary or report with an invalid log counts as silence, and so ends no tie', async () => {
  const heard = async (log: unknown): Promise<boolean[]> => {
    const callPeer = async () =>
      JSON.stringify({ ...REPORT, isDiverged: false, undecided: [], undecidedStates: {}, log });
    const responses = [
      await requestSummary(callPeer, PEER, 0),
      await requestReport(callPeer, PEER),
    ];
    return responses.map((response) => typeof response === 'object');
  };
  assert.deepEqual(await heard(REPORT.log), [true, true]);
  for (const log of [undefined, null, {}, { ...REPORT.log, lastIndex: null }])
    assert.deepEqual(await heard(log), [false, false]);
});

it('ties and mount points of the wrong type are not taken from a peer, since they would be stored', async () => {
  const responding = (fields: object) => async () =>
    JSON.stringify({
      ...REPORT,
      isDiverged: false,
      undecided: ['3'],
      undecidedStates: {},
      ...fields,
    });
  const isSummary = async (fields: object) =>
    (await requestSummary(responding(fields), PEER, 0)) !== undefined;
  assert.ok(await isSummary({ undecidedStates: { 3: { appliedIndex: 1, syncedIndex: 1 } } }));
  assert.ok(await isSummary({ undecidedStates: { 3: undefined } }));
  for (const undecidedStates of [undefined, null])
    assert.ok(!(await isSummary({ undecidedStates })));
  for (const id of [[], 'm3']) assert.ok(!(await isSummary({ undecided: [id] })));
  assert.ok(!(await isSummary({ undecidedStates: { 3: { appliedIndex: {} } } })));
  assert.equal(await requestReport(responding({ mountPoints: { 2: [1] } }), PEER), 'silent');
  assert.equal(parseIntroduction('{"id":"2","mountPoints":[{}]}'), undefined);
});
