import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../bench/bench-error.ts';
import { parseOptions } from '../../../../bench/run/options.ts';
import { planOf } from '../../../../bench/run/plan.ts';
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

  it('--series plans each of its workloads at each of its points', () => {
    assert.equal(
      plan('--series clients')
        .map(({ workload, point }) => `${workload.name} ${point}`)
        .join(),
      'put 1,put 4,put 10,put 16,range 1,range 4,range 10,range 16',
    );
  });

  it('--points and --workloads override the defaults of a series', () => {
    const steps = plan('--series clients --points 1,7 --workloads range-many');
    assert.deepEqual(
      steps.map(({ workload, change }) => [workload.name, change.connections]),
      [
        ['range-many', 1],
        ['range-many', 7],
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

  it('rejects an invalid --points value with BENCH_OPTIONS', () => {
    assert.throws(
      () => plan('--series clients --points 1,101 --keys 100'),
      (error) => error instanceof BenchError && error.code === 'BENCH_OPTIONS',
    );
  });
});
