import assert from 'node:assert/strict';
import { it } from 'node:test';
import { allOf, hasCaughtUp, hasOneLeader } from '../../../sim/check/convergence.ts';

const member = { name: 'a', term: 2, leader: 'a', appliedIndex: 9, revision: 5 };
const settled = allOf(hasOneLeader, hasCaughtUp);

it('a cluster has converged if it has one leader and all members have caught up', () => {
  assert.equal(settled([member, { ...member, name: 'b' }]), undefined);
});

for (const [why, other] of [
  [/b follows c/, { leader: 'c' }],
  [/in term 3/, { term: 3 }],
  [/b is at 8 of 9/, { appliedIndex: 8 }],
] as const) {
  it(`a cluster that has not converged reports the reason: ${why.source}`, () => {
    assert.match(settled([member, { ...member, name: 'b', ...other }]) ?? '', why);
  });
}

it('a cluster without a leader has not converged', () => {
  assert.equal(settled([{ ...member, leader: undefined }]), 'there is no leader');
});
