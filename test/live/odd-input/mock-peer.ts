/**
 * The peer port of a learner that responds with mistakes. It asks a real member for the right response
 * and changes a part of it, so it needs no code for a new request whose response is JSON.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { ETCD_VERSION } from '../../../src/member/cluster/release.ts';
import { Message, MessageType } from '../../../src/pb/index.ts';
import { EXTENSION_PREFIX } from '../../../src/server/peer/rpc/extension-rpc-client.ts';
import { STREAM_PREFIX } from '../../../src/server/peer/serve/raft-messages.ts';
import type { SeededRandom } from '../../sim/seeded-random.ts';
import type { Listeners, MemberListeners } from './call-kind.ts';
import { type Draw, isOdd, rarely, type Scene } from './draw.ts';
import { type Header, Sender } from './exchange.ts';
import { EXTENSION_RPCS } from './extension-rpcs.ts';
import { httpRequest, oddHeaderValue } from './odd-http.ts';
import { oddJson, Verbatim } from './odd-json.ts';
import { asProtobuf, oddMessage } from './odd-messages.ts';
import { bytesOf, oddText, oddVersion } from './odd-values.ts';
import { delimited } from './peer-calls.ts';

/** Not 410, which tells a member that it was removed, and stops it as it stops etcd. */
const STATUSES = [100, 101, 200, 204, 301, 304, 400, 403, 404, 409, 412, 500, 503, 999];
const STREAM_MS = 2000;

interface Response {
  readonly status: number;
  readonly body: Buffer;
}

export interface MockPeerPorts {
  readonly random: SeededRandom;
  readonly scene: Scene;
  readonly listeners: () => Listeners;
  readonly record: (line: string) => void;
}

export class MockPeer {
  readonly url: string;
  /** The paths that members have requested. */
  readonly paths = new Set<string>();
  readonly #port: number;
  readonly #ports: MockPeerPorts;
  readonly #server = createServer((request, response) => {
    // The member has closed its connection.
    const body = buffer(request).catch(() => undefined);
    void body.then((bytes) => bytes && this.#respond(request, bytes, response));
  });

  constructor(port: number, ports: MockPeerPorts) {
    this.url = `http://127.0.0.1:${port}`;
    this.#port = port;
    this.#ports = ports;
  }

  async listen(): Promise<void> {
    await once(this.#server.listen(this.#port, '127.0.0.1'), 'listening');
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #respond(
    request: IncomingMessage,
    sent: Buffer,
    { socket }: ServerResponse,
  ): Promise<void> {
    const { scene, record } = this.#ports;
    const random = this.#ports.random.fork();
    const draw = { random, scene, oddness: 500, turn: random.below(1000) };
    const path = request.url ?? '';
    this.paths.add(path);
    const usual = await this.#response(draw, request, sent);
    const status = isOdd(rarely(draw)) ? random.pick(STATUSES) : usual.status;
    const isStream = path.startsWith(STREAM_PREFIX);
    const headers: Header[] = [
      ['connection', 'close'],
      ['x-etcd-cluster-id', scene.clusterId.toString(16)],
      ['x-server-version', ETCD_VERSION],
      ['x-etcd-ts-failover', '1'],
      ['x-etcd-ts-requests', '1'],
      ['location', this.url],
      isStream ? ['transfer-encoding', 'chunked'] : ['content-length', String(usual.body.length)],
    ];
    const odd = isOdd(rarely(draw)) ? random.pick(headers)[0] : undefined;
    const lines = headers.map(
      ([name, value]) => `${name}: ${name === odd ? oddHeaderValue(draw, name) : value}\r\n`,
    );
    const head = `HTTP/1.1 ${status} Status\r\n${lines.join('')}\r\n`;
    const body = usual.body.toString('latin1');
    const oddLine = lines.find((line) => odd !== undefined && line.startsWith(odd)) ?? '';
    record(`mock peer ${path} -> ${status} ${oddLine}${body}`);
    if (!isStream) return void socket?.end(bytesOf(head + body));
    socket?.write(bytesOf(`${head}${body.length.toString(16)}\r\n${body}\r\n`));
    setTimeout(() => socket?.destroy(), STREAM_MS).unref();
  }

  async #response(draw: Draw, request: IncomingMessage, sent: Buffer): Promise<Response> {
    const path = request.url ?? '';
    if (path.startsWith(STREAM_PREFIX)) return { status: 200, body: streamBody(draw, path) };
    if (/^\/raft$|snapshot|proposal/.test(path)) return { status: 204, body: Buffer.alloc(0) };
    const rpc = Object.entries(EXTENSION_RPCS).find(([name]) => path === EXTENSION_PREFIX + name);
    const codec = rpc?.[1].response;
    if (codec !== undefined)
      return { status: 200, body: asProtobuf(draw, oddMessage(draw, codec)) };
    const { status, text } = await this.#askMember(draw, request, sent);
    return { status, body: bytesOf(changed(draw, path, text)) };
  }

  async #askMember(
    draw: Draw,
    { method = '', url: target = '' }: IncomingMessage,
    body: Buffer,
  ): Promise<{ status: number; text: string }> {
    const { clusterId, voters, mockId } = draw.scene;
    const { peer } = this.#ports.listeners().members[0] as MemberListeners;
    const headers: Header[] = [['x-etcd-cluster-id', clusterId.toString(16)]];
    const content = { method, target, headers, body, protocol: 'HTTP/1.0' } as const;
    const { status = 503, text } = await new Sender().send(httpRequest(draw, peer, content));
    const own = `"id":"${mockId.toString(16)}"`;
    return { status, text: text.replace(`"id":"${voters[0]?.toString(16)}"`, own) };
  }
}

function changed(draw: Draw, path: string, text: string): string {
  const { random } = draw;
  // A valid response with another hash or summary rightly raises an alarm, or fails a start.
  const keepSummary = (name: string, value: unknown): unknown =>
    name === 'summary' || name === 'compaction' ? new Verbatim(JSON.stringify(value)) : value;
  if (path === '/members/hashkv') return isOdd(draw) ? text.slice(0, -2) : text;
  if (path === '/version' && isOdd(draw))
    return JSON.stringify({ etcdserver: oddVersion(random), etcdcluster: oddVersion(random) });
  try {
    return oddJson(draw, JSON.parse(text, keepSummary));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return isOdd(draw) ? oddText(random) : text;
  }
}

/** A heartbeat, a request on the stream, or the page of another program that now has this port. */
function streamBody(draw: Draw, path: string): Buffer {
  const { random } = draw;
  if (isOdd(rarely(draw))) return Buffer.from('<html>It works!</html>');
  if (path.includes('msgapp')) return Buffer.of(0);
  const rpc = random.pick(['health', 'summary', 'version', 'probe', 'unknown']);
  const context = bytesOf(`${rpc} ${oddText(random)}`);
  const fields = { type: MessageType.MsgHeartbeat, term: random.below(4), index: 1, context };
  return delimited(Message.encode(Message.create(fields)));
}
