/** Calls and watches with the user's token, which is renewed if the server rejects it. */
import { isLoginNeeded, isTokenError, renewToken } from './login.ts';
import { CallError, codecOf, type Reply, send, storedToken } from './transport.ts';
import type { Answered, Asked, MethodName } from './wire.ts';

/** An action that the page itself rejects. The message is for the user. */
export class UserError extends Error {
  override readonly name = 'UserError';
}

/** Controls an action that takes many requests. */
export interface Job {
  readonly stop?: AbortSignal;
  readonly onProgress?: (done: number, total: number) => void;
}

export async function call<Name extends MethodName>(
  name: Name,
  request: Asked<Name>,
  stop?: AbortSignal,
): Promise<Answered<Name>> {
  const token = storedToken();
  try {
    return await send(name, request, stop);
  } catch (error) {
    if (!isTokenError(error)) throw error;
    if (token !== storedToken() || (await renewToken())) return send(name, request, stop);
    isLoginNeeded.value = true;
    throw error;
  }
}

/** A progress request is sent this often. It also keeps proxies from closing an idle socket. */
const PING_MS = 5000;
const SILENT_PINGS = 3;

/**
 * Opens watchers on one WebSocket, and returns a function that closes it. `onEnd` is called if the
 * watch fails or falls silent. A watcher whose start was compacted is reported through `onResponse`.
 */
export function watch(
  requests: readonly Asked<'Watch'>[],
  onResponse: (response: Answered<'Watch'>) => void,
  onEnd: (error: CallError) => void,
): () => void {
  const { path, encode, decode } = codecOf('Watch');
  const token = storedToken();
  const socket = new WebSocket(
    new URL(path, location.href).href.replace('http', 'ws'),
    token === '' ? [] : ['Bearer', token],
  );
  let silentPings = 0;
  const close = (): void => {
    clearInterval(pings);
    socket.onclose = socket.onmessage = null;
    socket.close();
  };
  const end = (message: string, isUnreachable: boolean): void => {
    close();
    onEnd(new CallError(message, { isUnreachable }));
  };
  const pings = setInterval(() => {
    if (++silentPings > SILENT_PINGS) end('Watch: no response', true);
    else if (socket.readyState === WebSocket.OPEN) socket.send(encode({ progressRequest: {} }));
  }, PING_MS);
  socket.onopen = () => {
    for (const request of requests) socket.send(encode(request));
  };
  socket.onclose = ({ code }) => end(`Watch: WebSocket closed with code ${code}`, true);
  socket.onmessage = ({ data }) => {
    const { result = {}, error } = JSON.parse(data as string) as Reply;
    const response = decode(result);
    silentPings = 0;
    if (error !== undefined) return end(error.message, false);
    if (!response.canceled || response.compactRevision > 0) onResponse(response);
    if (response.canceled) end(response.cancelReason || 'compacted', false);
  };
  return close;
}
