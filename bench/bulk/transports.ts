/** Makes a call over gRPC or the JSON gateway, and discards the response: decoding it would compete with the server. */
import { once } from 'node:events';
import { request as requestHttp } from 'node:http';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { request as requestHttps } from 'node:https';
import type { Readable } from 'node:stream';
import { methodAt } from '../../src/member/api/methods.ts';
import type { MethodDescriptor } from '../../src/pb/index.ts';
import { BenchError } from '../bench-error.ts';
import { framedMessage } from '../http2/message-reader.ts';

export interface Target {
  readonly url: string;
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string } | undefined;
}

/** Resolves to the length of the response. A stream is ended once it has sent `bytesMax`. */
export type Transport = <Request>(
  method: MethodDescriptor<Request, unknown>,
  fields: NoInfer<Partial<Request>>,
  bytesMax?: number,
) => Promise<number>;

/** Each call has a new connection. */
export const TRANSPORTS = { gRPC: overGrpc, JSON: overGateway };

function overGrpc({ url, tls }: Target): Transport {
  return async ({ path, request }, fields, bytesMax = Infinity) => {
    const windowBytes = 2 ** 24;
    const session = connect(url, { ...tls, settings: { initialWindowSize: windowBytes } });
    try {
      await once(session, 'connect');
      session.setLocalWindowSize(windowBytes);
      const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
      const stream = session.request({ ...headers, te: 'trailers' });
      let status: IncomingHttpHeaders = {};
      for (const event of ['response', 'trailers']) stream.on(event, (last) => (status = last));
      const message = framedMessage(request.encode(request.create(fields)));
      if (bytesMax === Infinity) stream.end(message);
      else stream.write(message);
      const bytes = await discard(stream, bytesMax);
      if (bytes >= bytesMax || status['grpc-status'] === '0') return bytes;
      throw new BenchError('BENCH_STATUS', `${path}: ${String(status['grpc-message'])}`);
    } finally {
      session.destroy();
    }
  };
}

function overGateway({ url, tls }: Target): Transport {
  return async ({ path }, fields, bytesMax = Infinity) => {
    const address = `${url}/v3/${methodAt(path).http[0]}`;
    const call = (tls ? requestHttps : requestHttp)(address, {
      ...tls,
      method: 'POST',
      agent: false,
    });
    call.end(JSON.stringify(fields, jsonField));
    const [response] = await once(call, 'response');
    // Base64 makes the values a third longer.
    const bytes = await discard(response, (4 * bytesMax) / 3);
    if (response.statusCode === 200) return bytes;
    throw new BenchError('BENCH_STATUS', `${address}: HTTP status ${response.statusCode}`);
  };
}

function jsonField(_name: string, value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  return typeof value === 'bigint' ? String(value) : value;
}

async function discard(body: Readable, bytesMax: number): Promise<number> {
  let bytes = 0;
  for await (const chunk of body) if ((bytes += (chunk as Buffer).length) >= bytesMax) break;
  return bytes;
}
