/** The calls that `--audit-log-scope=changes` records. */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { type EndedCall, RpcError } from '../../grpc/index.ts';
import { decoded } from '../../member/api/decoded-request.ts';
import { isReadTxn } from '../../mvcc/index.ts';
import { AlarmAction, KVService, MaintenanceService } from '../../pb/index.ts';

/** The methods that change nothing. Any other is recorded, so a new method is never missed. */
const READS = new RegExp(
  `^/grpc\\.|/(?:${[
    'Range|RangeStream|Watch|LeaseTimeToLive|LeaseLeases|LeaseKeepAlive|MemberList|Status|Hash|HashKV',
    'AuthStatus|UserGet|UserList|RoleGet|RoleList|Leader|Observe|Usage',
    'ListClients|ListLimits|FindAuthors|WhoAmI',
  ].join('|')})$|\\.Console/(?!Ticket|DefragmentMember|MakeLeader)`,
);
const isReadPath = new Map<string, boolean>();

/** etcd gives these the code InvalidArgument. */
const LOGIN_MISSING = /user name is empty|revision of auth store is old/;

export function isChangeOrDenial(call: EndedCall): boolean {
  const { code, message = '' } = call.failure ?? {};
  if (code === 'PermissionDenied' || code === 'Unauthenticated') return true;
  return (code === 'InvalidArgument' && LOGIN_MISSING.test(message)) || !isRead(call);
}

export function isRead({ path, reads, changedKeys, request = EMPTY_BYTES }: EndedCall): boolean {
  if (reads !== undefined) return true;
  if (path === KVService.methods.Txn.path && changedKeys !== true) {
    const txn = decoded(KVService.methods.Txn.request, request, 'unary');
    return !(txn instanceof RpcError) && isReadTxn(txn);
  }
  if (path === MaintenanceService.methods.Alarm.path) {
    const alarm = decoded(MaintenanceService.methods.Alarm.request, request, 'unary');
    return !(alarm instanceof RpcError) && alarm.action === AlarmAction.GET;
  }
  return isReadMethod(path);
}

export function isReadMethod(path: string): boolean {
  // Only the paths of served methods arrive here, so the map is small.
  if (!isReadPath.has(path)) isReadPath.set(path, READS.test(path));
  return isReadPath.get(path) === true;
}
