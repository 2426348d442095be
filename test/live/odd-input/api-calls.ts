/** Calls of every method in `proto/`, by gRPC, JSON and WebSocket, at members, consoles and proxies. */
import { gzipSync } from 'node:zlib';
import { CONSOLE_ROUTES } from '../../../src/features/console/api/offered-methods.ts';
import { SERVICES } from '../../../src/pb/index.ts';
import { type ApiMethod, ROUTES } from '../../../src/server/http/json/api-paths.ts';
import { grpcFrame } from '../../support/clients/http2-client.ts';
import { anyMember, type CallKind, type Listeners, SLOW } from './call-kind.ts';
import { type Draw, isOdd, rarely } from './draw.ts';
import { type Header, type Listener, originOf, type Request } from './exchange.ts';
import { httpRequest } from './odd-http.ts';
import {
  asJson,
  asProtobuf,
  type FieldPath,
  fieldPaths,
  type OddMessage,
  oddMessage,
} from './odd-messages.ts';
import { bytesOf } from './odd-values.ts';

const REJECTIONS: Readonly<Record<string, RegExp>> = {
  // The mock peer stores no entries.
  MemberPromote: /in sync with leader/,
  // A real ID could be that of a connection by which the test checks the cluster.
  CloseClient: /no member has an open connection/,
};
const DISRUPTIVE =
  /^(Auth(En|Dis)able|Alarm|Downgrade|Member(Add|Remove|Update)|M\w+Leader|UserChangePassword)$/;
const TAKES_LONG = /^(Auth(En|Dis)able|Defragment\w*|Snapshot|Downgrade|M\w+Leader|Backup)$/;
/** These wait for other clients. The calls of every other method must complete. */
const WAITING = /^(Lock|Campaign|Watch|Observe)$/;

/** A method, and the field that must be odd, if any. */
interface Subject extends ApiMethod {
  readonly focus?: FieldPath;
}

type Way = readonly [via: string, (draw: Draw, all: Listeners, subject: Subject) => Request];

export function apiCalls(hasAuth: boolean): CallKind[] {
  const served = SERVICES.flatMap((service) => Object.values(service.methods));
  const methods = new Map([...served, ...CONSOLE_ROUTES.values()].map((one) => [one.path, one]));
  return [...methods.values()].flatMap((method) => {
    const { name, path } = method;
    const ways = waysTo(
      method,
      served.some((one) => one.path === path),
    );
    const traits = {
      subject: path,
      rejection: name === 'Authenticate' && !hasAuth ? /is not enabled/ : REJECTIONS[name],
      isDisruptive: DISRUPTIVE.test(name),
      isIrreversible: name === 'Compact',
    };
    const mixed = ways.map(
      ([via, generate]): CallKind => ({
        ...traits,
        via,
        share: TAKES_LONG.test(name)
          ? SLOW
          : Math.max(via === 'TCP gateway' ? 800 : 200, 1000 / ways.length),
        generate: (draw, all) => generate(draw, all, method),
      }),
    );
    // Chance alone would take many rounds to put each kind of value into each field.
    const focused = fieldPaths(method.request).map(
      (focus): CallKind => ({
        ...traits,
        via: 'one odd field',
        hasOneMistake: true,
        generate: (draw, all) => draw.random.pick(ways)[1](draw, all, { ...method, focus }),
      }),
    );
    return [...mixed, ...focused];
  });
}

