import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOBODY } from '../../../../src/auth/index.ts';
import {
  decodeEntry,
  decodeRequest,
  encodeEntryData,
} from '../../../../src/member/apply/entry-data.ts';
import {
  InternalRaftRequest,
  MESSAGE_DEPTH_MAX,
  PutRequest,
  RangeRequest,
  RequestHeader,
  RequestOp,
  TxnRequest,
  V2Request,
} from '../../../../src/pb/index.ts';

/** Entries from a WAL of etcd 3.5.30. */
const ETCD_ATTRIBUTES =
  '0881a2eca382bfe8a66912035055541a262f302f6d656d626572732f386539653035633532313634363934642f61' +
  '74747269627574657322397b226e616d65223a2264656661756c74222c22636c69656e7455524c73223a5b226874' +
  '74703a2f2f6c6f63616c686f73743a32333739225d7d2800320038004800500058006000680070007800800100';
const ETCD_VERSION =
  '0882a2eca382bfe8a66912035055541a0a2f302f76657273696f6e2205332e352e30280032003800480050005800' +
  '6000680070007800800100';
const ETCD_PUT = '22070a026b31120176a2060a0883a2eca382bfe8a669';

const bytes = (hex: string): Uint8Array => new Uint8Array(Buffer.from(hex, 'hex'));

describe('entry data', () => {
  it("APPLY-I4: etcd 3.5's v2 attributes request decodes to clusterMemberAttrSet", () => {
    const request = decodeEntry(bytes(ETCD_ATTRIBUTES));
    assert.deepEqual(request, {
      kind: 'clusterMemberAttrSet',
      request: {
        memberID: 0x8e9e_05c5_2164_694dn,
        memberAttributes: { name: 'default', clientUrls: ['http://localhost:2379'] },
      },
      id: 7587899034325160193n,
      identity: NOBODY,
    });
  });

  it("APPLY-I4: etcd 3.5's v2 version request decodes to clusterVersionSet", () => {
    assert.deepEqual(decodeEntry(bytes(ETCD_VERSION))?.request, { ver: '3.5.0' });
  });

  it('a put written by etcd round-trips to the same bytes', () => {
    const found = decodeEntry(bytes(ETCD_PUT));
    assert.ok(found?.kind === 'put');
    assert.deepEqual(found.request.key, Uint8Array.of(0x6b, 0x31));
    assert.equal(found.id, 7587899034325160195n);
    const header = RequestHeader.create({ ID: found.id });
    const encoded = encodeEntryData(header, found.kind, found.request);
    assert.equal(Buffer.from(encoded).toString('hex'), ETCD_PUT);
  });

  it('every kind of request round-trips with its ID and user', () => {
    const header = RequestHeader.create({ ID: 2n ** 63n, username: 'u', authRevision: 3 });
    const identity = { username: 'u', revision: 3 };
    const requests = InternalRaftRequest.fields.filter(
      ({ kind, name }) => kind === 'message' && !['header', 'v2', 'range'].includes(name),
    );
    assert.ok(requests.length > 25);
    for (const { name, message } of requests) {
      const request = message?.().create() as PutRequest;
      const data = Uint8Array.from(encodeEntryData(header, name as 'put', request));
      const expected = { kind: name, request, id: header.ID, identity };
      assert.deepEqual(decodeEntry(data), expected);
      // The extra `ID` field bypasses the fast path, so the generated codec decodes this entry.
      const whole = InternalRaftRequest.create({ ID: 1n, header, [name]: request });
      assert.deepEqual(decodeEntry(InternalRaftRequest.encode(whole)), expected);
    }
  });

  it('an entry with no request, or with a Range -> APPLY_UNSUPPORTED_ENTRY', () => {
    const header = RequestHeader.create({ ID: 1n });
    for (const fields of [{}, { range: RangeRequest.create() }]) {
      const data = InternalRaftRequest.encode(InternalRaftRequest.create({ header, ...fields }));
      assert.throws(() => decodeEntry(data), { code: 'APPLY_UNSUPPORTED_ENTRY' });
    }
  });

  it('a v2 request wrapped in field v2 decodes like a bare v2 request', () => {
    const v2 = V2Request.decode(bytes(ETCD_VERSION));
    const wrapped = InternalRaftRequest.encode(InternalRaftRequest.create({ v2 }));
    assert.deepEqual(decodeEntry(wrapped)?.request, { ver: '3.5.0' });
  });

  const NO_EFFECT: [string, Partial<V2Request>][] = [
    ['a v2 key', { method: 'PUT', path: '/1/key', val: 'x' }],
    ['another method', { method: 'SYNC' }],
    ['a delete', { method: 'DELETE', path: '/0/version' }],
    ['attributes that are not JSON', { method: 'PUT', path: '/0/members/1f/attributes', val: '{' }],
    [
      'attributes that are not an object',
      { method: 'PUT', path: '/0/members/1f/attributes', val: '3' },
    ],
    ['an invalid member ID', { method: 'PUT', path: '/0/members/xyz/attributes', val: '{}' }],
  ];
  for (const [name, fields] of NO_EFFECT) {
    it(`APPLY-I4: ${name} -> no effect`, () => {
      assert.equal(decodeEntry(V2Request.encode(V2Request.create(fields))), undefined);
    });
  }

  it('the deepest txn that a client can send is decoded from its entry too', () => {
    const txnOf = (op: Partial<RequestOp>) =>
      TxnRequest.create({ success: [RequestOp.create(op)] });
    let txn = txnOf({ requestPut: PutRequest.create({ key: Uint8Array.of(1) }) });
    for (let depth = 2; depth < MESSAGE_DEPTH_MAX; depth += 2) txn = txnOf({ requestTxn: txn });
    const sent = TxnRequest.encode(txn);
    const deeper = TxnRequest.encode(txnOf({ requestTxn: txn }));
    assert.throws(() => TxnRequest.decode(deeper), { code: 'WIRE_DEPTH' });

    const header = RequestHeader.create({ ID: 1n });
    const data = encodeEntryData(header, 'txn', TxnRequest.decode(sent)).slice();
    const found = decodeEntry(data);
    assert.ok(found?.kind === 'txn');
    assert.deepEqual(TxnRequest.encode(found.request), sent);
    assert.ok('txn' in decodeRequest(data));
  });

  it('data that is neither a v2 nor a v3 request -> WireError', () => {
    assert.throws(() => decodeEntry(Uint8Array.of(0xff, 0xff)), { name: 'WireError' });
  });
});
