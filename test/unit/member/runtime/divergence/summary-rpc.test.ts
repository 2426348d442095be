import assert from 'node:assert/strict';
import { it } from 'node:test';
import { requestReport } from '../../../../../src/features/self-healing/member-report.ts';
import type { ClusterMember } from '../../../../../src/member/cluster/member.ts';
import { requestSummary } from '../../../../../src/member/runtime/divergence/summary-rpc.ts';
import { REPORT } from '../../../../support/server/member-reports.ts';

const PEER = { id: 2n } as ClusterMember;

it('DIVERGE-I6: a summary or report with an invalid log counts as silence, and so ends no tie', async () => {
  const heard = async (log: unknown): Promise<boolean[]> => {
    const callPeer = async () =>
      JSON.stringify({ ...REPORT, isDiverged: false, undecided: [], log });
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
