import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../bench/bench-error.ts';
import { parseOptions } from '../../../../bench/run/options.ts';
import { planOf } from '../../../../bench/run/plan.ts';
import { SERIES } from '../../../../bench/run/series.ts';
import { LOGINS_MAX } from '../../../../bench/workloads/login.ts';
import { OBJECTS_MAX } from '../../../../bench/workloads/registry.ts';

const plan = (text: string) => planOf(parseOptions(text === '' ? [] : text.split(' ')));

describe('planOf', () => {
  it('plans each selected workload once, without overriding options', () => {
    assert.deepEqual(
      plan('--workloads range,put').map(({ workload, change }) => [workload.name, change]),
      [
        ['range', {}],
        ['put', {}],
      ],
    );
  });

  it('the login workload enables auth, and is capped at LOGINS_MAX requests', () => {
    const [login] = plan('--workloads login');
    assert.deepEqual(login?.change, { hasAuth: true, total: LOGINS_MAX, warmUp: 100 });
    assert.equal(plan('--workloads login --total 5')[0]?.change.total, 5);
  });

  it('the kubernetes workload sets its clients and value size, and is capped at OBJECTS_MAX', () => {
    const [step] = plan('--workloads kubernetes');
    const expected = { clients: 10, valueBytes: 1024, total: OBJECTS_MAX, warmUp: 5000 };
    assert.deepEqual(step?.change, expected);
    assert.equal(plan('--workloads kubernetes --total 7')[0]?.change.total, 7);
  });

  it('real-size workloads -> their own number of members, and a quota that a flag overrides', () => {
    const steps = plan('--workloads absent-member,large-member --server-flags=--pre-vote');
    assert.deepEqual(
      steps.map(({ change }) => change.members),
      [3, 1],
    );
    assert.match(
      steps[0]?.change.serverFlags?.join(' ') ?? '',
      /^--quota-backend-bytes=\d+ --pre-vote$/,
    );
    assert.equal(plan('--nodes 5000 --members 5')[0]?.change.members, 5);
  });

  it('the start workload is capped at 10,000 keys', () => {
    assert.deepEqual(plan('--workloads start')[0]?.change, { keys: 10_000 });
  });

  it('every --series plans each of its workloads at each of its points', () => {
    for (const { name, workloads, points } of SERIES) {
      const steps = plan(`--series ${name}`);
      const places = steps.map(({ workload, point }) => `${workload.name} ${point?.value}`);
      const expected = workloads.flatMap((one) => points.map((value) => `${one} ${value}`));
      assert.deepEqual(places, expected);
    }
  });

  it('--points and --workloads override the defaults of a series', () => {
    const steps = plan('--series connections --points 1,7 --workloads txn');
    assert.deepEqual(
      steps.map(({ workload, change }) => [workload.name, change.connections]),
      [
        ['txn', 1],
        ['txn', 7],
      ],
    );
  });

  it('--series clients uses one connection per client, scales the total, and measures the cold start', () => {
    const changes = plan('--series clients --workloads put').map(({ change }) => change);
    assert.deepEqual(
      changes.map(({ clients, connections, total, first }) => [clients, connections, total, first]),
      [
        [1, 1, 5000, 4000],
        [4, 4, 20_000, 4000],
        [10, 10, 50_000, 4000],
        [16, 16, 80_000, 4000],
      ],
    );
    assert.equal(plan('--series clients --first 0')[0]?.change.first, 0);
    assert.equal(plan('--series clients --endpoint h:1')[0]?.change.first, 0);
  });

  it('--to plans every workload for each target role', () => {
    const steps = plan('--members 3 --to follower,all --workloads put,range');
    assert.deepEqual(
      steps.map(({ workload, change }) => [workload.name, change.role]),
      [
        ['put', 'follower'],
        ['range', 'follower'],
        ['put', undefined],
        ['range', undefined],
      ],
    );
  });

  it('scales the operation count down for large values, and the warm-up up for many connections', () => {
    const totals = plan('--series value-size --workloads put').map(({ change }) => change.total);
    assert.deepEqual(totals, [100_000, 100_000, 65_536, 1024]);
    const warmUps = plan('--series connections --warm-up 500').map(({ change }) => change.warmUp);
    assert.deepEqual(warmUps.slice(0, 5), [500, 500, 500, 1000, 10_000]);
  });

  it('rejects an invalid --points value with BENCH_OPTIONS', () => {
    assert.throws(
      () => plan('--series keys --points 1000000,10'),
      (error) => error instanceof BenchError && error.code === 'BENCH_OPTIONS',
    );
  });

  it("--official uses the clients, connections, totals and sizes of etcd's benchmark", () => {
    const steps = plan('--official').map(({ workload, change }) => {
      const { connections, clients, total, keyBytes, valueBytes } = change;
      return [workload.name, connections, clients, total, keyBytes, valueBytes];
    });
    assert.deepEqual(steps.slice(0, 2), [
      ['put 1/1', 1, 1, 10_000, 8, 256],
      ['put 100/1000', 100, 1000, 100_000, 8, 256],
    ]);
    assert.equal(new Set(steps.map(([name]) => name)).size, steps.length);
    const one = planOf(parseOptions(['--official', '--workloads', 'put 1/1']));
    assert.deepEqual(
      one.map(({ workload }) => workload.name),
      ['put 1/1'],
    );
  });
});
