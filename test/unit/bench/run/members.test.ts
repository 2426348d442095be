import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { endpointsOf, leaderFirst } from '../../../../bench/run/members.ts';

describe('members by their roles', () => {
  it('leaderFirst moves the leader to the front, and keeps the order of the others', () => {
    assert.deepEqual(leaderFirst(['a', 'b', 'c'], 1), ['b', 'a', 'c']);
    assert.deepEqual(leaderFirst([], 0), []);
  });

  it('endpointsOf selects all members, the leader or the first follower', () => {
    const endpoints = [1, 2, 3].map((port) => ({ host: 'h', port }));
    const ports = (role?: 'leader' | 'follower') =>
      endpointsOf(role, endpoints, 1).map(({ port }) => port);
    assert.deepEqual([ports(), ports('leader'), ports('follower')], [[1, 2, 3], [2], [1]]);
  });
});
