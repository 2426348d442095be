/** One request to the member that served this page. URLs are relative, so any proxy path works. */
import {
  type Answered,
  type Asked,
  fromWire,
  type MethodName,
  toWire,
  type WireSchema,
} from './wire.ts';

/** Defined by the build. */
declare const WIRE_SCHEMA: WireSchema;
const schema = WIRE_SCHEMA;

/** Longer than the server's own request timeout, so that its more specific error arrives first. */
const TIMEOUT_MS = 15_000;
const LONG_MS = 3_600_000;
const TIMEOUTS_MS: Partial<Record<MethodName, number>> = {
  Session: 4000,
  Txn: 120_000,
  LeaseRevoke: 120_000,
  Backup: 120_000,
  Search: 120_000,
  Summary: LONG_MS,
  Sizes: LONG_MS,
  Usage: LONG_MS,
  Compact: LONG_MS,
  DefragmentMember: LONG_MS,
};

/** A failed call. The message is the server's, or the browser's if there was no response. */
export class CallError extends Error {
  override readonly name = 'CallError';
  readonly isWrite: boolean;
  readonly isUnreachable: boolean;
  /** The keys that the call was about. */
  subject = '';

  constructor(message: string, { isWrite = false, isUnreachable = false } = {}) {
    super(message);
    this.isWrite = isWrite;
    this.isUnreachable = isUnreachable;
  }
}

export function isDenial(error: unknown): boolean {
  return error instanceof CallError && error.message.includes('permission denied');
}

/** Whether a write has failed in such a way that the cluster may still have applied it. */
export function isInDoubt(error: unknown): boolean {
  if (!(error instanceof CallError) || !error.isWrite) return false;
  return error.isUnreachable || /timed out|leader changed|server stopped/.test(error.message);
}

/** Consoles of several clusters may be served under one origin. */
const TOKEN = `token ${location.pathname}`;

export const storedToken = (): string => sessionStorage.getItem(TOKEN) ?? '';
export const storeToken = (token: string): void => sessionStorage.setItem(TOKEN, token);

export function codecOf<Name extends MethodName>(name: Name) {
  const [path = '', request = 0, response = 0, isWrite = false] = schema.methods[name] ?? [];
  return {
    path,
    isWrite,
    encode: (message: Asked<Name>): string => JSON.stringify(toWire(schema, request, message)),
    decode: (json: unknown) => fromWire(schema, response, json) as Answered<Name>,
  };
}

export interface Reply {
  readonly result?: unknown;
  readonly error?: { readonly message: string };
  readonly message?: string;
}

const inFlight = new Set<AbortController>();

/** Fails the requests in flight, so that a long operation does not wait for a dead member. */
export function abandonRequests(): void {
  for (const request of inFlight) request.abort();
}

/** Rejects with a {@link CallError}, or with the reason of `stop`. */
export async function send<Name extends MethodName>(
  name: Name,
  message: Asked<Name>,
  stop?: AbortSignal,
): Promise<Answered<Name>> {
  const { path, isWrite, encode, decode } = codecOf(name);
  const token = name === 'Authenticate' ? '' : storedToken();
  const deadline = new AbortController();
  const timer = setTimeout(() => deadline.abort(), TIMEOUTS_MS[name] ?? TIMEOUT_MS);
  inFlight.add(deadline);
  try {
    const response = await fetch(path, {
      method: 'POST',
      headers: {
        'Content-Type': 'application/json',
        ...(token !== '' && { Authorization: token }),
      },
      body: encode(message),
      signal: AbortSignal.any([deadline.signal, ...(stop === undefined ? [] : [stop])]),
    });
    return decode(await resultOf(response, isWrite));
  } catch (error) {
    stop?.throwIfAborted();
    if (error instanceof CallError) throw error;
    const reason = deadline.signal.aborted ? 'no response' : (error as Error).message;
    throw new CallError(`${name}: ${reason}`, { isWrite, isUnreachable: true });
  } finally {
    clearTimeout(timer);
    inFlight.delete(deadline);
  }
}

async function resultOf(response: Response, isWrite: boolean): Promise<unknown> {
  const { status, statusText, headers, ok } = response;
  // A reverse proxy responds with its own page if it cannot reach the member.
  if (headers.get('Content-Type') !== 'application/json') {
    const text = status >= 502 ? statusText : (await response.text()).slice(0, 300);
    throw new CallError(`${status} ${text}`, { isWrite, isUnreachable: status >= 502 });
  }
  const reply = (await response.json()) as Reply;
  if (!ok) throw new CallError(reply.error?.message ?? reply.message ?? statusText, { isWrite });
  return reply.result ?? reply;
}
