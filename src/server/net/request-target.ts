/** Paths of HTTP requests as Go's `ServeMux` takes them: decoded, and redirected to a clean form. */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { posix } from 'node:path';

export interface RequestTarget {
  /** Decoded; begins with `/`. Each character is one byte. */
  readonly path: string;
  /** From the question mark on, as it was sent; empty when there is none. */
  readonly search: string;
}

/** Scheme and host, which a client of a proxy writes before the path. */
const ORIGIN = /^https?:\/\/[^/?]*/i;
const BAD_ESCAPE = /%(?![\da-f]{2})/i;

/** Undefined when the target of a request is none. */
export function requestTarget({ url = '/' }: IncomingMessage): RequestTarget | undefined {
  const target = url.replace(ORIGIN, '');
  const pathLength = target.includes('?') ? target.indexOf('?') : target.length;
  const written = target.slice(0, pathLength) || '/';
  if (!written.startsWith('/') || BAD_ESCAPE.test(written)) return undefined;
  const path = written.replace(/%(..)/g, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return { path, search: target.slice(pathLength) };
}

/**
 * Sends the client on when its path has two slashes in a row, `.` or `..`, as it has when an
 * endpoint was configured with a slash at its end. Returns whether it was.
 */
export function redirectsToClean(request: IncomingMessage, response: ServerResponse): boolean {
  const target = requestTarget(request);
  if (target === undefined || request.method === 'CONNECT') return false;
  const path = posix.normalize(target.path);
  if (path === target.path) return false;
  redirect(request, response, { ...target, path });
  return true;
}

/** Answers requests to clean paths by `onRequest`, and redirects others. */
export function onCleanPaths(onRequest: RequestListener): RequestListener {
  return (request, response) => {
    if (!redirectsToClean(request, response)) onRequest(request, response);
  };
}

/**
 * Sends the client to another path, as Go does. Requests with a body get 308 in place of its 301,
 * which makes clients ask with GET and without the body, unless `status` is given.
 */
export function redirect(
  { method }: IncomingMessage,
  response: ServerResponse,
  { path, search, status }: RequestTarget & { readonly status?: number },
): void {
  const isPlain = method === 'GET' || method === 'HEAD';
  response.statusCode = status ?? (isPlain ? 301 : 308);
  const to = encoded(path);
  response.setHeader(
    'Location',
    to + search.replace(/[^ -~]/g, (byte) => escaped(byte).toLowerCase()),
  );
  const page = isPlain ? `<a href="${htmlText(to + search)}">Moved Permanently</a>.\n\n` : '';
  if (isPlain) response.setHeader('Content-Type', 'text/html; charset=utf-8');
  if (method !== 'HEAD') response.setHeader('Content-Length', page.length);
  response.end(page, 'latin1');
}

/** Writes a path with the escapes that Go writes. */
function encoded(path: string): string {
  return path.replace(/[^\w.~$&+,/:;=@-]/g, escaped);
}

function escaped(byte: string): string {
  return `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`;
}

const HTML_ESCAPES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&#34;',
  "'": '&#39;',
};

function htmlText(text: string): string {
  return text.replace(/[&<>"']/g, (character) => HTML_ESCAPES[character] ?? character);
}
