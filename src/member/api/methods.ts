/**
 * The policy of every gRPC method. Admission, the JSON gateway, the console and the proxy all read
 * it from here. A method of a service that has no row is a type error.
 */
import { defined } from '../../base/assert.ts';
import {
  ActivityService,
  AuthService,
  ClusterService,
  ElectionService,
  HealthService,
  KVService,
  LeaseService,
  LockService,
  MaintenanceService,
  type MethodDescriptor,
  ServerReflectionAlphaService,
  ServerReflectionService,
  type ServiceDescriptor,
  SpaceService,
  WatchService,
} from '../../pb/index.ts';

/** An optional field that is left out means the most restrictive choice, or "does not apply". */
interface MethodPolicy {
  /**
   * Who may call while auth is enabled. With `handler` that depends on the request (its keys, lease
   * or user name), and the handler or apply decides.
   */
  readonly access: 'anyone' | 'user' | 'root' | 'handler';
  /**
   * As what the rates of requests count it. They never apply to lease renewals, logins, releases of
   * locks, and what an operator needs during an incident.
   */
  readonly rateLimited: false | 'reads' | 'writes' | 'either';
  /** The kind of request, for the checks that need its keys or its size. */
  readonly operation?: 'range' | 'put' | 'deleteRange' | 'txn' | 'leaseGrant';
  /** Whether the request is rejected when it would exceed the backend quota. */
  readonly quota?: true;
  /** Whether a learner serves it. A learner may lag, so it reports only its own state. */
  readonly learner?: 'always' | 'serializable';
  /** Whether a member with a diverged backend still serves it. */
  readonly duringRepair?: true;
  /** Whether a member that cannot serve it [redirects](redirect/README.md) it, and as which kind. */
  readonly redirect?: 'call' | 'lease' | 'keep-alive' | 'watch';
  /** Its routes in the JSON gateway, below `/v3/`. */
  readonly http: readonly string[];
  /** Whether the console's port offers it. `--console-access=read-only` allows only `read`. */
  readonly console?: 'read' | 'write';
  /**
   * `retry`: it changes nothing, so the proxy may repeat it on another member. `cancel`: it waits
   * for a lock, so the proxy must pass a cancellation on, or the client would hold the lock
   * without knowing.
   */
  readonly proxy?: 'retry' | 'cancel';
}

export interface Method extends MethodPolicy, MethodDescriptor<object, object> {}

const FOR_OPERATORS = { access: 'root', rateLimited: false, learner: 'always' } as const;

