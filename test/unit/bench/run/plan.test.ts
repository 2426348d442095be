import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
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
    const steps = plan(
      '--workloads cluster-maintenance,member-maintenance --server-flags=--pre-vote',
    );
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
});
