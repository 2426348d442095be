import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EndedCall } from '../../../../src/grpc/index.ts';
import { OpenCalls } from '../../../../src/member/api/open-calls.ts';
import {
  AuthenticateRequest,
  AuthenticateResponse,
  AuthService,
  PutRequest,
  PutResponse,
  ResponseHeader,
  TxnRequest,
  WatchCreateRequest,
  WatchRequest,
} from '../../../../src/pb/index.ts';
import { auditLog } from '../../../../src/server/request-log/audit-log.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { FakeBidiCall } from '../../../support/server/fake-calls.ts';
import { simServices } from '../../../support/server/sim-services.ts';

const AT = '2026-01-02T03:04:05.006Z';
const key = new TextEncoder().encode('k');
const value = new TextEncoder().encode('hunter2');
const CALL: EndedCall = {
  path: '/etcdserverpb.KV/Put',
  kind: 'unary',
  peer: '192.0.2.1:7',
  clientCommonName: 'machine',
  user: 'ann',
  reads: undefined,
  startMs: 10,
  request: PutRequest.encode(PutRequest.create({ key, value })),
  response: [
    PutResponse.encode(PutResponse.create({ header: ResponseHeader.create({ revision: 12 }) })),
  ],
  failure: undefined,
  metadata: () => undefined,
};

function setUp() {
  const written: string[] = [];
  const clock = { wallMs: () => Date.parse(AT) };
  const audit = auditLog({ clock, write: (lines) => written.push(lines) });
  const lines = (): unknown[] => {
    const text = written.join('');
    assert.ok(text.endsWith('\n'));
    return text
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as unknown);
  };
  return { audit, written, lines };
}

describe('audit log', () => {
  it('a batch of completed calls -> one write, with one line per call', () => {
    const { audit, written, lines } = setUp();
    const failure = { code: 'PermissionDenied', message: 'etcdserver: permission denied' } as const;
    const denied = { ...CALL, user: undefined, clientCommonName: undefined, response: undefined };
    audit.record([CALL, { ...denied, failure }], 12.5);
    assert.equal(written.length, 1);
    const common = { ts: AT, call: CALL.path, remote: CALL.peer, request: 'key:"k" value_size:7 ' };
    assert.deepEqual(lines(), [
      {
        ...common,
        user: 'ann',
        'common-name': 'machine',
        revision: 12,
        changed: true,
        code: 'OK',
        took: '2.5ms',
      },
      { ...common, code: failure.code, error: failure.message, took: '2.5ms' },
    ]);
  });

  it('RECORDS-I1: values, passwords and tokens are not logged', () => {
    const { audit, written } = setUp();
    const login = {
      path: '/etcdserverpb.Auth/Authenticate',
      request: AuthenticateRequest.encode({ name: 'ann', password: 'hunter2' }),
      response: [AuthenticateResponse.encode(AuthenticateResponse.create({ token: 'hunter2' }))],
    };
    audit.record([CALL, { ...CALL, ...login }], 11);
    assert.match(written.join(''), /name:\\"ann\\" /);
    assert.doesNotMatch(written.join(''), /hunter2/);
  });

  it('RECORDS-I1: nor are the hashes of passwords', () => {
    const { audit, written } = setUp();
    const { UserAdd, UserChangePassword } = AuthService.methods;
    const user = { name: 'ann', password: '', hashedPassword: 'hunter2', options: undefined };
    const calls = [UserAdd, UserChangePassword].map(({ path, request }) => ({
      ...CALL,
      path,
      request: request.encode(user),
    }));
    audit.record(calls, 11);
    assert.doesNotMatch(written.join(''), /hunter2/);
  });

  it('RECORDS-I6: a response that reaches its thread after the call -> a late line, unless it read', () => {
    const { audit, lines } = setUp();
    const over = { ...CALL, response: undefined };
    audit.repliedLate({ ...over, reads: 'range' }, []);
    audit.repliedLate(over, CALL.response ?? []);
    assert.partialDeepStrictEqual(lines(), [
      { event: 'late', user: 'ann', revision: 12, changed: true },
    ]);
    assert.equal(lines().length, 1);
  });

  it('RECORDS-I2: malformed and empty requests and unknown methods still get a line', () => {
    const { audit, lines } = setUp();
    const cases = [
      { request: Uint8Array.of(255) },
      { request: new Uint8Array(), response: [new Uint8Array()] },
      { path: '/a.B/C' },
      { request: TxnRequest.encode(TxnRequest.create({})), response: undefined },
    ];
    const calls = cases.map((part) => ({ ...CALL, ...part }));
    audit.record(calls, 11);
    assert.equal(lines().length, calls.length);
  });

  it('a watch stream -> one line when it opens, and one per watcher, even if denied', async () => {
    const { audit, lines } = setUp();
    const sim = new SimMember(1);
    await sim.start();
    const calls = new OpenCalls();
    const { member, scheduler, random } = sim;
    const { table } = simServices({ member, scheduler, random, calls, streams: audit });
    const call = new FakeBidiCall();
    const method = table.get('/etcdserverpb.Watch/Watch');
    assert.ok(method?.kind === 'bidi');
    method.handler(call);
    const createRequest = WatchCreateRequest.create({ key, startRevision: 3 });
    call.receive(WatchRequest.encode(WatchRequest.create({ createRequest })));
    audit.watched(new FakeBidiCall(), createRequest, 'rpc error: no');
    const common = { ts: AT, call: '/etcdserverpb.Watch/Watch', remote: '127.0.0.1:1' };
    const request = 'key:"k" start_revision:3 ';
    assert.deepEqual(lines(), [
      { ...common, event: 'open' },
      { ...common, event: 'watch', request },
      { ...common, event: 'watch', request, error: 'rpc error: no' },
    ]);
    calls.endAll();
    await sim.stop();
  });
});
