/**
 * Checks the caller of methods that are for root alone, or for any user, while auth is on. For all
 * other methods the answer depends on the request, too, so their handlers check it themselves.
 */
import type { ServiceMethod, ServiceTable } from '../../grpc/index.ts';
import type { Callers } from './callers.ts';

/** The methods for callers with the role root, as in etcd 3.6.14. */
const FOR_ROOT: readonly string[] = [
  'KV/Compact',
  'Cluster/MemberAdd',
  'Cluster/MemberRemove',
  'Cluster/MemberUpdate',
  'Cluster/MemberPromote',
  'Maintenance/Defragment',
  'Maintenance/Snapshot',
  'Maintenance/Hash',
  'Maintenance/HashKV',
  'Maintenance/MoveLeader',
  'Maintenance/Downgrade',
];

/** The methods for callers who are any user. */
const FOR_USERS: readonly string[] = ['Cluster/MemberList', 'Maintenance/Status'];

/** The same table, but the handlers of these methods run only for callers who may. */
export function withAccess(table: ServiceTable, callers: Callers): ServiceTable {
  const guarded = new Map(table);
  const guard = (names: readonly string[], admit: Admit): void => {
    for (const name of names) {
      const path = `/etcdserverpb.${name}`;
      const method = table.get(path);
      if (method !== undefined) guarded.set(path, behind(admit, method));
    }
  };
  guard(FOR_ROOT, (call, goOn) => callers.admitRoot(call, goOn));
  guard(FOR_USERS, (call, goOn) => callers.admitUser(call, goOn));
  return guarded;
}

/** Calls `goOn` if the caller may, and fails the call otherwise. */
type Admit = (call: Parameters<Callers['admitRoot']>[0], goOn: () => void) => void;

export function behind(admit: Admit, method: ServiceMethod): ServiceMethod {
  switch (method.kind) {
    case 'unary': {
      const { handler } = method;
      return {
        kind: 'unary',
        handler: (call, request) => admit(call, () => handler(call, request)),
      };
    }
    case 'server-stream': {
      const { handler } = method;
      return {
        kind: 'server-stream',
        handler: (call, request) => admit(call, () => handler(call, request)),
      };
    }
    case 'bidi': {
      const { handler } = method;
      return { kind: 'bidi', handler: (call) => admit(call, () => handler(call)) };
    }
  }
}
