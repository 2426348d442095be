/** Tests how the applier handles ConfChange and ConfChangeV2 entries. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes, utf8Text } from '../../../../src/base/utf8.ts';
import { Applier, type ApplierPorts } from '../../../../src/member/apply/applier.ts';
import { Cluster } from '../../../../src/member/cluster/cluster.ts';
import {
  ConfChange,
  ConfChangeType,
  ConfChangeV2,
  ConfState,
  Entry,
  EntryType,
} from '../../../../src/pb/index.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const { ConfChangeAddNode, ConfChangeRemoveNode } = ConfChangeType;

/** Creates an applier for member 1. `seen` records its calls to raft, the backend and `events`. */
function setUp() {
  const cluster = new Cluster(
    { cluster: 9n, local: 1n },
    { put: () => undefined, remove: () => undefined },
  );
  cluster.add({ id: 1n, peerURLs: ['http://1'], isLearner: false, name: 'a', clientURLs: [] });
  const seen: string[] = [];
  const buffer = {
    appliedIndex: 0,
    setApplied: (index: number) => {
      buffer.appliedIndex = index;
    },
    setConfState: (json: Uint8Array) => seen.push(`row ${utf8Text(json)}`),
  };
  const ports = {
    state: { cluster },
    buffer,
    raft: {
      applyConfChange: (change: ConfChange | ConfChangeV2) => {
        seen.push('changes' in change ? 'leaves' : `raft ${change.type} ${change.nodeId}`);
        return ConfState.create({ voters: [1n, 3n] });
      },
    },
    events: {
      reconfigured: (id: bigint, error?: Error) => seen.push(`end ${id} ${error?.name ?? 'made'}`),
      removed: () => seen.push('removed'),
    },
    logger: new RecordingLogger(),
  };
  const applier = new Applier(ports as unknown as ApplierPorts);
  const apply = (type: EntryType, data: Uint8Array): void => {
    const index = applier.appliedIndex + 1;
    applier.apply(Entry.create({ index, term: 1, type, data }), 0);
  };
  return {
    cluster,
    seen,
    applier,
    applyV1: (fields: Partial<ConfChange>) =>
      apply(EntryType.EntryConfChange, ConfChange.encode(ConfChange.create(fields))),
    applyV2: (fields: Partial<ConfChangeV2>) =>
      apply(EntryType.EntryConfChangeV2, ConfChangeV2.encode(ConfChangeV2.create(fields))),
  };
}

const ROW = 'row {"voters":[1,3],"auto_leave":false}';
const context = utf8Bytes('{"id":3,"peerURLs":["http://3"],"name":"c"}');

describe('conf change entries', () => {
  it('a ConfChange updates raft, the members and the confState row, and reports its result', () => {
    const { cluster, seen, applyV1 } = setUp();
    applyV1({ id: 7n, type: ConfChangeAddNode, nodeId: 3n, context });
    assert.deepEqual(seen, ['raft 0 3', ROW, 'end 7 made']);
    assert.equal(cluster.member(3n)?.name, 'c');
    applyV1({ id: 8n, type: ConfChangeAddNode, nodeId: 3n, context });
    assert.deepEqual(seen.slice(3), ['raft 0 0', ROW, 'end 8 MembershipError']);
    applyV1({ id: 9n, type: ConfChangeRemoveNode, nodeId: 1n });
    assert.deepEqual(seen.slice(6), ['raft 1 1', ROW, 'end 9 made', 'removed']);
  });

  it('APPLY-I8: a single-member ConfChangeV2 is applied like a ConfChange', () => {
    const { cluster, seen, applyV2 } = setUp();
    applyV2({ changes: [{ type: ConfChangeAddNode, nodeId: 3n }], context });
    assert.deepEqual(seen, ['raft 0 3', ROW, 'end 0 made']);
    assert.equal(cluster.member(3n)?.name, 'c');
  });

  it('APPLY-I8: an empty ConfChangeV2 (leave joint) updates only raft and the confState', () => {
    const { seen, applyV2, applier } = setUp();
    applyV2({});
    assert.deepEqual([seen, applier.appliedIndex], [['leaves', ROW], 1]);
  });

  it('APPLY-I8: a change of several members throws before anything is changed', () => {
    const { seen, applyV2, applier } = setUp();
    const changes = [3n, 4n].map((nodeId) => ({ type: ConfChangeAddNode, nodeId }));
    assert.throws(() => applyV2({ changes }), {
      message: /^failed to apply entry 1 .*: a joint membership change$/,
    });
    assert.deepEqual([seen, applier.appliedIndex], [[], 0]);
  });
});
