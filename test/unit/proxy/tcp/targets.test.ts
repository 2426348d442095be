import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Target, Targets } from '../../../../src/proxy/tcp/targets.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';

const target = (host: string, priority = 0, weight = 0): Target => ({
  host,
  port: 2379,
  priority,
  weight,
});

/** Picks a target `times` times, and counts the picks per host. */
function countPicks(targets: Targets, times: number): Record<string, number> {
  const counts: Record<string, number> = {};
  for (let time = 0; time < times; time++) {
    const { host = '' } = targets.pick(new Set()) ?? {};
    counts[host] = (counts[host] ?? 0) + 1;
  }
  return counts;
}

const random = (): SeededRandom => new SeededRandom(1);

describe('Targets', () => {
  it('without weights -> round robin', () => {
    const targets = new Targets([target('a'), target('b'), target('c')], random());
    assert.deepEqual(countPicks(targets, 9), { a: 3, b: 3, c: 3 });
  });

  it('picks only the reachable targets with the lowest priority value', () => {
    const all = [target('a', 10), target('b', 10), target('c', 20)] as const;
    const targets = new Targets(all, random());
    assert.deepEqual(countPicks(targets, 4), { a: 2, b: 2 });
    targets.setReachable(all[0], false);
    assert.deepEqual(countPicks(targets, 4), { b: 4 });
    targets.setReachable(all[1], false);
    assert.deepEqual(countPicks(targets, 4), { c: 4 });
    targets.setReachable(all[0], true);
    assert.deepEqual(countPicks(targets, 4), { a: 4 });
  });

  it('picks in proportion to weight; weight 0 gets about 1%', () => {
    const targets = new Targets([target('a', 0, 30), target('b', 0, 10), target('c')], random());
    const { a = 0, b = 0, c = 0 } = countPicks(targets, 10_000);
    assert.ok(Math.abs(a / b - 3) < 0.3, `${a} : ${b}`);
    assert.ok(c > 50 && c < 200, `${c}`);
  });

  it('tries each target once, unreachable targets last', () => {
    const all = [target('a'), target('b', 1), target('c', 2)] as const;
    const targets = new Targets(all, random());
    targets.setReachable(all[0], false);
    const tried = new Set<Target>();
    for (let next = targets.pick(tried); next !== undefined; next = targets.pick(tried)) {
      tried.add(next);
    }
    assert.deepEqual(
      [...tried].map(({ host }) => host),
      ['b', 'c', 'a'],
    );
    assert.deepEqual(targets.unreachable, [all[0]]);
  });
});
