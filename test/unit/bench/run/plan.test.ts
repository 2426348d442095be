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
  it('workloads -> each once, with the options as they are', () => {
    assert.deepEqual(
      plan('--workloads range,put').map(({ workload, change }) => [workload.name, change]),
      [
        ['range', {}],
        ['put', {}],
      ],
    );
  });

  it('logins -> on servers with auth, and no more than these do in some seconds', () => {
    const [login] = plan('--workloads login');
    assert.deepEqual(login?.change, { hasAuth: true, total: LOGINS_MAX, warmUp: 100 });
    assert.equal(plan('--workloads login --total 5')[0]?.change.total, 5);
  });

  it('a kube-apiserver -> a client for each connection, objects of their size', () => {
    const [step] = plan('--workloads kubernetes');
    const expected = { clients: 10, valueBytes: 1024, total: OBJECTS_MAX, warmUp: 5000 };
    assert.deepEqual(step?.change, expected);
    assert.equal(plan('--workloads kubernetes --total 7')[0]?.change.total, 7);
  });

  it('real-size workloads -> their own number of members, and a quota that a flag overrides', () => {
    const steps = plan('--workloads cluster-steady,large-member --server-flags=--pre-vote');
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

  it('starts -> on no more keys than a small server has', () => {
    assert.deepEqual(plan('--workloads start')[0]?.change, { keys: 10_000 });
  });

  it('every series -> its workloads at its points, none of which asks for what cannot be', () => {
    for (const { name, workloads, points } of SERIES) {
      const steps = plan(`--series ${name}`);
      const places = steps.map(({ workload, point }) => `${workload.name} ${point?.value}`);
      const expected = workloads.flatMap((one) => points.map((value) => `${one} ${value}`));
      assert.deepEqual(places, expected);
    }
  });

  it('points and workloads that are given -> in place of those of the series', () => {
    const steps = plan('--series connections --points 1,7 --workloads txn');
    assert.deepEqual(
      steps.map(({ workload, change }) => [workload.name, change.connections]),
      [
        ['txn', 1],
        ['txn', 7],
      ],
    );
  });

  it('few clients -> a connection each, and windows that end; the first operations apart', () => {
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

  it('members to load -> all workloads for each choice', () => {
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

  it('expensive points -> fewer operations, cheap ones -> as many as without a series', () => {
    const totals = plan('--series value-size --workloads put').map(({ change }) => change.total);
    assert.deepEqual(totals, [100_000, 100_000, 65_536, 1024]);
    const warmUps = plan('--series connections --warm-up 500').map(({ change }) => change.warmUp);
    assert.deepEqual(warmUps.slice(0, 5), [500, 500, 500, 1000, 10_000]);
  });

  it('a point that cannot be -> BENCH_OPTIONS before anything is started', () => {
    assert.throws(
      () => plan('--series keys --points 1000000,10'),
      (error) => error instanceof BenchError && error.code === 'BENCH_OPTIONS',
    );
  });

  it("etcd's own tool -> its clients, connections, totals and sizes", () => {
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
