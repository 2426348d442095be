/**
 * The rules for every call, checked before its handler runs, in the order of etcd's interceptors:
 * the cluster has decided on its version; this member may answer, even if it is a learner; the
 * client's version is readable, and is counted; there is a leader if the client insists on one.
 */

import {
  type Call,
  RpcError,
  type RpcFailure,
  type ServiceMethod,
  type ServiceTable,
} from '../../grpc/index.ts';
import { RangeRequest } from '../../pb/index.ts';
import { NO_MEMBER } from '../../raft/index.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Concerns } from '../member/concerns.ts';
import type { RaftStatus } from '../member/member-view.ts';
import type { CallKind, ClientRequests } from './client-requests.ts';
import { decoded } from './decoded-request.ts';
import type { OpenCalls, StreamRecords } from './open-calls.ts';
import { failureOf } from './rpc-errors.ts';

export interface CallRulePorts {
  readonly member: {
    readonly cluster: Pick<Cluster, 'version' | 'isLearner'>;
    readonly raft: Pick<RaftStatus, 'leader'>;
    readonly concerns: Readonly<Concerns>;
  };
  readonly calls: OpenCalls;
  readonly requests: ClientRequests;
  /** Hears of streams that open. It does not hear of refused ones, which only have an end. */
  readonly streams?: Pick<StreamRecords, 'opened'> | undefined;
}

/** The same table, but each handler runs only for calls that keep the rules. */
export function withCallRules(table: ServiceTable, ports: CallRulePorts): ServiceTable {
  const rules = new CallRules(ports);
  return new Map([...table].map(([path, method]) => [path, rules.around(path, method)]));
}

class CallRules {
  readonly #ports: CallRulePorts;

  constructor(ports: CallRulePorts) {
    this.#ports = ports;
  }

  around(path: string, method: ServiceMethod): ServiceMethod {
    const { kind } = method;
    switch (kind) {
      case 'unary': {
        const { handler } = method;
        return {
          kind,
          handler: (call, request) => {
            if (this.#admits(call, 'unary', path, request)) handler(call, request);
          },
        };
      }
      case 'server-stream': {
        const { handler } = method;
        return {
          kind,
          handler: (call, request) => {
            if (this.#opens(call, path)) handler(call, request);
          },
        };
      }
      case 'bidi': {
        const { handler } = method;
        return {
          kind,
          handler: (call) => {
            if (this.#opens(call, path)) handler(call);
          },
        };
      }
    }
  }

  #opens(call: Call, path: string): boolean {
    if (!this.#admits(call, 'stream', path)) return false;
    this.#ports.calls.add(call, { leader: needsLeader(call) });
    this.#ports.streams?.opened(call, path);
    return true;
  }

  /**
   * Checks the rules; fails the call and returns false if it breaks one. Streams have no `request`
   * yet.
   */
  #admits(call: Call, kind: CallKind, path: string, request?: Uint8Array): boolean {
    const refusal = this.#refusal(call, kind, path, request);
    if (refusal !== undefined) call.fail(refusal);
    return refusal === undefined;
  }

  #refusal(
    call: Call,
    kind: CallKind,
    path: string,
    request: Uint8Array | undefined,
  ): RpcFailure | undefined {
    const { requests, member } = this.#ports;
    const { cluster, raft } = member;
    if (cluster.version === undefined) return failureOf('API_NOT_CAPABLE');
    if (member.concerns.state !== undefined && !SERVED_IN_REPAIR.test(path))
      return failureOf('API_REPAIRING');
    if (cluster.isLearner && !learnerServes(path, request)) return failureOf('API_NOT_FOR_LEARNER');
    const isCounted = requests.count(kind, call.metadata('client-api-version'));
    if (!isCounted) return failureOf('API_CLIENT_VERSION');
    return raft.leader === NO_MEMBER && needsLeader(call)
      ? failureOf('SERVER_NO_LEADER')
      : undefined;
  }
}

/** Calls that tell about a member, which one with a wrong state still answers. */
const SERVED_IN_REPAIR = /\/(?:Status|HashKV|MemberList|Alarm)$/;

function needsLeader(call: Call): boolean {
  return call.metadata('hasleader') === 'true';
}

/** Whether a learner answers a call. It may be far behind, so it only tells about its own state. */
function learnerServes(path: string, request: Uint8Array | undefined): boolean {
  if (path === '/etcdserverpb.Maintenance/Snapshot') return true;
  if (path === '/etcdserverpb.Maintenance/Status') return true;
  if (path.startsWith('/grpc.reflection.')) return true;
  if (path !== '/etcdserverpb.KV/Range' || request === undefined) return false;
  const range = decoded(RangeRequest, request, 'unary');
  // The handler refuses a request that cannot be decoded.
  return range instanceof RpcError || range.serializable;
}
