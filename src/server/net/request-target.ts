/** Decodes request paths and redirects them to their canonical form, like Go's `ServeMux`. */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { posix } from 'node:path';

export interface RequestTarget {
  /** Decoded; begins with `/`. Each character is one byte. */
  readonly path: string;
  /** The raw query string including its `?`, or empty. */
  readonly search: string;
}

/** The scheme and host of an absolute-form request target, as sent to proxies. */
const ORIGIN = /^https?:\/\/[^/?]*/i;
const BAD_ESCAPE = /%(?![\da-f]{2})/i;

/** Parses the request target. Returns undefined if it is malformed. */
export function requestTarget({ url = '/' }: IncomingMessage): RequestTarget | undefined {
  const target = url.replace(ORIGIN, '');
  const pathLength = target.includes('?') ? target.indexOf('?') : target.length;
  const rawPath = target.slice(0, pathLength) || '/';
  if (!rawPath.startsWith('/') || BAD_ESCAPE.test(rawPath)) return undefined;
  const path = rawPath.replace(/%(..)/g, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return { path, search: target.slice(pathLength) };
}

/**
 * Redirects a path that contains `//`, `.` or `..`, as happens when a client's endpoint has a
 * trailing slash. Returns whether it redirected.
 */
export function redirectToCleanPath(request: IncomingMessage, response: ServerResponse): boolean {
  const target = requestTarget(request);
  if (target === undefined || request.method === 'CONNECT') return false;
  const path = posix.normalize(target.path);
  if (path === target.path) return false;
  redirect(request, response, { ...target, path });
  return true;
}

/** Wraps `onRequest` so that non-canonical paths are redirected instead of handled. */
export function onCleanPaths(onRequest: RequestListener): RequestListener {
  return (request, response) => {
    if (!redirectToCleanPath(request, response)) onRequest(request, response);
  };
}

/**
 * Redirects like Go. Unless `status` is given, methods other than GET and HEAD get 308 instead of
 * Go's 301, which would make clients retry with GET and drop the body.
 */
export function redirect(
  { method }: IncomingMessage,
  response: ServerResponse,
  { path, search, status }: RequestTarget & { readonly status?: number },
): void {
  const isGetOrHead = method === 'GET' || method === 'HEAD';
  response.statusCode = status ?? (isGetOrHead ? 301 : 308);
  const to = encodePath(path);
  response.setHeader('Location', to + search);
  const page = isGetOrHead ? `<a href="${escapeHtml(to + search)}">Moved Permanently</a>.\n\n` : '';
  if (isGetOrHead) response.setHeader('Content-Type', 'text/html; charset=utf-8');
  if (method !== 'HEAD') response.setHeader('Content-Length', page.length);
  response.end(page, 'latin1');
}

/** Percent-encodes the bytes that Node's parser rejects in a target, as Go does in a redirect. */
export function encodeNonAscii(target: string): string {
  return target.replace(/[\x80-\xff]/g, (byte) => percentEncode(byte).toLowerCase());
}

/** Percent-encodes a path as Go does. */
function encodePath(path: string): string {
  return path.replace(/[^\w.~$&+,/:;=@-]/g, percentEncode);
}

function percentEncode(byte: string): string {
  return `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`;
}

const HTML_ESCAPES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&#34;',
  "'": '&#39;',
};

function escapeHtml(text: string): string {
  return text.replace(/[&<>"']/g, (character) => HTML_ESCAPES[character] ?? character);
}
