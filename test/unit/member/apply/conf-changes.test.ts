import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import {
  type AppliedConfChange,
  applyConfChange,
  memberChangeOf,
} from '../../../../src/member/apply/conf-changes.ts';
import { Cluster } from '../../../../src/member/cluster/cluster.ts';
import {
  ConfChange,
  ConfChangeTransition,
  ConfChangeType,
  ConfChangeV2,
  ConfState,
} from '../../../../src/pb/index.ts';

const { ConfChangeAddNode, ConfChangeAddLearnerNode, ConfChangeRemoveNode, ConfChangeUpdateNode } =
  ConfChangeType;

/** A cluster of the local member 1 and learner 2. Records the changes passed to raft. */
function setUp() {
  const cluster = new Cluster(
    { cluster: 9n, local: 1n },
    { put: () => undefined, remove: () => undefined },
  );
  cluster.add({ id: 1n, peerURLs: ['http://1'], isLearner: false, name: 'a', clientURLs: [] });
  cluster.add({ id: 2n, peerURLs: ['http://2'], isLearner: true, name: 'b', clientURLs: [] });
  const raftChanges: (ConfChange | ConfChangeV2)[] = [];
  const raft = {
    applyConfChange: (change: ConfChange | ConfChangeV2): ConfState => {
      raftChanges.push(change);
      return ConfState.create({ voters: [7n] });
    },
  };
  const apply = (type: ConfChangeType, nodeId: bigint, json?: string): AppliedConfChange =>
    applyConfChange(
      ConfChange.create({
        type,
        nodeId,
        ...(json === undefined ? {} : { context: utf8Bytes(json) }),
      }),
      cluster,
      raft,
    );
  return { cluster, raftChanges, apply };
}

describe('ConfChangeV2', () => {
  const one = { type: ConfChangeAddNode, nodeId: 3n };

  it('APPLY-I8: a single change converts to a ConfChange, an empty one to undefined', () => {
    const first = ConfChange.create({ ...one, id: 7n });
    assert.equal(memberChangeOf(first), first);
    const context = utf8Bytes('{}');
    const single = ConfChangeV2.create({ changes: [one], context });
    assert.deepEqual(memberChangeOf(single), ConfChange.create({ ...one, context }));
    assert.equal(memberChangeOf(ConfChangeV2.create({})), undefined);
  });

  it('APPLY-I8: entering a joint configuration throws an explanatory error', () => {
    const transition = ConfChangeTransition.ConfChangeTransitionJointExplicit;
    for (const fields of [{ changes: [one, one] }, { changes: [one], transition }]) {
      const text = /cannot apply: a joint membership change/;
      assert.throws(() => memberChangeOf(ConfChangeV2.create(fields)), text);
    }
  });

  it('APPLY-I8: an unknown change type -> APPLY_UNSUPPORTED_ENTRY', () => {
    const { apply } = setUp();
    assert.throws(() => apply(9 as ConfChangeType, 3n), { code: 'APPLY_UNSUPPORTED_ENTRY' });
  });
});

describe('conf changes', () => {
  it('add, promote, update, remove -> raft and the members change together', () => {
    const { cluster, raftChanges, apply } = setUp();
    apply(ConfChangeAddNode, 3n, '{"id":3,"peerURLs":["http://3"],"name":"c"}');
    apply(ConfChangeAddNode, 2n, '{"id":2,"peerURLs":null,"isPromote":true}');
    apply(ConfChangeAddLearnerNode, 4n, '{"id":4,"peerURLs":["http://4"],"isLearner":true}');
    apply(ConfChangeUpdateNode, 3n, '{"id":3,"peerURLs":["http://33"]}');
    const { confState, rejected, removedSelf } = apply(ConfChangeRemoveNode, 4n);
    assert.deepEqual(confState.voters, [7n]);
    assert.deepEqual([rejected, removedSelf], [undefined, false]);
    assert.deepEqual(
      raftChanges.map((change) => ('nodeId' in change ? change.nodeId : undefined)),
      [3n, 2n, 4n, 3n, 4n],
    );
    assert.deepEqual(
      cluster.members.map(({ id, peerURLs, isLearner, name }) => [
        id,
        peerURLs[0],
        isLearner,
        name,
      ]),
      [
        [1n, 'http://1', false, 'a'],
        [2n, 'http://2', false, 'b'],
        [3n, 'http://33', false, 'c'],
      ],
    );
    assert.equal(cluster.isRemoved(4n), true);
  });

  it('removing the local member sets removedSelf', () => {
    const { apply } = setUp();
    assert.equal(apply(ConfChangeRemoveNode, 1n).removedSelf, true);
  });

  const REJECTED: [string, ConfChangeType, bigint, string | undefined, string][] = [
    [
      'add an existing member',
      ConfChangeAddNode,
      1n,
      '{"id":1,"peerURLs":[]}',
      'MEMBERSHIP_ID_EXISTS',
    ],
    [
      'add with a peer URL that is in use',
      ConfChangeAddNode,
      3n,
      '{"id":3,"peerURLs":["http://1"]}',
      'MEMBERSHIP_PEER_URL_EXISTS',
    ],
    [
      'promote a voter',
      ConfChangeAddNode,
      1n,
      '{"id":1,"peerURLs":null,"isPromote":true}',
      'MEMBERSHIP_NOT_LEARNER',
    ],
    [
      'a second learner',
      ConfChangeAddLearnerNode,
      3n,
      '{"id":3,"peerURLs":["http://3"],"isLearner":true}',
      'MEMBERSHIP_TOO_MANY_LEARNERS',
    ],
    [
      'update to a URL that is taken',
      ConfChangeUpdateNode,
      2n,
      '{"id":2,"peerURLs":["http://1"]}',
      'MEMBERSHIP_PEER_URL_EXISTS',
    ],
    ['remove an unknown member', ConfChangeRemoveNode, 3n, undefined, 'MEMBERSHIP_ID_NOT_FOUND'],
    ['no context', ConfChangeAddNode, 3n, undefined, 'MEMBERSHIP_BAD_JSON'],
  ];
  for (const [name, type, id, json, code] of REJECTED) {
    it(`APPLY-I6: ${name} -> raft gets node ID 0, and the members are unchanged`, () => {
      const { cluster, raftChanges, apply } = setUp();
      const before = cluster.members;
      const { rejected } = apply(type, id, json);
      assert.equal(rejected?.code, code);
      assert.deepEqual(
        raftChanges.map((change) => ('nodeId' in change ? change.nodeId : undefined)),
        [0n],
      );
      assert.deepEqual(cluster.members, before);
    });
  }
});
