/** In-process calls follow the same server rules as calls over HTTP/2. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EMPTY_BYTES } from '../../../src/base/bytes.ts';
import { REQUESTS_WAITING_BYTES_MAX } from '../../../src/grpc/in-process-call.ts';
import {
  type BidiCall,
  type CallClient,
  InProcessCall,
  type RpcFailure,
  type ServerStreamCall,
  type ServiceMethod,
  type UnaryCall,
} from '../../../src/grpc/index.ts';
import { messagePrefix } from '../../../src/grpc/message-prefix.ts';
import { FakeServer, MESSAGE_BYTES_MAX } from '../../support/core/grpc/fake-server.ts';

const FROM = { peer: '192.0.2.1:50000', clientCommonName: undefined };
const ABC = Uint8Array.of(1, 2, 3);

class RecordingClient implements CallClient {
  readonly events: unknown[] = [];
  hasRoom = true;

  onMessage(message: Uint8Array): boolean {
    this.events.push([...message]);
    return this.hasRoom;
  }

  onEnd(failure: RpcFailure | undefined): void {
    this.events.push(failure ?? 'OK');
  }

  onReset(): void {
    this.events.push('cut');
  }

  onDrain(): void {
    this.events.push('room');
  }
}

function begin(
  method: ServiceMethod,
  fields: readonly { name: string; value: string }[] = [],
): { server: FakeServer; client: RecordingClient; call: InProcessCall } {
  const server = new FakeServer(new Map([['/t.T/M', method]]));
  const client = new RecordingClient();
  const target = { grpc: server.server, path: '/t.T/M', fields, from: FROM };
  return { server, client, call: new InProcessCall(target, client) };
}

const bidi = (handler: (call: BidiCall) => void): ServiceMethod => ({ kind: 'bidi', handler });
const unary = (handler: (call: UnaryCall, request: Uint8Array) => void): ServiceMethod => ({
  kind: 'unary',
  handler,
});

describe('in-process call', () => {
  it('a response in parts is collected in one buffer, so that it is never held twice', (t) => {
    const parts = [messagePrefix(0, 300 * ABC.length), ...Array.from({ length: 300 }, () => ABC)];
    const calls: UnaryCall[] = [];
    const { client, call } = begin(unary((served) => void calls.push(served)));
    call.send(ABC);
    const set = t.mock.method(Object.getPrototypeOf(Uint8Array.prototype) as Uint8Array, 'set');
    for (const part of parts) void calls[0]?.sendPart?.(part);
    set.mock.restore();
    const copies = set.mock.calls.filter(({ arguments: [source] }) => source === ABC);
    assert.equal(new Set(copies.map((copy) => copy.this)).size, 1);
    assert.deepEqual(client.events, [parts.slice(1).flatMap((part) => [...part])]);
  });

  it('unary: the handler receives message, metadata and peer; the client, the response', () => {
    const seen: unknown[] = [];
    const { client, call, server } = begin(
      unary((call, request) => {
        seen.push([...request], call.metadata('token'), call.peer);
        call.reply(request);
      }),
      [{ name: 'token', value: 't' }],
    );
    call.send(ABC);
    assert.deepEqual(seen, [[1, 2, 3], 't', FROM.peer]);
    assert.deepEqual(client.events, [[1, 2, 3], 'OK']);
    assert.equal(server.counters.of('/t.T/M').ended[0], 1);
  });

  it('a failure keeps its message, including special characters', () => {
    const failure = { code: 'NotFound', message: 'no 100% ÿ\n' } as const;
    const { client, call } = begin(unary((call) => call.fail(failure)));
    call.send(ABC);
    assert.deepEqual(client.events, [failure]);
  });

  it('an unknown method fails before the constructor returns', () => {
    const server = new FakeServer(new Map());
    const client = new RecordingClient();
    const target = { grpc: server.server, path: '/t.T/M', fields: [], from: FROM };
    const call = new InProcessCall(target, client);
    assert.equal(call.send(ABC), true);
    call.closeSend();
    call.cancel();
    assert.deepEqual(client.events, [{ code: 'Unimplemented', message: 'unknown service t.T' }]);
  });

  it('the message size limit and deadlines apply', () => {
    const large = begin(unary(() => undefined));
    large.call.send(new Uint8Array(MESSAGE_BYTES_MAX + 1));
    assert.equal((large.client.events[0] as RpcFailure).code, 'ResourceExhausted');
    const late = begin(
      unary(() => undefined),
      [{ name: 'grpc-timeout', value: '1S' }],
    );
    late.call.send(ABC);
    late.server.time.pass(1100);
    assert.equal((late.client.events[0] as RpcFailure).code, 'DeadlineExceeded');
  });

  it('server stream: delivers whole and chunked messages, with backpressure', () => {
    const calls: ServerStreamCall[] = [];
    const handler = (call: ServerStreamCall): void => void calls.push(call);
    const { client, call } = begin({ kind: 'server-stream', handler });
    call.send(EMPTY_BYTES);
    call.closeSend();
    const [served] = calls as [ServerStreamCall];
    let drains = 0;
    served.onDrain(() => drains++);
    assert.equal(served.send(ABC), true);
    client.hasRoom = false;
    assert.equal(served.sendChunks([ABC, ABC]), false);
    call.drained();
    assert.equal(drains, 1);
    served.end();
    assert.deepEqual(client.events, [[1, 2, 3], [1, 2, 3, 1, 2, 3], 'OK']);
  });

  it('a paused handler: send returns false at REQUESTS_WAITING_BYTES_MAX, until it resumes', () => {
    const calls: BidiCall[] = [];
    const got: number[] = [];
    const { client, call } = begin(bidi((call) => void calls.push(call)));
    const [served] = calls as [BidiCall];
    served.onMessage((message) => got.push(message.length));
    served.pause();
    assert.equal(call.send(ABC), true);
    assert.equal(call.send(new Uint8Array(REQUESTS_WAITING_BYTES_MAX)), false);
    assert.deepEqual([got, client.events], [[], []]);
    served.resume();
    assert.deepEqual([got, client.events], [[3, REQUESTS_WAITING_BYTES_MAX], ['room']]);
  });

  it('cancel notifies the handler once, and the client receives no further events', () => {
    const events: string[] = [];
    const { client, call } = begin(
      bidi((call) => {
        call.onCancel(() => events.push('cancelled'));
      }),
    );
    call.send(EMPTY_BYTES);
    call.cancel();
    call.cancel();
    assert.deepEqual([events, client.events], [['cancelled'], []]);
  });
});
