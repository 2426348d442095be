import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { allEndpointsChart } from '../../../../bench/run/all-endpoints-chart.ts';
import { allEndpointsLoadText } from '../../../../bench/run/all-endpoints-report.ts';
import { batchedRounds } from '../../../../bench/run/interleaved-rounds.ts';
import { parseOptions } from '../../../../bench/run/options.ts';
import { planOf } from '../../../../bench/run/plan.ts';
import { resultText } from '../../../../bench/run/report.ts';
import {
  type AllEndpointsResult,
  trialOf,
} from '../../../../bench/run/scenarios/run-all-endpoints.ts';
import type { Server } from '../../../../bench/run/servers.ts';

const rounds = [900, 500, 700].map((latencyMs) =>
  trialOf(
    [
      { kind: 'get', number: 0, sentAtMs: 0, latencyMs: 950 },
      { kind: 'get', number: 1, sentAtMs: 990, latencyMs },
      { kind: 'put', number: 1, sentAtMs: 990, latencyMs: 5000, error: 'deadline' },
      { kind: 'event', number: 0, sentAtMs: 1000, latencyMs: 12_000 },
      { kind: 'lease', number: 0, sentAtMs: 20_000, latencyMs: 0, error: 'expired' },
      { kind: 'lease', number: 1, sentAtMs: 20_000, latencyMs: 0 },
    ],
    1000,
  ),
);
const RESULT: AllEndpointsResult = {
  workload: 'all-endpoints',
  scenario: 'leader-stops',
  servers: [{ server: 'etcd', version: undefined, rounds }],
};

describe('all-endpoints', () => {
  it('plans a step on three members for each selected scenario', () => {
    const argv = ['--workloads=all-endpoints', '--scenarios=follower-cut-from-leader,leader-stops'];
    assert.deepEqual(
      planOf(parseOptions(argv)).map(({ change }) => change),
      [
        { members: 3, scenario: 'follower-cut-from-leader', fault: 'cut-link' },
        { members: 3, scenario: 'leader-stops', fault: 'stop' },
      ],
    );
    for (const wrong of ['--scenarios=fire', '--parallel=0', '--fault-ms=0'])
      assert.throws(() => parseOptions([wrong]), { code: 'BENCH_OPTIONS' });
  });

  it('names the proxy among the conditions only with --proxy', () => {
    assert.match(allEndpointsLoadText(parseOptions(['--proxy'])), /gRPC proxy/);
    assert.match(allEndpointsLoadText(parseOptions([])), /with all endpoints/);
  });

  it('reports the failures, and the slowest success since the fault', () => {
    const text = resultText(RESULT);
    assert.match(text, /failed puts +1\.0 .*\nfailed gets +0\.0 /);
    assert.match(text, /slowest successful call ms +700 \(500-900\)\nslowest event ms +12000 /);
    assert.match(text, /wrong events +0\.0 .*\nlost leases +1\.0 /);
    assert.match(text, /etcd, 3 in total: deadline/);
  });

  it('plots the medians, and a scenario once', () => {
    const content = allEndpointsChart([{}, RESULT, RESULT]) ?? '';
    assert.deepEqual(content.match(/(?<=>)[\d.]+(?=<)/g), ['1', '0.7', '12', '1']);
    assert.doesNotMatch(content, /NaN|Infinity/);
    assert.equal(allEndpointsChart([{}]), undefined);
  });
});

describe('batchedRounds', () => {
  const startOf = (name: string, steps: string[]) => async (): Promise<Server> => {
    await nextTurn();
    steps.push('+');
    const dispose = async (): Promise<void> => void steps.push('-');
    return { name, endpoints: [], version: undefined, pids: [], log: () => '', dispose };
  };

  it('starts and stops no server while another is measured', async () => {
    const steps: string[] = [];
    const columns = await batchedRounds([startOf('a', steps), startOf('b', steps)], {
      rounds: 3,
      parallel: 2,
      async measure({ name }) {
        await nextTurn();
        steps.push('m');
        return name;
      },
    });
    assert.equal(steps.join(''), '++++mmmm----++mm--');
    assert.deepEqual(
      columns.map(({ server, rounds }) => `${server}: ${rounds.join('')}`),
      ['a: aaa', 'b: bbb'],
    );
  });

  it('a failed start -> the other servers are stopped', async () => {
    const steps: string[] = [];
    const starts = [() => Promise.reject(new TypeError('no start')), startOf('b', steps)];
    const options = { rounds: 1, parallel: 1, measure: () => assert.fail() };
    await assert.rejects(batchedRounds(starts, options), /no start/);
    assert.equal(steps.join(''), '+-');
  });
});
