/** gRPC servers whose HTTP/2 behaviour a test controls, and a channel to them in manual time. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import {
  createServer as createHttp2Server,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { framedMessage, type RpcFailure, StatusCode } from '../../../../src/grpc/index.ts';
import { HealthCheckResponse, ServingStatus } from '../../../../src/pb/index.ts';
import {
  ClusterClient,
  type ClusterClientOptions,
  type UnaryOptions,
} from '../../../../src/server/client/cluster-client.ts';
import { RecordingLogger } from '../../fakes/recording-logger.ts';
import { ManualTime } from '../../peer/manual-time.ts';
import { TIMEOUT_MS } from '../../until.ts';

export type Handler = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void;

export const PATH = '/t.T/Call';
const HEADERS = { ':status': 200, 'content-type': 'application/grpc' };
export const ignore = (): void => undefined;

/** Sends a message, and leaves the stream open. Its `end()` sends the status OK. */
export function send(stream: ServerHttp2Stream, message: string | Uint8Array): ServerHttp2Stream {
  stream.respond(HEADERS, { waitForTrailers: true });
  stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 }));
  stream.write(framedMessage(0, Buffer.from(message)));
  return stream;
}

export function failWith({ code, message }: RpcFailure): Handler {
  const status = { 'grpc-status': StatusCode[code], 'grpc-message': message };
  return (stream) => stream.respond({ ...HEADERS, ...status }, { endStream: true });
}

export function reportHealth(status: ServingStatus): Handler {
  return (stream) => send(stream, HealthCheckResponse.encode({ status })).end();
}

export class ScriptedMember {
  endpoint = '';
  /** The headers of all calls to `PATH`. */
  readonly calls: IncomingHttpHeaders[] = [];
  readonly sessions: Set<ServerHttp2Session> = new Set();
  dials = 0;
  pings = 0;
  /** New connections are closed at once. */
  isDown = false;
  readonly serve: Handler;
  /** By default, responds with the member's name. */
  onCall: Handler;
  onProbe: Handler = reportHealth(ServingStatus.SERVING);
  /** Both sides of the connections through a relay, which can stop all traffic. */
  readonly #sockets: Socket[] = [];

  constructor(name: string) {
    this.serve = (stream) => send(stream, name).end();
    this.onCall = this.serve;
  }

  async listen(t: TestContext, maxConcurrentStreams: number): Promise<void> {
    const server = createHttp2Server({
      settings: { maxConcurrentStreams, maxHeaderListSize: 2 ** 20 },
    });
    server.on('session', (session) => {
      this.sessions.add(session);
      session.on('ping', () => this.pings++).on('close', () => this.sessions.delete(session));
    });
    server.on('stream', (stream: ServerHttp2Stream, headers) => {
      stream.on('error', ignore).resume();
      if (headers[':path'] !== PATH) return this.onProbe(stream, headers);
      this.calls.push(headers);
      this.onCall(stream, headers);
    });
    const relay = createServer((near) => {
      this.dials++;
      if (this.isDown) return void near.destroy();
      const far = connect((server.address() as AddressInfo).port, '127.0.0.1');
      for (const [from, to] of [
        [near, far],
        [far, near],
      ] as const) {
        this.#sockets.push(from.setNoDelay(true));
        from
          .on('data', (bytes) => to.write(bytes))
          .on('error', ignore)
          .on('close', () => to.end());
      }
    });
    for (const each of [server, relay]) await once(each.listen(0, '127.0.0.1'), 'listening');
    this.endpoint = `127.0.0.1:${(relay.address() as AddressInfo).port}`;
    t.after(() => {
      this.disconnect();
      relay.close();
      server.close();
    });
  }

  /** Stops the traffic of the connections that are open now. */
  freeze(): void {
    for (const socket of this.#sockets) socket.pause();
  }

  thaw(): void {
    for (const socket of this.#sockets) socket.resume();
  }

  disconnect(): void {
    for (const socket of this.#sockets.splice(0)) socket.destroy();
  }
}

export interface ChannelOptions extends Partial<ClusterClientOptions> {
  /** Whether `b` is an endpoint too. */
  readonly hasTwo?: boolean;
  readonly streamsMax?: number;
}

export class ScriptedChannel {
  readonly a: ScriptedMember = new ScriptedMember('a');
  readonly b: ScriptedMember = new ScriptedMember('b');
  readonly time: ManualTime = new ManualTime();
  readonly logger: RecordingLogger = new RecordingLogger();
  readonly client: ClusterClient;

  private constructor(options: ChannelOptions) {
    const ports = { clock: this.time, scheduler: this.time, logger: this.logger };
    this.client = new ClusterClient({ endpoints: [], dialTimeoutMs: Infinity, ...options }, ports);
  }

  /** With two endpoints, resolves once calls alternate between them. */
  static async start(t: TestContext, options: ChannelOptions = {}): Promise<ScriptedChannel> {
    const channel = new ScriptedChannel(options);
    const { a, b, client } = channel;
    t.after(() => client.close());
    for (const member of [a, b]) await member.listen(t, options.streamsMax ?? 1000);
    client.useEndpoints(options.hasTwo === true ? [a.endpoint, b.endpoint] : [a.endpoint]);
    if (options.hasTwo === true) await channel.untilServedBy('ab');
    for (const member of [a, b]) member.calls.length = 0;
    return channel;
  }

  /** Resolves to the response, or to the failure's code and text. */
  call(options: UnaryOptions = {}): Promise<string> {
    return this.client.call(PATH, Uint8Array.of(1), options).then(
      (bytes) => Buffer.from(bytes).toString(),
      ({ code, message }: RpcFailure) => `${code}: ${message}`,
    );
  }

  /** Lets time pass until `promise` settles. */
  async settled<T>(promise: Promise<T>, stepMs = 25): Promise<T> {
    const timer = setInterval(() => this.time.advance(stepMs), 1);
    return promise.finally(() => clearInterval(timer));
  }

  /** Lets time pass in steps, between which sockets are served. */
  async pass(ms: number, stepMs = 100): Promise<void> {
    for (let passed = 0; passed < ms; passed += stepMs) {
      this.time.advance(stepMs);
      await sleep(1);
    }
  }

  /** Lets time pass, tick by tick, until `condition` holds. */
  async passUntil(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + TIMEOUT_MS;
    do {
      assert.ok(performance.now() < deadlineMs, `timed out waiting for: ${what}`);
      await this.pass(100);
    } while (!(await condition()));
  }

  /** Lets time pass until two calls in a row go to these members. */
  untilServedBy(names: 'aa' | 'ab' | 'bb'): Promise<void> {
    const read = (): Promise<string> => this.call({ isRepeatable: true });
    return this.passUntil(
      `calls go to ${names}`,
      async () => [await read(), await read()].sort().join('') === names,
    );
  }

  /** Why the member cannot serve, according to the log. */
  troubleOf({ endpoint }: ScriptedMember): unknown {
    return this.logger.lines.findLast(({ fields }) => fields['endpoint'] === endpoint)?.fields[
      'reason'
    ];
  }
}
