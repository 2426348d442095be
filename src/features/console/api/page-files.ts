/**
 * Serves the console's static files, which the build precompresses and puts next to the program.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { sendText } from '../../../server/http/responses.ts';
import { readConsoleFiles } from '../../../server/platform/installed-files.ts';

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
  const [, name = '', extension = ''] =
    /^\/([\w-]+\.(\w+))$/.exec(path === '/' ? '/index.html' : path) ?? [];
  const type = TYPES.get(extension);
  const accepted = String(request.headers['accept-encoding']).split(/\s*,\s*/);
  const encoding = ['br', 'gzip'].find((one) => accepted.includes(one));
  const file = encoding === undefined ? name : `${name}.${encoding.slice(0, 2)}`;
  const bytes = type === undefined ? undefined : FILES.get(file);
  if (bytes === undefined) return sendText(response, 404, '404 page not found\n');
  if (encoding !== undefined) response.setHeader('Content-Encoding', encoding);
  // These file names contain a content hash, so the files can be cached forever.
  if (extension === 'js' || extension === 'css')
    response.setHeader('Cache-Control', 'max-age=31536000, immutable');
  response
    .setHeader('Content-Type', `${type}; charset=utf-8`)
    .setHeader('Vary', 'Accept-Encoding')
    .end(bytes);
}
