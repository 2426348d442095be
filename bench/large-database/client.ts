/** Typed calls on the load generator's HTTP/2 client, for loads that count failed calls. */
import type { MethodDescriptor } from '../../src/pb/index.ts';
import { BenchError } from '../bench-error.ts';
import type { ClientConnection } from '../http2/client-connection.ts';
import { ClientStream } from '../http2/client-stream.ts';
import { framedMessage, type OnMessage } from '../http2/message-reader.ts';

/** Rejects with BENCH_STATUS. Byte fields of the response are views of reused buffers: only their lengths stay valid. */
export type Call = <Request, Response>(
  method: MethodDescriptor<Request, Response>,
  fields: NoInfer<Partial<Request>>,
) => Promise<Response>;

export interface Tally {
  readonly succeeded: number;
  readonly failed: number;
  readonly slowestMs: number;
  readonly elapsedMs: number;
}

/** A caller with one call in flight at most. It reuses its stream, and thus its receive buffer. */
export function createCaller(connection: ClientConnection): Call {
  let onMessage: OnMessage;
  let onEnd: () => void;
  let onRefusal: (error: BenchError) => void;
  const stream = new ClientStream({
    onMessage: (bytes, start, end) => onMessage(bytes, start, end),
    onEnd: () => onEnd(),
    onRefusal: (error) => onRefusal(error),
  });
  return ({ path, request, response }, fields) =>
    new Promise((resolve, reject) => {
      onRefusal = reject;
      onEnd = () => reject(new BenchError('BENCH_ANSWER', `${path} returned no message`));
      onMessage = (bytes, start, end) => {
        const decoded = response.decode(bytes.subarray(start, end));
        onEnd = () => resolve(decoded);
      };
      const bytes = framedMessage(request.encode(request.create(fields)));
      connection.begin(stream, path);
      connection.send(stream, { bytes, start: 0, end: bytes.length }, true);
      // Callers that resume in the same turn share one write.
      process.nextTick(() => connection.flush());
    });
}

/** Repeats `action` for each caller, at least once, until `until` settles. Counts gRPC errors, and throws others. */
export async function repeat<Caller>(
  callers: readonly Caller[],
  action: (caller: Caller) => Promise<unknown>,
  until: Promise<unknown>,
): Promise<Tally> {
  const tally = { succeeded: 0, failed: 0, slowestMs: 0 };
  const stop = new AbortController();
  const startMs = performance.now();
  const loop = async (caller: Caller): Promise<void> => {
    while (!stop.signal.aborted) {
      const callMs = performance.now();
      try {
        await action(caller);
        tally.succeeded++;
      } catch (error) {
        if (!(error instanceof BenchError && error.code === 'BENCH_STATUS')) throw error;
        tally.failed++;
      }
      tally.slowestMs = Math.max(tally.slowestMs, performance.now() - callMs);
    }
  };
  await Promise.all([...callers.map(loop), until.finally(() => stop.abort())]);
  return { ...tally, elapsedMs: performance.now() - startMs };
}
