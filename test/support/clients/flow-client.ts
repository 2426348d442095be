/** A gRPC client on one HTTP/2 connection, whose streams a test can pause and cancel. */
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2';
import { decodeResponse, encodeRequest, type Fields } from './grpc-client.ts';
import { grpcFrame } from './http2-client.ts';

const PREFIX_BYTES = 5;

export interface FlowCall {
  readonly stream: ClientHttp2Stream;
  /** Resolves to `ok`, `status <gRPC code>: <message>` or `reset <HTTP/2 code>`. */
  readonly outcome: Promise<string>;
}

/** The keys that start with `text`, which must end with a slash. */
export const prefix = (text: string): Fields => ({ key: text, rangeEnd: `${text.slice(0, -1)}0` });

export class FlowClient {
  readonly #session: ClientHttp2Session;

  /** With the certificate of a CA, the client uses TLS. */
  constructor(endpoint: string, ca?: string) {
    const settings = { initialWindowSize: 1 << 20 };
    const session = connect(`${ca === undefined ? 'http' : 'https'}://${endpoint}`, {
      maxSessionMemory: 2000,
      settings,
      ca,
    });
    // Each stream reports its own end.
    session.on('error', () => undefined).on('connect', () => session.setLocalWindowSize(16 << 20));
    this.#session = session;
  }

  /** Sends one request, and leaves the stream open. Responses are decoded only for `onMessage`. */
  open(method: string, request: Fields, onMessage?: (response: Fields) => void): FlowCall {
    const path = `/etcdserverpb.${method}`;
    const head = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
    const stream = this.#session.request({ ...head, te: 'trailers' });
    stream.write(grpcFrame(encodeRequest(path, request)));
    if (onMessage === undefined) stream.resume();
    else readMessages(stream, (bytes) => onMessage(decodeResponse(path, bytes)));
    let status: unknown;
    let message: unknown;
    const note = (fields: Fields): void => {
      status ??= fields['grpc-status'];
      message ??= fields['grpc-message'];
    };
    stream.on('response', note).on('trailers', note);
    stream.on('error', () => undefined);
    const outcome = new Promise<string>((resolve) =>
      stream.on('close', () => {
        if (typeof status !== 'string') resolve(`reset ${stream.rstCode}`);
        else resolve(status === '0' ? 'ok' : `status ${status}: ${String(message)}`);
      }),
    );
    return { stream, outcome };
  }

  call(method: string, request: Fields, onMessage?: (response: Fields) => void): Promise<string> {
    const { stream, outcome } = this.open(method, request, onMessage);
    stream.end();
    return outcome;
  }

  close(): void {
    this.#session.destroy();
  }
}

function readMessages(stream: ClientHttp2Stream, take: (message: Buffer) => void): void {
  let chunks: Buffer[] = [];
  let [bytes, wanted] = [0, PREFIX_BYTES];
  stream.on('data', (chunk: Buffer) => {
    chunks.push(chunk);
    for (bytes += chunk.length; bytes >= wanted;) {
      const all = chunks.length > 1 ? Buffer.concat(chunks) : (chunks[0] as Buffer);
      wanted = PREFIX_BYTES + all.readUInt32BE(1);
      chunks = [all];
      if (bytes < wanted) return;
      take(all.subarray(PREFIX_BYTES, wanted));
      [chunks, bytes, wanted] = [[all.subarray(wanted)], bytes - wanted, PREFIX_BYTES];
    }
  });
}
