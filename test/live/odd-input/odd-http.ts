/** Builds HTTP requests, and makes mistakes in their headers, methods and paths. */
import { type Draw, isOdd, rarely } from './draw.ts';
import type { Header, Listener, Request } from './exchange.ts';
import { bytesOf, NOT_LATIN_1, oddText, oddVersion, percentEncoded } from './odd-values.ts';

/** Headers that etcd-ts or Node.js treats specially, each with values that they would accept. */
const HEADERS: Readonly<Record<string, readonly string[]>> = {
  accept: ['*/*', 'application/openmetrics-text;version=1.0.0'],
  'accept-encoding': ['gzip', 'br, gzip', 'gzip;q=0'],
  'access-control-request-headers': ['authorization'],
  authorization: ['Bearer', 'Bearer a.b.c', 'a.1', 'a.99999999999999999999', 'Basic', 'Basic Og=='],
  'client-api-version': ['3.7.0'],
  connection: ['upgrade', 'keep-alive', 'close, host'],
  'content-disposition': ['inline'],
  'content-encoding': ['gzip'],
  'content-length': ['0', '1', '100000'],
  'content-type': [
    'application/grpc',
    'application/grpc+json',
    'multipart/form-data',
    'text/plain',
  ],
  cookie: ['token=', 'token=a.1; token=b'],
  expect: ['100-continue'],
  forwarded: ['for=127.0.0.1'],
  'grpc-accept-encoding': ['gzip'],
  'grpc-encoding': ['gzip', 'identity', 'snappy'],
  'grpc-metadata-hasleader': ['true'],
  'grpc-metadata-token': ['a.1'],
  'grpc-timeout': ['0n', '1n', '1m', '99999999H', '-1S'],
  hasleader: ['true'],
  host: ['localhost'],
  'http2-settings': ['AAMAAABk'],
  'keep-alive': ['timeout=0'],
  origin: ['null'],
  range: ['bytes=-1'],
  referer: ['/'],
  'sec-websocket-extensions': ['permessage-deflate'],
  'sec-websocket-protocol': ['Bearer', 'Bearer, a.1', 'a, a'],
  te: ['trailers'],
  token: ['a.1', 'a.0', 'a.-1', 'a.9007199254740993'],
  traceparent: [`00-${'1'.repeat(32)}-${'1'.repeat(16)}-01`, `ff-${'0'.repeat(32)}-0-01`],
  trailer: ['a'],
  'transfer-encoding': ['chunked', 'gzip'],
  upgrade: ['websocket', 'h2c'],
  'user-agent': ['Go-http-client/1.1'],
  'x-etcd-ts-term-proof': ['1 1', 'ffffffffffffffff 999999999999999'],
  'x-forwarded-for': ['127.0.0.1'],
  'x-trace-bin': ['AA==', 'A'],
};

export const HEADER_NAMES: readonly string[] = Object.keys(HEADERS);

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS', 'TRACE', 'CONNECT'];

export interface Content {
  readonly method: string;
  readonly target: string;
  readonly headers?: readonly Header[];
  readonly body?: Buffer | string;
  readonly mayWait?: boolean;
  /** Any, unless given. */
  readonly protocol?: Request['protocol'];
}

/** A well-formed request. */
export function httpRequest({ random }: Draw, to: Listener, content: Content): Request {
  const { method, target, headers = [], body = '', mayWait = false } = content;
  const isHttp2 = random.chance(to.lacksHttp2 === true ? 20 : 500);
  const { protocol = isHttp2 ? 'HTTP/2' : 'HTTP/1.1' } = content;
  const bytes = typeof body === 'string' ? bytesOf(body) : body;
  const all: Header[] = [['host', `127.0.0.1:${to.port}`], ...headers];
  if (!headers.some(([name]) => name === 'upgrade' || name === 'te')) {
    all.push(['content-length', String(bytes.length)]);
    if (protocol !== 'HTTP/2') all.push(['connection', 'close']);
  }
  return { to, protocol, method, target, headers: all, body: bytes, mayWait };
}

/** The request, at times with a mistake in its head. */
export function withOddHead(draw: Draw, request: Request): Request {
  if (!isOdd(rarely(draw))) return request;
  const { random } = draw;
  const { headers, protocol } = request;
  const chosen = random.pick(headers);
  const change = random.pick<() => Partial<Request>>([
    () => withOddHeader(draw, request, random.pick(HEADER_NAMES)),
    () => withOddHeader(draw, request, chosen[0]),
    () => withOddHeader(draw, request, chosen[0]),
    () => ({ headers: headers.filter((header) => header !== chosen) }),
    () => ({ headers: [...headers, [oddText(random), 'a']] }),
    () => ({ method: random.chance(800) ? random.pick(METHODS) : oddText(random) }),
    () => ({ target: oddTarget(draw, request.target) }),
    () => ({ protocol: protocol === 'HTTP/1.1' ? 'HTTP/1.0' : 'HTTP/1.1' }),
  ])();
  // The server may now expect more of the request.
  return { ...request, ...change, mayWait: true };
}

/** Replaces, repeats or adds a header. */
export function withOddHeader(draw: Draw, request: Request, name: string): Request {
  const kept = draw.random.chance(200) ? () => true : ([other]: Header) => other !== name;
  const added: Header = [name, oddHeaderValue(draw, name)];
  return { ...request, headers: [...request.headers.filter(kept), added], mayWait: true };
}

export function oddHeaderValue({ random, turn, scene: { urls } }: Draw, name: string): string {
  const accepted = HEADERS[name];
  if (accepted !== undefined && turn % 3 === 1) return random.pick(accepted);
  if (name === 'host') return urls.authority(random);
  if (/^(origin|referer|location|x-peerurls)$/.test(name)) return urls.list(random).join();
  if (name.endsWith('-version') && random.chance(700)) return oddVersion(random);
  if (name === 'authorization' && random.chance(500)) return `Basic ${btoa(oddText(random))}`;
  return turn % 3 === 0 ? random.pick(NOT_LATIN_1) : oddText(random);
}

function oddTarget({ random, scene }: Draw, target: string): string {
  const text = oddText(random);
  const segment = random.chance(500) ? text : percentEncoded(text);
  return random.pick([
    `${target}/`,
    `${target}/${segment}`,
    `${target}?${segment}`,
    `${target}#${segment}`,
    `/.${target}`,
    `/a/${segment}/../..${target}`,
    target.replaceAll(/(?<=\w)\//g, '//'),
    target.toUpperCase(),
    target.replace('/v3/', '/v3beta/'),
    `http://${scene.urls.authority(random)}${target}`,
    `//${scene.urls.authority(random)}${target}`,
    '*',
  ]);
}
