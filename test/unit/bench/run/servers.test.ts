import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runWorkload } from '../../../../bench/run/scenarios/run-workload.ts';
import { startServer } from '../../../../bench/run/servers.ts';
import { UNARY_WORKLOADS } from '../../../../bench/workloads/unary.ts';
import { SMALL_LOAD } from '../../../support/bench/small-load.ts';

describe('startServer', () => {
  it('starts the trivial server with and without TLS; it serves puts and its RSS is measured', async () => {
    const put = UNARY_WORKLOADS.find(({ name }) => name === 'put');
    assert.ok(put);
    const window = { total: 200, warmUp: 0, settleMs: 0, rounds: 1 };
    const starts = [false, true].map((tls) => async () => {
      const options = {
        members: 1,
        flags: [],
        tls,
        hasAuth: false,
        valueBytes: SMALL_LOAD.valueBytes,
      };
      const server = await startServer('trivial', options);
      assert.equal(server.endpoints[0]?.ca !== undefined, tls);
      return server;
    });
    const { servers } = await runWorkload(put, { ...SMALL_LOAD, ...window }, starts);
    for (const { rounds } of servers) {
      assert.equal(rounds[0]?.operations, 200);
      assert.ok((rounds[0]?.idleRssBytes ?? 0) > 0);
    }
  });
});
