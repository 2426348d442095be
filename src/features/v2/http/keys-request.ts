/** Reads the parameters of a request to `/v2/keys`. */
import { type ExpiryNs, NO_EXPIRY, type WriteRequest } from '../../../v2/index.ts';
import type { Form } from './form.ts';
import { type KeysError, type KeysErrorNumber, keysError } from './keys-error.ts';

export interface KeysRequest {
  readonly isRecursive: boolean;
  readonly isSorted: boolean;
  /** Waits for an event. */
  readonly isWait: boolean;
  /** Keeps the watch open after the first event. */
  readonly isStream: boolean;
  /** The index at which the watch starts; 0 for the next event. */
  readonly waitIndex: number;
  /** Requests a linearizable read. */
  readonly isQuorum: boolean;
  /** `noValueOnSuccess`: omits the node from a write's response. */
  readonly hidesNode: boolean;
  /** Undefined for a read. */
  readonly write: WriteRequest | undefined;
}

const TRUE = /^(?:1|t|T|TRUE|true|True)$/;
const FALSE = /^(?:0|f|F|FALSE|false|False)$/;
const NUMBER = /^\d+$/;
const NUMBER_MAX = 2n ** 64n - 1n;
/** The latest time that etcd can represent, in the year 2262. */
const TIME_NS_MAX = 2n ** 63n - 1n;
const NS_PER_S = 1_000_000_000n;

/** Internal to the parser: `parseKeysRequest` catches it. */
class ParameterError extends Error {
  readonly error: KeysError;

  constructor(number: KeysErrorNumber, cause: string) {
    super(cause);
    this.error = keysError(number, cause);
  }
}

/** An unvalidated request. Parameters in the body take precedence over those in the query. */
export interface RawKeysRequest {
  readonly method: string;
  readonly path: string;
  readonly query: Form;
  readonly body: Form | undefined;
  readonly nowNs: bigint;
}

/** Validates in the same order as etcd, because clients see only the first error. */
export function parseKeysRequest(raw: RawKeysRequest): KeysRequest | KeysError {
  const parseError = raw.body?.parseError ?? raw.query.parseError;
  if (parseError !== undefined) return keysError(210, parseError);
  try {
    return parseOrThrow(raw, new Parameters(raw));
  } catch (error) {
    if (error instanceof ParameterError) return error.error;
    throw error;
  }
}

function parseOrThrow(
  { method, path, nowNs }: RawKeysRequest,
  parameters: Parameters,
): KeysRequest {
  const prevIndex = parameters.number('prevIndex', 203);
  const waitIndex = parameters.number('waitIndex', 203);
  const isRecursive = parameters.flag('recursive');
  const isSorted = parameters.flag('sorted');
  const isWait = parameters.flag('wait');
  const isDirectory = parameters.flag('dir');
  const isQuorum = parameters.flag('quorum');
  const isStream = parameters.flag('stream');
  if (isWait && method !== 'GET') {
    throw new ParameterError(209, '"wait" can only be used with GET requests');
  }
  const prevValue = parameters.get('prevValue');
  if (prevValue === '') throw new ParameterError(201, '"prevValue" cannot be empty');
  const hidesNode = parameters.flag('noValueOnSuccess');
  const expiresNs = expiryOf(parameters, nowNs);
  const prevExist = parameters.optionalFlag('prevExist');
  const isRefresh = parameters.optionalFlag('refresh') === true;
  if (isRefresh && (parameters.get('value') ?? '') !== '') {
    throw new ParameterError(211, 'A value was provided on a refresh');
  }
  if (isRefresh && expiresNs === undefined) throw new ParameterError(212, 'No TTL value set');
  const node = { path, isDirectory, value: parameters.get('value') ?? '' };
  const write = writeOf(method, {
    ...node,
    expiresNs: expiresNs ?? NO_EXPIRY,
    conditions: { prevValue: prevValue ?? '', prevIndex },
    prevExist,
    isRefresh,
    isRecursive,
  });
  return { isRecursive, isSorted, isWait, isStream, waitIndex, isQuorum, hidesNode, write };
}

interface WriteParameters {
  readonly path: string;
  readonly isDirectory: boolean;
  readonly value: string;
  readonly expiresNs: ExpiryNs;
  readonly conditions: { readonly prevValue: string; readonly prevIndex: number };
  readonly prevExist: boolean | undefined;
  readonly isRefresh: boolean;
  readonly isRecursive: boolean;
}

function writeOf(method: string, parameters: WriteParameters): WriteRequest | undefined {
  const { path, isDirectory, value, expiresNs, conditions } = parameters;
  const { prevExist, isRefresh, isRecursive } = parameters;
  switch (method) {
    case 'PUT': {
      const node = { path, isDirectory, value, expiresNs };
      return { kind: 'set', ...node, ...conditions, prevExist, isRefresh };
    }
    case 'POST':
      return { kind: 'add', path, isDirectory, value, expiresNs };
    case 'DELETE':
      return { kind: 'delete', path, isDirectory, isRecursive, ...conditions };
    default:
      return undefined;
  }
}

/** The node's expiration time; undefined without a TTL. */
function expiryOf(parameters: Parameters, nowNs: bigint): ExpiryNs | undefined {
  const text = parameters.get('ttl') ?? '';
  if (text === '') return undefined;
  if (!isNumber(text)) throw new ParameterError(202, 'invalid value for "ttl"');
  const expiresNs = nowNs + BigInt(text) * NS_PER_S;
  return expiresNs > TIME_NS_MAX ? NO_EXPIRY : expiresNs;
}

function isNumber(text: string): boolean {
  return NUMBER.test(text) && BigInt(text) <= NUMBER_MAX;
}

class Parameters {
  readonly #forms: readonly Form[];

  constructor({ query, body }: RawKeysRequest) {
    this.#forms = body === undefined ? [query] : [body, query];
  }

  get(name: string): string | undefined {
    return this.#forms.find(({ values }) => values.has(name))?.values.get(name);
  }

  /** Parses a boolean parameter; false if absent. */
  flag(name: string): boolean {
    return this.#boolean(name, `"${name}"`) ?? false;
  }

  /** Parses a boolean parameter; undefined if absent. */
  optionalFlag(name: string): boolean | undefined {
    return this.#boolean(name, name);
  }

  /** Parses an unsigned integer parameter; 0 if absent. */
  number(name: string, errorNumber: KeysErrorNumber): number {
    const text = this.get(name);
    if (text === undefined) return 0;
    if (!isNumber(text)) throw new ParameterError(errorNumber, `invalid value for "${name}"`);
    return Number(text);
  }

  #boolean(name: string, label: string): boolean | undefined {
    const text = this.get(name);
    if (text === undefined) return undefined;
    if (TRUE.test(text)) return true;
    if (FALSE.test(text)) return false;
    throw new ParameterError(209, `invalid value for ${label}`);
  }
}
