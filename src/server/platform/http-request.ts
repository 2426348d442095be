/** Starts every outgoing HTTP/1.1 request. The linter allows `request` of `node:http` only here. */
import { type ClientRequest, type RequestOptions, request } from 'node:http';
import { failingSocket } from './dialling.ts';

/**
 * Never throws. Node.js rejects some hosts, ports, paths and headers synchronously, and those come
 * from clients and from the stored membership. Such a request fails through its `error` event.
 */
export function startRequest(options: RequestOptions): ClientRequest {
  const { headers } = options;
  try {
    return request(
      Array.isArray(headers) ? { ...options, headers: withDispositionFirst(headers) } : options,
    );
  } catch (error) {
    return request({ method: 'POST', createConnection: () => failingSocket(error) });
  }
}

/**
 * Reorders raw headers, in which names and values alternate. Once Node.js has seen Content-Length, it
 * decodes Content-Disposition as UTF-8, and then rejects a file name that is not Latin-1.
 */
function withDispositionFirst(fields: readonly string[]): string[] {
  const isDisposition = (_: string, at: number): boolean =>
    fields[at - (at % 2)]?.toLowerCase() === 'content-disposition';
  return [
    ...fields.filter(isDisposition),
    ...fields.filter((field, at) => !isDisposition(field, at)),
  ];
}
