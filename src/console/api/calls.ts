/** Calls to the member that served this page. All addresses are relative, so any proxy path will do. */
import { signal } from '@preact/signals';
import {
  type Answered,
  type Asked,
  fromWire,
  type MethodName,
  toWire,
  type WireSchema,
} from './wire.ts';

/** Put in by the build. */
declare const WIRE_SCHEMA: WireSchema;
const schema = WIRE_SCHEMA;

/** A call that has failed; the message is the server's own. */
export class CallError extends Error {
  override readonly name = 'CallError';
}

/** Something that the page itself refuses; the message is for the reader. */
export class Objection extends Error {
  override readonly name = 'Objection';
}

export const isLoginNeeded = signal(false);
const LOGGED_OUT = /invalid auth token|user name is empty|revision of auth store is old/;
/** Consoles of several clusters may lie below one proxy. */
const TOKEN = `token ${location.pathname}`;

export function keepToken(token: string): void {
  sessionStorage.setItem(TOKEN, token);
}

function methodOf(name: MethodName) {
  const [path = '', request = 0, response = 0] = schema.methods[name] ?? [];
  return { path, request, response, token: sessionStorage.getItem(TOKEN) ?? '' };
}

interface Reply {
  readonly result?: unknown;
  readonly error?: { readonly message: string };
  readonly message?: string;
}

function refusal(message: string): CallError {
  if (LOGGED_OUT.test(message)) isLoginNeeded.value = true;
  return new CallError(message);
}

export async function call<Name extends MethodName>(
  name: Name,
  asked: Asked<Name>,
  stop?: AbortSignal,
): Promise<Answered<Name>> {
  const { path, request, response, token } = methodOf(name);
  const answer = await fetch(path, {
    method: 'POST',
    headers: {
      'Content-Type': 'application/json',
      ...(token !== '' && name !== 'Authenticate' && { Authorization: token }),
    },
    body: JSON.stringify(toWire(schema, request, asked)),
    signal: stop ?? null,
  });
  if (answer.headers.get('Content-Type') !== 'application/json')
    throw refusal(`${answer.status} ${(await answer.text()).slice(0, 300)}`);
  const reply = (await answer.json()) as Reply;
  if (!answer.ok) throw refusal(reply.error?.message ?? reply.message ?? answer.statusText);
  return fromWire(schema, response, reply.result ?? reply) as Answered<Name>;
}

/** Opens watchers on one WebSocket; returns what closes it. `onEnd` hears why it has ended by itself. */
export function watch(
  requests: readonly Asked<'Watch'>[],
  onAnswer: (answer: Answered<'Watch'>) => void,
  onEnd: (error: Error) => void,
): () => void {
  const { path, request, response, token } = methodOf('Watch');
  const socket = new WebSocket(
    new URL(path, location.href).href.replace('http', 'ws'),
    token === '' ? [] : ['Bearer', token],
  );
  const close = (): void => {
    socket.onclose = socket.onmessage = null;
    socket.close();
  };
  socket.onopen = () => {
    for (const asked of requests) socket.send(JSON.stringify(toWire(schema, request, asked)));
  };
  socket.onclose = ({ code }) => onEnd(new TypeError(`WebSocket ${code}`));
  socket.onmessage = ({ data }) => {
    const { result, error } = JSON.parse(data as string) as Reply;
    const answer = fromWire(schema, response, result ?? {}) as Answered<'Watch'>;
    if (error === undefined && !answer.canceled) return onAnswer(answer);
    close();
    onEnd(
      refusal(error?.message ?? (answer.cancelReason || `compacted: ${answer.compactRevision}`)),
    );
  };
  return close;
}
