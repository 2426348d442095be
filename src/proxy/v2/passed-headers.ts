/** Builds the headers that the proxy forwards, as lists of alternating names and values. */
import type { IncomingMessage } from 'node:http';
import { originOf } from '../../server/net/connection-origin.ts';

/** Hop-by-hop headers, which are not forwarded in either direction. */
const HOP_BY_HOP_FIELDS: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'te',
  'trailer',
  'trailers',
  'transfer-encoding',
  'upgrade',
]);

const FORWARDED_FOR = 'x-forwarded-for';

/** Request headers that are not copied. Node has already responded to `expect`. */
const REPLACED_FIELDS: ReadonlySet<string> = new Set([FORWARDED_FOR, 'expect']);

/** Methods whose requests need no `content-length: 0` to say that they have no body. */
const METHODS_WITHOUT_BODY: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'DELETE']);

/** Whether a request comes with a body. */
export function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
}

/** The request headers to send to a member. `host` is used if the client sent no `Host`. */
export function requestFields(request: IncomingMessage, host: string): string[] {
  const { headers, method = '' } = request;
  const fields = filterHeaders(request.rawHeaders, REPLACED_FIELDS);
  if (headers.host === undefined) fields.push('Host', host);
  const callers = [headers[FORWARDED_FOR] ?? [], clientHost(request) ?? []].flat();
  if (callers.length > 0) fields.push('X-Forwarded-For', callers.join(', '));
  // Set the body framing explicitly: Node would send the body of a GET unframed.
  if (headers['transfer-encoding'] !== undefined) fields.push('Transfer-Encoding', 'chunked');
  else if (headers['content-length'] === undefined && !METHODS_WITHOUT_BODY.has(method)) {
    fields.push('Content-Length', '0');
  }
  return fields;
}

/** The response headers to send to the client. */
export function responseFields({ rawHeaders }: IncomingMessage): string[] {
  return filterHeaders(rawHeaders, new Set());
}

function filterHeaders(raw: readonly string[], replaced: ReadonlySet<string>): string[] {
  const fields: string[] = [];
  for (let at = 0; at + 1 < raw.length; at += 2) {
    const [name = '', value = ''] = raw.slice(at, at + 2);
    const lowerName = name.toLowerCase();
    if (!HOP_BY_HOP_FIELDS.has(lowerName) && !replaced.has(lowerName)) fields.push(name, value);
  }
  return fields;
}

/** The client's address without its port; undefined on a unix socket, where there is none. */
function clientHost({ socket }: IncomingMessage): string | undefined {
  return /^\[?(.+?)\]?:\d+$/.exec(originOf(socket).peer)?.[1];
}
