/** The header fields that a proxy passes on, as lists of names and values in turn. */
import type { IncomingMessage } from 'node:http';
import { originOf } from '../../net/connection-origin.ts';

/** Fields that speak of one connection only: they end at the proxy, in both directions. */
const CONNECTION_FIELDS: ReadonlySet<string> = new Set([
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

/** Fields of a request that are rewritten; clients have had the answer to `expect` already. */
const REPLACED_FIELDS: ReadonlySet<string> = new Set([FORWARDED_FOR, 'expect']);

/** Methods whose requests need no `content-length: 0` to say that they have no body. */
const METHODS_WITHOUT_BODY: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'DELETE']);

/** Whether a request comes with a body. */
export function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
}

/** The fields of a client's request for a member, which is at `host` if the client names none. */
export function requestFields(request: IncomingMessage, host: string): string[] {
  const { headers, method = '' } = request;
  const fields = passed(request.rawHeaders, REPLACED_FIELDS);
  if (headers.host === undefined) fields.push('Host', host);
  const callers = [headers[FORWARDED_FOR] ?? [], clientHost(request) ?? []].flat();
  if (callers.length > 0) fields.push('X-Forwarded-For', callers.join(', '));
  // How the body ends is said here: Node writes that of a GET without any framing.
  if (headers['transfer-encoding'] !== undefined) fields.push('Transfer-Encoding', 'chunked');
  else if (headers['content-length'] === undefined && !METHODS_WITHOUT_BODY.has(method)) {
    fields.push('Content-Length', '0');
  }
  return fields;
}

/** The fields of a member's answer for the client. */
export function answerFields({ rawHeaders }: IncomingMessage): string[] {
  return passed(rawHeaders, new Set());
}

function passed(raw: readonly string[], replaced: ReadonlySet<string>): string[] {
  const fields: string[] = [];
  for (let at = 0; at + 1 < raw.length; at += 2) {
    const [name = '', value = ''] = raw.slice(at, at + 2);
    const known = name.toLowerCase();
    if (!CONNECTION_FIELDS.has(known) && !replaced.has(known)) fields.push(name, value);
  }
  return fields;
}

/** The client's address without its port; undefined on a unix socket, where there is none. */
function clientHost({ socket }: IncomingMessage): string | undefined {
  return /^\[?(.+?)\]?:\d+$/.exec(originOf(socket).peer)?.[1];
}