function waysTo({ path }: ApiMethod, isGrpc: boolean): Way[] {
  const routesIn = (table: typeof ROUTES): string[] =>
    [...table].flatMap(([route, method]) => (method.path === path ? route : []));
  const client = (draw: Draw, all: Listeners): Listener => anyMember(draw, all).client;
  const byGrpc: Way[] = [
    ['gRPC', (draw, all, subject) => grpc(draw, client(draw, all), subject)],
    ['gRPC proxy', (draw, all, subject) => grpc(draw, all.grpcProxy, subject)],
  ];
  // These two proxies do not read a call's body, so the methods for keys are enough.
  const isForKeys = /\.(KV|Watch)\//.test(path);
  if (isForKeys) byGrpc.push(['TCP gateway', (draw, all, one) => grpc(draw, all.tcpGateway, one)]);
  const byJson = routesIn(ROUTES).flatMap((route) => {
    const ways: Way[] = [
      ['JSON', (draw, all, subject) => json(draw, client(draw, all), route, subject)],
      ['WebSocket', (draw, all, subject) => webSocket(draw, client(draw, all), route, subject)],
    ];
    if (isForKeys) ways.push(['v2 proxy', (draw, all, one) => json(draw, all.v2Proxy, route, one)]);
    return ways;
  });
  const byConsole = routesIn(CONSOLE_ROUTES).map((route): Way => {
    const build = route === '/v3/watch' ? webSocket : json;
    return ['console', (draw, all, one) => build(draw, anyMember(draw, all).console, route, one)];
  });
  return [...(isGrpc ? byGrpc : []), ...byJson, ...byConsole];
}

function messages(draw: Draw, { request, requestStream, focus }: Subject): OddMessage[] {
  const usual = requestStream ? 1 + draw.random.below(4) : 1;
  const length = isOdd(rarely(rarely(draw))) ? draw.random.below(3) : usual;
  return Array.from({ length }, () => oddMessage(draw, request, focus));
}

/** Mostly root's, since other users are denied most methods. */
function token({ random, scene: { tokens } }: Draw, name: string, prefix = ''): Header[] {
  const isRoot = random.chance(850);
  return tokens === undefined ? [] : [[name, prefix + (isRoot ? tokens.root : tokens.user)]];
}

function grpc(draw: Draw, to: Listener, method: Subject): Request {
  const isCompressed = draw.random.chance(50);
  const frames = messages(draw, method)
    .map((message) => asProtobuf(draw, message))
    .map((bytes) => (isCompressed ? grpcFrame(gzipSync(bytes), { flags: 1 }) : grpcFrame(bytes)));
  const headers: Header[] = [
    ['content-type', 'application/grpc'],
    ['te', 'trailers'],
    ['grpc-encoding', isCompressed ? 'gzip' : 'identity'],
    ...token(draw, 'token'),
  ];
  const content = { method: 'POST', target: method.path, headers, body: Buffer.concat(frames) };
  return httpRequest(draw, to, {
    ...content,
    protocol: 'HTTP/2',
    mayWait: WAITING.test(method.name),
  });
}

function json(draw: Draw, to: Listener, target: string, method: Subject): Request {
  const texts = messages(draw, method).map((message) => asJson(draw, message));
  const headers: Header[] = [
    ['content-type', 'application/json'],
    ['origin', originOf(to)],
    ...token(draw, 'authorization'),
  ];
  const content = { method: 'POST', target, headers, body: texts.join('\n') };
  return httpRequest(draw, to, { ...content, mayWait: WAITING.test(method.name) });
}

function webSocket(draw: Draw, to: Listener, target: string, method: Subject): Request {
  const frames = messages(draw, method).map((message) =>
    // A text frame that is not UTF-8 would not reach the gateway.
    webSocketFrame(draw.random.pick(['text', 'binary']), bytesOf(asJson(draw, message))),
  );
  const headers: Header[] = [
    ['connection', 'upgrade'],
    ['upgrade', 'websocket'],
    ['sec-websocket-version', '13'],
    ['sec-websocket-key', btoa('0123456789abcdef')],
    ['origin', originOf(to)],
    ...token(draw, 'sec-websocket-protocol', 'Bearer, '),
  ];
  const content = { method: 'GET', target, headers, body: Buffer.concat(frames) };
  return httpRequest(draw, to, { ...content, protocol: 'HTTP/1.1', mayWait: true });
}

/** With a 64-bit length, and a mask of zeros. */
function webSocketFrame(type: 'text' | 'binary', payload: Buffer): Buffer {
  const head = Buffer.alloc(14);
  head.set([type === 'text' ? 0x81 : 0x82, 0xff]);
  head.writeUInt32BE(payload.length, 6);
  return Buffer.concat([head, payload]);
}
