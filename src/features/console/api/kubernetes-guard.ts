/**
 * Makes Kubernetes objects read-only on a console port. Txn and LeaseRevoke are the only offered
 * methods that change keys, so checking those two covers every feature of the page.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Identity } from '../../../auth/index.ts';
import { copyBytes } from '../../../base/bytes.ts';
import type { LeaseId } from '../../../base/ids.ts';
import { printableBytes } from '../../../base/printable-bytes.ts';
import { RpcError, type ServiceTable, type UnaryCall } from '../../../grpc/index.ts';
import type { Callers } from '../../../member/api/callers.ts';
import { type ServiceEntry, unary } from '../../../member/api/decoded-request.ts';
import { unaryHandler } from '../../../member/api/relayed/main-thread-methods.ts';
import { rpcFailure, unexpectedFailure } from '../../../member/api/rpc-errors.ts';
import { type KeyRequest, keyDenial } from '../../../member/apply/key-permissions.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import type { KeySpan } from '../../../mvcc/index.ts';
import {
  type DeleteRangeRequest,
  KVService,
  LeaseService,
  type MethodDescriptor,
  type RequestOp,
  type TxnRequest,
} from '../../../pb/index.ts';
import { currentValues, holdsKubernetes, summarize } from './key-summary.ts';

const SLICE_KEYS = 64;

export interface KubernetesGuardPorts {
  readonly table: ServiceTable;
  readonly member: MemberView;
  readonly callers: Callers;
}

/** Resolves to a key that must not be changed, if there is one. */
type Finding = Promise<Uint8Array | undefined>;

/** Awaited between slices. It rejects once the call is cancelled, which stops the scan. */
type Pause = () => Promise<void>;

function pauseFor(call: UnaryCall): Pause {
  return async () => {
    await nextTurn();
    if (call.cancelled) throw new RpcError('Canceled', 'context canceled');
  };
}

/** Replacements for the entries of `table` that change keys. */
export function guardKubernetes({ table, member, callers }: KubernetesGuardPorts): ServiceEntry[] {
  const guard = <Request extends object>(
    { path, request: codec }: Pick<MethodDescriptor<Request, object>, 'path' | 'request'>,
    describe: (request: Request) => KeyRequest,
    find: (request: Request, pause: Pause) => Finding,
  ): ServiceEntry => {
    const handler = unaryHandler(table, path);
    const check = async (call: UnaryCall, request: Request, identity: Identity): Promise<void> => {
      // Permissions come first: the error below names a key, and the scan is expensive.
      const denial = keyDenial(describe(request), identity, member);
      if (denial !== undefined) return call.fail(rpcFailure(denial));
      const key = await find(request, pauseFor(call));
      if (call.cancelled) return;
      if (key === undefined) return handler(call, codec.encode(request));
      const message = `Kubernetes objects are read-only in the console: ${printableBytes(key)}`;
      call.fail({ code: 'FailedPrecondition', message });
    };
    return unary(path, codec, (call, request) =>
      callers.identify(call, (identity) => {
        check(call, request, identity).catch((error: unknown) =>
          call.fail(unexpectedFailure(error, member)),
        );
      }),
    );
  };
  return [
    guard(
      KVService.methods.Txn,
      (request) => ({ kind: 'txn', request }),
      (request, pause) => findInTxn(member, request, pause),
    ),
    guard(
      LeaseService.methods.LeaseRevoke,
      (request) => ({ kind: 'leaseRevoke', request }),
      ({ ID }, pause) => findInLease(member, ID, pause),
    ),
  ];
}

/** The operations of both branches, including those of nested transactions. */
function operationsOf({ success, failure }: TxnRequest): RequestOp[] {
  return [...success, ...failure].flatMap((op) =>
    op.requestTxn === undefined ? [op] : operationsOf(op.requestTxn),
  );
}

async function findInTxn(member: MemberView, request: TxnRequest, pause: Pause): Finding {
  const operations = operationsOf(request);
  const puts = operations.flatMap(({ requestPut }) => requestPut ?? []);
  const deletes = operations.flatMap(({ requestDeleteRange }) => requestDeleteRange ?? []);
  const keys = [...puts, ...deletes.filter(({ rangeEnd }) => rangeEnd.length === 0)].map(
    ({ key }) => key,
  );
  const found = puts.find(holdsKubernetes)?.key ?? (await findInKeys(member, keys, pause));
  if (found !== undefined) return found;
  for (const range of deletes.filter(({ rangeEnd }) => rangeEnd.length > 0)) {
    const { kubernetesKey } = await summarize(member, [spanOf(range)], pause);
    if (kubernetesKey.length > 0) return kubernetesKey;
  }
  return undefined;
}

async function findInLease(member: MemberView, id: LeaseId, pause: Pause): Finding {
  if (!member.lessor.exists(id)) return undefined;
  const keys: Uint8Array[] = [];
  await member.store.visitKeys(member.lessor.keys(id), (key) => keys.push(copyBytes(key)));
  return findInKeys(member, keys, pause);
}

async function findInKeys(member: MemberView, keys: readonly Uint8Array[], pause: Pause): Finding {
  for (let at = 0; at < keys.length; at += SLICE_KEYS) {
    if (at > 0) await pause();
    const rows = await currentValues(member, keys.slice(at, at + SLICE_KEYS));
    const found = rows.find(holdsKubernetes);
    if (found !== undefined) return found.key;
  }
  return undefined;
}

function spanOf({ key, rangeEnd }: DeleteRangeRequest): KeySpan {
  return { start: key, end: rangeEnd.length === 1 && rangeEnd[0] === 0 ? undefined : rangeEnd };
}
