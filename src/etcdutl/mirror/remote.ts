/** The keys under one prefix of a cluster. A mirror names each key by what follows the prefix. */
import { concatBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { retry } from '../../base/retry.ts';
import { RpcError } from '../../grpc/index.ts';
import type { KeySpan } from '../../mvcc/index.ts';
import { KeyValue, KVService, type ResponseHeader } from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import type { Page } from '../diff/compare-sides.ts';
import { rangeOf } from '../restore/differences.ts';
import { type Pause, retryRateLimited } from '../restore/rate-limit-retry.ts';
import { isRpcError } from './errors.ts';

/** The limit of the sessions for a response. A page that exceeds it is read with fewer keys. */
export const RESPONSE_BYTES_MAX: number = 64 * 1024 * 1024;
const RETRY_MS = 250;

export interface RemotePorts {
  readonly pause: Pause;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
  /** How long a call is repeated while the cluster is unavailable. */
  readonly patienceMs: () => number;
}

export class Remote {
  readonly name: string;
  readonly session: Pick<Session, 'call' | 'open'>;
  readonly prefix: Uint8Array;
  readonly #ports: RemotePorts;
  #hasResponded = false;
  #isFailing = false;

  constructor(
    name: string,
    { session, prefix }: Pick<Remote, 'session' | 'prefix'>,
    ports: RemotePorts,
  ) {
    this.name = name;
    this.session = session;
    this.prefix = prefix;
    this.#ports = ports;
  }

  /** Outlasts rate limits and outages, so the call must be safe to repeat. Errors name this side. */
  readonly call: Session['call'] = async (method, fields) => {
    const { pause, clock, logger, patienceMs } = this.#ports;
    const startMs = clock.monotonicMs();
    const delayMs = (error: unknown): number | undefined => {
      if (!this.#hasResponded || !isTransient(error)) return undefined;
      if (!this.#isFailing) logger.warn(`the ${this.name} is unavailable; retrying`, { error });
      this.#isFailing = true;
      return clock.monotonicMs() - startMs < patienceMs() ? RETRY_MS : undefined;
    };
    try {
      const attempt = () => retryRateLimited(() => this.session.call(method, fields), pause);
      const response = await retry(attempt, { pause, delayMs });
      [this.#hasResponded, this.#isFailing] = [true, false];
      return response;
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      throw new RpcError(error.code, `${this.name}: ${error.message}`);
    }
  };

  keyOf(suffix: Uint8Array): Uint8Array {
    return concatBytes([this.prefix, suffix]);
  }

  /** The header of a linearizable read. */
  async header(): Promise<Pick<ResponseHeader, 'clusterId' | 'revision'>> {
    const { key } = rangeOf(this.prefix);
    const { header } = await this.call(KVService.methods.Range, { key, countOnly: true });
    return header ?? { clusterId: 0n, revision: 0 };
  }

  async isEmpty(): Promise<boolean> {
    const request = { ...rangeOf(this.prefix), countOnly: true };
    return (await this.call(KVService.methods.Range, request)).count === 0;
  }

  /** Reads a key that need not have the prefix. */
  async get(key: Uint8Array): Promise<{ row: KeyValue | undefined; revision: Revision }> {
    const { kvs, header } = await this.call(KVService.methods.Range, { key });
    return { row: kvs[0] && KeyValue.decode(kvs[0]), revision: header?.revision ?? 0 };
  }

  /** `span` and the rows have keys without the prefix. Revision 0 is the current one. */
  async read(revision: Revision, span: KeySpan, limit: number, keysOnly = false): Promise<Page> {
    const all = rangeOf(this.prefix);
    const key = span.start.length === 0 ? all.key : this.keyOf(span.start);
    const rangeEnd = span.end === undefined ? all.rangeEnd : this.keyOf(span.end);
    try {
      const request = { key, rangeEnd, revision, limit, keysOnly };
      const { kvs, more } = await this.call(KVService.methods.Range, request);
      return { rows: kvs.map((bytes) => this.rowOf(bytes)), more };
    } catch (error) {
      if (limit === 1 || !isRpcError(error, /larger than max/)) throw error;
      return this.read(revision, span, Math.ceil(limit / 8), keysOnly);
    }
  }

  rowOf(bytes: Uint8Array = EMPTY_BYTES): KeyValue {
    const row = KeyValue.decode(bytes);
    row.key = row.key.subarray(this.prefix.length);
    return row;
  }
}

/** etcd reports some failures of an election or a shutdown with the code Unknown. */
function isTransient(error: unknown): boolean {
  return (
    isRpcError(error, /proposal dropped|deadline exceeded|not a primary|too many requests/) ||
    (error instanceof RpcError &&
      ['Unavailable', 'DeadlineExceeded', 'Canceled'].includes(error.code))
  );
}
