/** Reads the parameters of a request to `/v2/keys`. */
import { type ExpiryNs, STAYS, type WriteRequest } from '../../../v2/index.ts';
import type { Form } from './form.ts';
import { type KeysError, type KeysErrorNumber, keysError } from './keys-error.ts';

export interface KeysRequest {
  readonly isRecursive: boolean;
  readonly isSorted: boolean;
  /** Waits for an event. */
  readonly isWait: boolean;
  /** Goes on after the first event. */
  readonly isStream: boolean;
  /** The first event that is wanted; 0 for the next one. */
  readonly waitIndex: number;
  /** Reads what everybody has agreed to. */
  readonly isQuorum: boolean;
  /** Answers a write without the node. */
  readonly hidesNode: boolean;
  /** Undefined for a read. */
  readonly write: WriteRequest | undefined;
}

const TRUE = /^(?:1|t|T|TRUE|true|True)$/;
const FALSE = /^(?:0|f|F|FALSE|false|False)$/;
const NUMBER = /^\d+$/;
const NUMBER_MAX = 2n ** 64n - 1n;
/** The last moment that etcd can tell, in the year 2262. */
const TIME_NS_MAX = 2n ** 63n - 1n;
const NS_PER_S = 1_000_000_000n;

/** Thrown by the parser alone, and caught by it. */
class Fault extends Error {
  readonly error: KeysError;

  constructor(number: KeysErrorNumber, cause: string) {
    super(cause);
    this.error = keysError(number, cause);
  }
}

/** The parameters of a request: those of a form in its body come before those of its query. */
export interface Asked {
  readonly method: string;
  readonly path: string;
  readonly query: Form;
  readonly body: Form | undefined;
  readonly nowNs: bigint;
}

/** The order of the checks is etcd's: the first fault is what clients are told. */
export function parseKeysRequest(asked: Asked): KeysRequest | KeysError {
  const fault = asked.body?.fault ?? asked.query.fault;
  if (fault !== undefined) return keysError(210, fault);
  try {
    return parsed(asked, new Parameters(asked));
  } catch (error) {
    if (error instanceof Fault) return error.error;
    throw error;
  }
}

function parsed({ method, path, nowNs }: Asked, parameters: Parameters): KeysRequest {
  const prevIndex = parameters.number('prevIndex', 203);
  const waitIndex = parameters.number('waitIndex', 203);
  const isRecursive = parameters.flag('recursive');
  const isSorted = parameters.flag('sorted');
  const isWait = parameters.flag('wait');
  const isDirectory = parameters.flag('dir');
  const isQuorum = parameters.flag('quorum');
  const isStream = parameters.flag('stream');
  if (isWait && method !== 'GET') {
    throw new Fault(209, '"wait" can only be used with GET requests');
  }
  const prevValue = parameters.get('prevValue');
  if (prevValue === '') throw new Fault(201, '"prevValue" cannot be empty');
  const hidesNode = parameters.flag('noValueOnSuccess');
  const expiresNs = expiryOf(parameters, nowNs);
  const prevExist = parameters.choice('prevExist');
  const isRefresh = parameters.choice('refresh') === true;
  if (isRefresh && (parameters.get('value') ?? '') !== '') {
    throw new Fault(211, 'A value was provided on a refresh');
  }
  if (isRefresh && expiresNs === undefined) throw new Fault(212, 'No TTL value set');
  const node = { path, isDirectory, value: parameters.get('value') ?? '' };
  const write = writeOf(method, {
    ...node,
    expiresNs: expiresNs ?? STAYS,
    conditions: { prevValue: prevValue ?? '', prevIndex },
    prevExist,
    isRefresh,
    isRecursive,
  });
  return { isRecursive, isSorted, isWait, isStream, waitIndex, isQuorum, hidesNode, write };
}

interface Wanted {
  readonly path: string;
  readonly isDirectory: boolean;
  readonly value: string;
  readonly expiresNs: ExpiryNs;
  readonly conditions: { readonly prevValue: string; readonly prevIndex: number };
  readonly prevExist: boolean | undefined;
  readonly isRefresh: boolean;
  readonly isRecursive: boolean;
}

function writeOf(method: string, wanted: Wanted): WriteRequest | undefined {
  const { path, isDirectory, value, expiresNs, conditions } = wanted;
  const { prevExist, isRefresh, isRecursive } = wanted;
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

/** When a node ends; undefined without a time to live. */
function expiryOf(parameters: Parameters, nowNs: bigint): ExpiryNs | undefined {
  const text = parameters.get('ttl') ?? '';
  if (text === '') return undefined;
  if (!isNumber(text)) throw new Fault(202, 'invalid value for "ttl"');
  const expiresNs = nowNs + BigInt(text) * NS_PER_S;
  return expiresNs > TIME_NS_MAX ? STAYS : expiresNs;
}

function isNumber(text: string): boolean {
  return NUMBER.test(text) && BigInt(text) <= NUMBER_MAX;
}

class Parameters {
  readonly #forms: readonly Form[];

  constructor({ query, body }: Asked) {
    this.#forms = body === undefined ? [query] : [body, query];
  }

  get(name: string): string | undefined {
    return this.#forms.find(({ values }) => values.has(name))?.values.get(name);
  }

  /** False when it is not given. */
  flag(name: string): boolean {
    return this.#boolean(name, `"${name}"`) ?? false;
  }

  /** Undefined when it is not given, or empty. */
  choice(name: string): boolean | undefined {
    return this.#boolean(name, name);
  }

  /** 0 when it is not given. */
  number(name: string, fault: KeysErrorNumber): number {
    const text = this.get(name);
    if (text === undefined) return 0;
    if (!isNumber(text)) throw new Fault(fault, `invalid value for "${name}"`);
    return Number(text);
  }

  #boolean(name: string, shown: string): boolean | undefined {
    const text = this.get(name);
    if (text === undefined) return undefined;
    if (TRUE.test(text)) return true;
    if (FALSE.test(text)) return false;
    throw new Fault(209, `invalid value for ${shown}`);
  }
}