export const METHODS: readonly Method[] = [
  ...rows(KVService, {
    Range: {
      access: 'handler',
      rateLimited: 'reads',
      operation: 'range',
      learner: 'serializable',
      redirect: 'call',
      http: ['kv/range'],
      console: 'read',
      proxy: 'retry',
    },
    RangeStream: { access: 'handler', rateLimited: 'reads', operation: 'range', http: [] },
    Put: {
      access: 'handler',
      rateLimited: 'writes',
      operation: 'put',
      quota: true,
      redirect: 'call',
      http: ['kv/put'],
    },
    DeleteRange: {
      access: 'handler',
      rateLimited: 'writes',
      operation: 'deleteRange',
      redirect: 'call',
      http: ['kv/deleterange'],
    },
    Txn: {
      access: 'handler',
      rateLimited: 'either',
      operation: 'txn',
      quota: true,
      redirect: 'call',
      http: ['kv/txn'],
      console: 'write',
    },
    Compact: {
      access: 'root',
      rateLimited: false,
      redirect: 'call',
      http: ['kv/compaction'],
      console: 'write',
    },
  }),
  ...rows(WatchService, {
    Watch: {
      access: 'handler',
      rateLimited: 'reads',
      redirect: 'watch',
      http: ['watch'],
      console: 'read',
    },
  }),
  ...rows(LeaseService, {
    LeaseGrant: {
      access: 'handler',
      rateLimited: 'writes',
      operation: 'leaseGrant',
      quota: true,
      redirect: 'call',
      http: ['lease/grant'],
      console: 'write',
    },
    LeaseRevoke: {
      access: 'handler',
      rateLimited: false,
      redirect: 'call',
      http: ['lease/revoke', 'kv/lease/revoke'],
      console: 'write',
    },
    LeaseKeepAlive: {
      access: 'handler',
      rateLimited: false,
      redirect: 'keep-alive',
      http: ['lease/keepalive'],
      console: 'write',
    },
    LeaseTimeToLive: {
      access: 'handler',
      rateLimited: 'reads',
      redirect: 'lease',
      http: ['lease/timetolive', 'kv/lease/timetolive'],
      console: 'read',
      proxy: 'retry',
    },
    LeaseLeases: {
      access: 'handler',
      rateLimited: 'reads',
      http: ['lease/leases', 'kv/lease/leases'],
      console: 'read',
      proxy: 'retry',
    },
  }),
  ...rows(ClusterService, {
    MemberAdd: {
      access: 'root',
      rateLimited: false,
      http: ['cluster/member/add'],
      console: 'write',
    },
    MemberRemove: {
      access: 'root',
      rateLimited: false,
      http: ['cluster/member/remove'],
      console: 'write',
    },
    MemberUpdate: { access: 'root', rateLimited: false, http: ['cluster/member/update'] },
    MemberList: {
      access: 'user',
      rateLimited: false,
      duringRepair: true,
      redirect: 'call',
      http: ['cluster/member/list'],
      proxy: 'retry',
    },
    MemberPromote: {
      access: 'root',
      rateLimited: false,
      http: ['cluster/member/promote'],
      console: 'write',
    },
  }),
  ...rows(MaintenanceService, {
    Alarm: {
      access: 'handler',
      rateLimited: false,
      duringRepair: true,
      http: ['maintenance/alarm'],
      console: 'write',
    },
    Status: {
      access: 'user',
      rateLimited: false,
      learner: 'always',
      duringRepair: true,
      http: ['maintenance/status'],
      proxy: 'retry',
    },
    Defragment: {
      access: 'root',
      rateLimited: false,
      learner: 'always',
      http: ['maintenance/defragment'],
    },
    Hash: { access: 'root', rateLimited: false, http: ['maintenance/hash'], proxy: 'retry' },
    HashKV: {
      access: 'root',
      rateLimited: false,
      duringRepair: true,
      http: ['maintenance/hashkv'],
      proxy: 'retry',
    },
    Snapshot: {
      access: 'root',
      rateLimited: false,
      learner: 'always',
      http: ['maintenance/snapshot'],
      console: 'read',
    },
    MoveLeader: { access: 'root', rateLimited: false, http: ['maintenance/transfer-leadership'] },
    Downgrade: { access: 'root', rateLimited: false, http: ['maintenance/downgrade'] },
  }),
  ...rows(AuthService, {
    AuthEnable: { access: 'handler', rateLimited: false, http: ['auth/enable'], console: 'write' },
    AuthDisable: {
      access: 'handler',
      rateLimited: false,
      http: ['auth/disable'],
      console: 'write',
    },
    AuthStatus: { access: 'handler', rateLimited: false, http: ['auth/status'], proxy: 'retry' },
    Authenticate: {
      access: 'anyone',
      rateLimited: false,
      redirect: 'call',
      http: ['auth/authenticate'],
      console: 'read',
    },
    UserAdd: { access: 'handler', rateLimited: false, http: ['auth/user/add'], console: 'write' },
    UserGet: {
      access: 'handler',
      rateLimited: false,
      http: ['auth/user/get'],
      console: 'read',
      proxy: 'retry',
    },
    UserList: {
      access: 'handler',
      rateLimited: false,
      http: ['auth/user/list'],
      console: 'read',
      proxy: 'retry',
    },
    UserDelete: {
      access: 'handler',
      rateLimited: false,
      http: ['auth/user/delete'],
      console: 'write',
    },
    UserChangePassword: {
      access: 'handler',
      rateLimited: false,
      http: ['auth/user/changepw'],
      console: 'write',
    },
    UserGrantRole: {
      access: 'handler',
      rateLimited: false,
      http: ['auth/user/grant'],
      console: 'write',
    },
    UserRevokeRole: {
      access: 'handler',
      rateLimited: false,
      http: ['auth/user/revoke'],
      console: 'write',
    },
    RoleAdd: { access: 'handler', rateLimited: false, http: ['auth/role/add'], console: 'write' },
    RoleGet: {
      access: 'handler',
      rateLimited: false,
      http: ['auth/role/get'],
      console: 'read',
      proxy: 'retry',
    },
    RoleList: {
      access: 'handler',
      rateLimited: false,
      http: ['auth/role/list'],
      console: 'read',
      proxy: 'retry',
    },
    RoleDelete: {
      access: 'handler',
      rateLimited: false,
      http: ['auth/role/delete'],
      console: 'write',
    },
    RoleGrantPermission: {
      access: 'handler',
      rateLimited: false,
      http: ['auth/role/grant'],
      console: 'write',
    },
    RoleRevokePermission: {
      access: 'handler',
      rateLimited: false,
      http: ['auth/role/revoke'],
      console: 'write',
    },
  }),
  ...rows(LockService, {
    Lock: { access: 'handler', rateLimited: 'writes', http: ['lock/lock'], proxy: 'cancel' },
    Unlock: { access: 'handler', rateLimited: false, http: ['lock/unlock'] },
  }),
  ...rows(ElectionService, {
    Campaign: {
      access: 'handler',
      rateLimited: 'writes',
      http: ['election/campaign'],
      proxy: 'cancel',
    },
    Proclaim: { access: 'handler', rateLimited: 'writes', http: ['election/proclaim'] },
    Leader: { access: 'handler', rateLimited: 'reads', http: ['election/leader'], proxy: 'retry' },
    Observe: { access: 'handler', rateLimited: 'reads', http: ['election/observe'] },
    Resign: { access: 'handler', rateLimited: false, http: ['election/resign'] },
  }),
  ...rows(SpaceService, {
    Usage: { access: 'root', rateLimited: false, learner: 'always', http: [] },
  }),
  ...rows(ActivityService, {
    ListClients: { ...FOR_OPERATORS, http: ['activity/clients'], console: 'read', proxy: 'retry' },
    CloseClient: { ...FOR_OPERATORS, http: ['activity/close'], console: 'write' },
    FindAuthors: { ...FOR_OPERATORS, http: ['activity/authors'], console: 'read', proxy: 'retry' },
    // Not rate-limited, so that a rejected client can see why. Its handler paces each caller.
    ListLimits: {
      access: 'user',
      rateLimited: false,
      learner: 'always',
      http: ['activity/limits'],
      console: 'read',
      proxy: 'retry',
    },
    WhoAmI: { access: 'user', rateLimited: false, http: [], proxy: 'retry' },
  }),
  ...rows(HealthService, {
    Check: { access: 'anyone', rateLimited: false, http: [] },
    List: { access: 'anyone', rateLimited: false, http: [] },
    Watch: { access: 'anyone', rateLimited: false, http: [] },
  }),
  ...rows(ServerReflectionService, {
    ServerReflectionInfo: { access: 'anyone', rateLimited: false, learner: 'always', http: [] },
  }),
  ...rows(ServerReflectionAlphaService, {
    ServerReflectionInfo: { access: 'anyone', rateLimited: false, learner: 'always', http: [] },
  }),
];

const BY_PATH = new Map(METHODS.map((method) => [method.path, method]));

/** The method with this gRPC path, which must have a row: nothing is served without a policy. */
export function methodAt(path: string): Method {
  return defined(BY_PATH.get(path), 'every served method must have a row in METHODS');
}

function rows<Service extends ServiceDescriptor>(
  { methods }: Service,
  policies: NoInfer<Record<keyof Service['methods'], MethodPolicy>>,
): Method[] {
  return Object.values(methods).map((method) => ({
    ...method,
    ...policies[method.name as keyof Service['methods']],
  }));
}

export function isStream({ requestStream, responseStream }: Method): boolean {
  return requestStream || responseStream;
}
