import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes, utf8Text } from '../../../../src/base/utf8.ts';
import { memberJson, promoteJson } from '../../../../src/member/cluster/member.ts';
import { v2StoreJson } from '../../../../src/member/cluster/v2-store-json.ts';
import { MembershipReplay } from '../../../../src/member/data-dir/membership-replay.ts';
import {
  ConfChange,
  ConfChangeType,
  ConfState,
  type Entry,
  EntryType,
  InternalRaftRequest,
  PutRequest,
  Snapshot,
  SnapshotMetadata,
  V2Request,
} from '../../../../src/pb/index.ts';

const {
  ConfChangeAddNode: ADD,
  ConfChangeAddLearnerNode: ADD_LEARNER,
  ConfChangeRemoveNode: REMOVE,
} = ConfChangeType;

const member = (id: bigint, isLearner = false) => ({
  id,
  peerURLs: [`http://m${id}:2380`],
  isLearner,
  name: '',
  clientURLs: [],
});

/** Replays entries with these payloads, all of term 3, starting after `start`. */
class Log {
  readonly replay: MembershipReplay;
  #index: number;

  constructor(start?: Snapshot) {
    this.replay = new MembershipReplay({ cluster: 9n, local: 1n }, start);
    this.#index = start?.metadata.index ?? 0;
  }

  entry(data: Uint8Array, type: number = EntryType.EntryNormal): this {
    const entry = { type, term: 3, index: ++this.#index, data } as Entry;
    this.replay.apply(entry);
    return this;
  }

  request(request: Partial<InternalRaftRequest>): this {
    return this.entry(InternalRaftRequest.encode(InternalRaftRequest.create(request)));
  }

  v2(request: Partial<V2Request>): this {
    return this.entry(V2Request.encode(V2Request.create({ ID: 5n, ...request })));
  }

  change(type: number, nodeId: bigint, context = ''): this {
    const change = ConfChange.create({ type, nodeId, context: utf8Bytes(context) } as never);
    return this.entry(ConfChange.encode(change), EntryType.EntryConfChange);
  }

  add(id: bigint): this {
    return this.change(ADD, id, memberJson(member(id)));
  }

  get voters(): readonly bigint[] {
    return this.replay.place.confState.voters;
  }

  get learners(): readonly bigint[] {
    return this.replay.place.confState.learners;
  }

  get members(): readonly bigint[] {
    return this.replay.membership.members.map(({ id }) => id);
  }
}

const START = Snapshot.create({
  data: utf8Bytes(
    v2StoreJson({ members: [member(1n), member(2n)], removed: [7n], version: '3.4.0' }),
  ),
  metadata: SnapshotMetadata.create({
    index: 40,
    term: 2,
    confState: ConfState.create({ voters: [1n, 2n] }),
  }),
});

describe('membership replay', () => {
  it('STORAGE-I11: from the start of the WAL -> applies each conf change, and tracks the voters', () => {
    const log = new Log().add(1n).add(2n).add(3n);
    log.change(ADD_LEARNER, 4n, memberJson(member(4n, true)));
    assert.deepEqual([log.voters, log.learners], [[1n, 2n, 3n], [4n]]);
    log.change(ADD, 4n, promoteJson(4n)).change(REMOVE, 2n);
    assert.deepEqual([log.voters, log.learners, log.members], [[1n, 3n, 4n], [], [1n, 3n, 4n]]);
    assert.deepEqual(log.replay.membership.removed, [2n]);
    const { index, term } = log.replay.place;
    assert.deepEqual([index, term], [6, 3]);
  });

  it('STORAGE-I11: from a snapshot -> starts with its membership, then applies each conf change', () => {
    const log = new Log(START);
    assert.deepEqual(
      [log.voters, log.members],
      [
        [1n, 2n],
        [1n, 2n],
      ],
    );
    assert.deepEqual([log.replay.place.index, log.replay.place.term], [40, 2]);
    assert.equal(log.replay.membership.version, '3.4.0');
    log.add(3n);
    assert.deepEqual(
      [log.voters, log.members, log.replay.place.index],
      [[1n, 2n, 3n], [1n, 2n, 3n], 41],
    );
  });

  it('conf changes that apply rejected -> have no effect', () => {
    const log = new Log(START).add(7n).add(2n).change(REMOVE, 5n);
    log.change(ADD, 8n, memberJson({ ...member(8n), peerURLs: ['http://m2:2380'] }));
    assert.deepEqual(
      [log.voters, log.members],
      [
        [1n, 2n],
        [1n, 2n],
      ],
    );
  });

  it('member attributes and the cluster version are read from both v3 and v2 requests', () => {
    const attributes = JSON.stringify({ name: 'b', clientURLs: ['http://b:2379'] });
    const log = new Log(START)
      .request({
        clusterMemberAttrSet: { memberID: 1n, memberAttributes: { name: 'a', clientUrls: [] } },
      } as never)
      .v2({ method: 'PUT', path: '/0/members/2/attributes', val: attributes })
      .request({ put: PutRequest.create({ key: utf8Bytes('k') }) })
      .entry(new Uint8Array(0));
    const { members, version } = log.replay.membership;
    assert.deepEqual(
      members.map(({ name }) => name),
      ['a', 'b'],
    );
    assert.deepEqual(members[1]?.clientURLs, ['http://b:2379']);
    assert.equal(version, '3.4.0');
    log.v2({ method: 'PUT', path: '/0/version', val: '3.5.0' });
    assert.equal(log.replay.membership.version, '3.5.0');
    log.request({ clusterVersionSet: { ver: '3.6.0' } } as never);
    assert.equal(log.replay.membership.version, '3.6.0');
  });

  it('STORAGE-I13: v2 writes are rejected with the error text of 3.6; other v2 requests are accepted', () => {
    const text = 'detected disallowed v2 WAL for stage --v2-deprecation=write-only';
    for (const method of ['PUT', 'POST', 'DELETE']) {
      const wrote = { method, path: '/1/foo', val: 'bar' };
      assert.throws(() => new Log(START).v2(wrote), {
        code: 'SERVER_START_REFUSED',
        message: text,
      });
      const v2 = V2Request.create(wrote);
      assert.throws(() => new Log(START).request({ v2 }), { message: text });
    }
    for (const method of ['QGET', 'SYNC']) new Log(START).v2({ method, path: '/1/foo' });
  });

  it('STORAGE-I13: a snapshot with v2 client data -> rejected, unless the data is to be dropped', () => {
    const store = JSON.parse(utf8Text(START.data ?? new Uint8Array()) ?? '');
    const foo = { Path: '/1/foo', Value: 'bar', Children: null };
    store.Root.Children['1'] = { Path: '/1', Value: '', Children: { foo } };
    const start: Snapshot = { ...START, data: utf8Bytes(JSON.stringify(store)) };
    assert.throws(() => new Log(start), {
      code: 'SERVER_START_REFUSED',
      message:
        'detected disallowed custom content in v2store for stage --v2-deprecation=write-only',
    });
    const options = { cluster: 9n, local: 1n, dropsV2Content: true };
    const replay = new MembershipReplay(options, start);
    assert.equal(replay.hasV2Content, true);
    assert.deepEqual(replay.membership, new Log(START).replay.membership);
  });

  it('a snapshot without a v2 store -> rejected', () => {
    const { data: _, ...start } = START;
    assert.throws(() => new Log(start as Snapshot), { code: 'SERVER_START_REFUSED' });
  });
});
