/** Serves the files of the page, which the build has written, compressed, beside the program. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { sendText } from '../http/answers.ts';
import { readConsoleFiles } from '../platform/installed-files.ts';

const TYPES: ReadonlyMap<string, string> = new Map([
  ['html', 'text/html'],
  ['js', 'text/javascript'],
  ['css', 'text/css'],
  ['txt', 'text/plain'],
]);

/** The files by name, read at the start: an upgrade may replace them while this version runs. */
const FILES: ReadonlyMap<string, Uint8Array> = readConsoleFiles();

export function sendPageFile(
  path: string,
  request: IncomingMessage,
  response: ServerResponse,
): void {
  const [, name = '', ending = ''] =
    /^\/([\w-]+\.(\w+))$/.exec(path === '/' ? '/index.html' : path) ?? [];
  const type = TYPES.get(ending);
  const accepted = String(request.headers['accept-encoding']).split(/\s*,\s*/);
  const encoding = ['br', 'gzip'].find((one) => accepted.includes(one));
  const file = encoding === undefined ? name : `${name}.${encoding.slice(0, 2)}`;
  const bytes = type === undefined ? undefined : FILES.get(file);
  if (bytes === undefined) return sendText(response, 404, '404 page not found\n');
  if (encoding !== undefined) response.setHeader('Content-Encoding', encoding);
  // These have the hash of their content in their name.
  if (ending === 'js' || ending === 'css')
    response.setHeader('Cache-Control', 'max-age=31536000, immutable');
  response
    .setHeader('Content-Type', `${type}; charset=utf-8`)
    .setHeader('Vary', 'Accept-Encoding')
    .end(bytes);
}
