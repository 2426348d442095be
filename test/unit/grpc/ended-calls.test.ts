import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { responsePages } from '../../../src/base/response-pages.ts';
import { type EndedCall, EndedCalls } from '../../../src/grpc/ended-calls.ts';
import {
  type BidiCall,
  RpcError,
  type ServiceTable,
  type UnaryCall,
} from '../../../src/grpc/index.ts';
import { framedMessage } from '../../../src/grpc/message-prefix.ts';
import { FakeServer } from '../../support/core/grpc/fake-server.ts';

const REQUEST = Uint8Array.of(1, 2);
const BODY = framedMessage(0, REQUEST);

/** A server whose `/t.T/M` handler only collects its calls in `calls`. */
function serving(): { server: FakeServer; calls: UnaryCall[] } {
  const calls: UnaryCall[] = [];
  const table: ServiceTable = new Map([
    ['/t.T/M', { kind: 'unary', handler: (call) => calls.push(call) }],
  ]);
  return { server: new FakeServer(table), calls };
}

function fullPage(): Uint8Array {
  const page = responsePages.take();
  responsePages.complete(page, page.length);
  return page;
}

describe('ended calls', () => {
  it("GRPC-I8: a turn's calls are logged together, with start time, request and result", () => {
    const { server, calls } = serving();
    const { time, records } = server;
    time.nowMs = 10;
    server.call(BODY);
    server.call(BODY);
    time.nowMs = 12;
    server.call(BODY);
    time.endTurn();
    assert.equal(records.length, 0, 'none has ended');
    time.nowMs = 50;
    calls[0]?.reply(Uint8Array.of(3));
    calls[1]?.fail(new RpcError('NotFound', 'gone'));
    time.nowMs = 60;
    time.endTurn();
    assert.deepEqual(
      records.map(({ endMs }) => endMs),
      [60],
    );
    const seen = records[0]?.calls.map(
      ({ path, kind, peer, startMs, request, response, failure }) => [
        { path, kind, peer, startMs },
        { request, response, code: failure?.code },
      ],
    );
    const common = { path: '/t.T/M', kind: 'unary', peer: '192.0.2.1:7', startMs: 10 };
    assert.deepEqual(seen, [
      [common, { request: REQUEST, response: [Uint8Array.of(3)], code: undefined }],
      [common, { request: REQUEST, response: undefined, code: 'NotFound' }],
    ]);
  });

  it('GRPC-I10: the pages of a unary response are freed after the log has read it', (t) => {
    const { server, calls } = serving();
    const page = fullPage();
    const logged: number[] = [];
    t.mock.method(responsePages, 'release', () => logged.push(server.records.length));
    server.call(BODY);
    calls[0]?.reply([page.subarray(0, 9), page.subarray(9)]);
    assert.deepEqual(logged, []);
    server.time.endTurn();
    assert.deepEqual(logged, [1]);
  });

  it('GRPC-I10: on a connection thread -> sent pages are returned together, after the log has read them', () => {
    const { time } = serving().server;
    const events: unknown[] = [];
    const returnPages = (pages: ArrayBuffer[]) => events.push(pages);
    const ended = new EndedCalls({ clock: time, scheduler: time, returnPages }, () =>
      events.push('log'),
    );
    const [first, second] = [fullPage(), fullPage()];
    for (const chunk of [first.subarray(0, 9), first.subarray(9), Uint8Array.of(1), second])
      ended.releasePage(chunk);
    ended.add({} as EndedCall);
    time.endTurn();
    assert.deepEqual(events, ['log', [first.buffer, second.buffer]]);
    assert.notEqual(responsePages.take().buffer, second.buffer);
  });

  it("GRPC-I10: a server stream frees its pages; a bidi call's message, which others may share, frees none", () => {
    const isKept = (['server-stream', 'bidi'] as const).map((kind) => {
      const page = fullPage();
      const handler = (call: Pick<BidiCall, 'send'>): void => void call.send([page]);
      const server = new FakeServer(new Map([['/t.T/M', { kind, handler }]]));
      server.call(BODY);
      server.time.endTurn();
      return responsePages.endsPage(page);
    });
    assert.deepEqual(isKept, [false, true]);
  });

  it('a cancelled or timed-out call -> logged as Canceled or DeadlineExceeded', () => {
    const { server } = serving();
    const { user } = server.begin();
    user.onData(BODY);
    user.onCancel();
    server.call(BODY, { fields: [['grpc-timeout', '5m']] });
    server.time.pass(20);
    server.time.endTurn();
    const codes = server.records.flatMap(({ calls }) => calls.map(({ failure }) => failure?.code));
    assert.deepEqual(codes, ['Canceled', 'DeadlineExceeded']);
  });

  it('the clock is read again in each turn', () => {
    const { server, calls } = serving();
    for (const nowMs of [10, 20]) {
      server.time.nowMs = nowMs;
      server.call(BODY);
      calls.at(-1)?.reply(REQUEST);
      server.time.endTurn();
    }
    const starts = server.records.flatMap((record) => record.calls.map(({ startMs }) => startMs));
    assert.deepEqual(starts, [10, 20]);
  });
});
