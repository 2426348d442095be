/** A running member as one side of a comparison, and the choice of the revision to read. */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { RpcError } from '../../grpc/index.ts';
import type { KeySpan } from '../../mvcc/index.ts';
import {
  KeyValue,
  KVService,
  MaintenanceService,
  type ResponseHeader,
  type StatusResponse,
} from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import { rangeOf } from '../restore/differences.ts';
import type { Pause } from '../restore/rate-limit-retry.ts';
import type { Page, Side } from './compare-sides.ts';

const POLL_MS = 100;

export class MemberSide implements Side {
  readonly name: string;
  revision: Revision = 0;
  readonly #session: Pick<Session, 'call'>;
  #memberId: bigint | undefined;
  #sizeBytes = 0;

  constructor(name: string, session: Pick<Session, 'call'>) {
    this.name = name;
    this.#session = session;
  }

  async read({ start, end }: KeySpan, limit: number, keysOnly = false): Promise<Page> {
    const all = rangeOf(EMPTY_BYTES);
    const range = { key: start.length === 0 ? all.key : start, rangeEnd: end ?? all.rangeEnd };
    const { revision } = this;
    const request = { ...range, revision, limit, keysOnly, serializable: true };
    const { kvs, more, count } = await this.#named(
      this.#session.call(KVService.methods.Range, request),
    );
    return {
      rows: kvs.map((bytes) => KeyValue.decode(bytes)),
      more,
      bytesPerKey: Math.max(1, this.#sizeBytes / Math.max(1, count)),
    };
  }

  async status(): Promise<StatusResponse> {
    const status = await this.#named(this.#session.call(MaintenanceService.methods.Status, {}));
    this.#sizeBytes = status.dbSizeInUse;
    return status;
  }

  /** Names this member in errors, and rejects a response from another one. */
  async #named<T extends { header: ResponseHeader | undefined }>(call: Promise<T>): Promise<T> {
    const response = await call.catch((error: unknown) => {
      throw error instanceof RpcError
        ? new RpcError(error.code, `${this.name}: ${error.message}`)
        : error;
    });
    this.#memberId ??= response.header?.memberId;
    if (response.header?.memberId === this.#memberId) return response;
    throw new RpcError(
      'FailedPrecondition',
      `${this.name} leads to several members; give their own endpoints`,
    );
  }
}

const revisionOf = async (member: MemberSide): Promise<Revision> =>
  (await member.status()).header?.revision ?? 0;

/**
 * Sets the revision of each member to the highest that any has, or to `limit` if that is lower. It
 * waits for a member that lags. One that has applied the same entries without reaching that revision
 * lacks a write, and is read at its own. Resolves to the highest revision. Rejects with DeadlineExceeded after `timeoutMs`.
 */
export async function pinRevision(
  members: readonly MemberSide[],
  { limit = Infinity, timeoutMs, pause }: { limit?: Revision; timeoutMs: number; pause: Pause },
): Promise<Revision> {
  const revisions = await Promise.all(members.map(revisionOf));
  const highest = Math.max(...revisions);
  const target = Math.min(highest, limit);
  // A status is not atomic, so the index is read after the revision here, and before it below.
  const ahead = await members[revisions.indexOf(highest)]?.status();
  const reach = async (member: MemberSide): Promise<void> => {
    for (let waitedMs = 0; waitedMs <= timeoutMs; waitedMs += POLL_MS) {
      const { header, raftAppliedIndex } = await member.status();
      member.revision = Math.min(target, await revisionOf(member));
      const isLagging =
        header?.clusterId === ahead?.header?.clusterId &&
        raftAppliedIndex < (ahead?.raftAppliedIndex ?? 0);
      if (member.revision === target || !isLagging) return;
      await pause(POLL_MS);
    }
    const text = `${member.name} lags: it has revision ${member.revision}, and has not reached ${target}`;
    throw new RpcError('DeadlineExceeded', text);
  };
  await Promise.all(members.map(reach));
  return highest;
}
