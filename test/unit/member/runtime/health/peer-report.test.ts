import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { requestReport } from '../../../../../src/member/runtime/health/peer-report.ts';

const PEER = { id: 2n, name: 'b', peerURLs: [], clientURLs: [], isLearner: false };
const reportOf = (text: string) => requestReport(async () => text, PEER);

describe('requestReport', () => {
  it('reads null as Infinity, and keeps fields that it does not know', async () => {
    const report = await reportOf('{"waitMs":null,"syncedIndex":7,"summary":"a","later":[]}');
    assert.deepEqual(report, { waitMs: Infinity, syncedIndex: 7, summary: 'a', later: [] });
  });

  for (const text of ['{"syncedIndex":{"toString":1}}', '{"waitMs":"1"}', '{"summary":[]}']) {
    it(`rejects ${text}`, () => assert.rejects(reportOf(text), /a field of the wrong type/));
  }
});
