// Generated from proto/*.proto by tools/codegen (npm run generate); do not edit.
import type { ServiceDescriptor } from '../runtime/codec.ts';
import { ActivityService } from './activity.ts';
import { ElectionService } from './election.ts';
import { HealthService } from './health.ts';
import { LockService } from './lock.ts';
import { ServerReflectionService } from './reflection.ts';
import { ServerReflectionAlphaService } from './reflection-alpha.ts';
import { KVService } from './rpc.ts';
import { WatchService } from './rpc.ts';
import { LeaseService } from './rpc.ts';
import { ClusterService } from './rpc.ts';
import { MaintenanceService } from './rpc.ts';
import { AuthService } from './rpc.ts';
import { SpaceService } from './usage.ts';

export { ActivityService, AuditedChange, AuditedWrite, ClientRow, ClientWatcher, CloseClientRequest, CloseClientResponse, FindAuthorsRequest, FindAuthorsResponse, KeySearch, LimitAtMember, LimitMeasure, LimitRow, LimitSetting, LimitViewer, ListClientsRequest, ListClientsResponse, ListLimitsRequest, ListLimitsResponse, UnaskedMember, WhoAmIRequest, WhoAmIResponse } from './activity.ts';
export { Permission, PermissionType, Role, User, UserAddOptions } from './auth.ts';
export { CampaignRequest, CampaignResponse, ElectionService, LeaderKey, LeaderRequest, LeaderResponse, ProclaimRequest, ProclaimResponse, ResignRequest, ResignResponse } from './election.ts';
export { V2Request, WalMetadata } from './etcdserver.ts';
export { HealthCheckRequest, HealthCheckResponse, HealthListEntry, HealthListRequest, HealthListResponse, HealthService, ServingStatus } from './health.ts';
export { Event, EventType, KeyValue } from './kv.ts';
export { Lease, LeaseInternalRequest, LeaseInternalResponse } from './lease.ts';
export { LockRequest, LockResponse, LockService, UnlockRequest, UnlockResponse } from './lock.ts';
export { Attributes, ClusterMemberAttrSetRequest, ClusterVersionSetRequest, DowngradeInfoSetRequest, MembershipMember, RaftAttributes } from './membership.ts';
export { ConfChange, ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState, Entry, EntryType, HardState, Message, MessageType, Snapshot, SnapshotMetadata } from './raft.ts';
export { InternalAuthenticateRequest, InternalRaftRequest, RequestHeader } from './raft-internal.ts';
export { WalRecord, WalSnapshot } from './record.ts';
export { ErrorResponse, ExtensionNumberResponse, ExtensionRequest, FileDescriptorResponse, ListServiceResponse, ServerReflectionRequest, ServerReflectionResponse, ServerReflectionService, ServiceResponse } from './reflection.ts';
export { ServerReflectionAlphaService } from './reflection-alpha.ts';
export { AlarmAction, AlarmMember, AlarmRequest, AlarmResponse, AlarmType, AuthDisableRequest, AuthDisableResponse, AuthEnableRequest, AuthEnableResponse, AuthRoleAddRequest, AuthRoleAddResponse, AuthRoleDeleteRequest, AuthRoleDeleteResponse, AuthRoleGetRequest, AuthRoleGetResponse, AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse, AuthRoleListRequest, AuthRoleListResponse, AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse, AuthService, AuthStatusRequest, AuthStatusResponse, AuthUserAddRequest, AuthUserAddResponse, AuthUserChangePasswordRequest, AuthUserChangePasswordResponse, AuthUserDeleteRequest, AuthUserDeleteResponse, AuthUserGetRequest, AuthUserGetResponse, AuthUserGrantRoleRequest, AuthUserGrantRoleResponse, AuthUserListRequest, AuthUserListResponse, AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse, AuthenticateRequest, AuthenticateResponse, ClusterService, CompactionRequest, CompactionResponse, Compare, CompareResult, CompareTarget, DefragmentRequest, DefragmentResponse, DeleteRangeRequest, DeleteRangeResponse, DowngradeAction, DowngradeInfo, DowngradeRequest, DowngradeResponse, DowngradeVersionTestRequest, FilterType, HashKVRequest, HashKVResponse, HashRequest, HashResponse, KVService, LeaseCheckpoint, LeaseCheckpointRequest, LeaseCheckpointResponse, LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse, LeaseLeasesRequest, LeaseLeasesResponse, LeaseRevokeRequest, LeaseRevokeResponse, LeaseService, LeaseStatus, LeaseTimeToLiveRequest, LeaseTimeToLiveResponse, MaintenanceService, Member, MemberAddRequest, MemberAddResponse, MemberListRequest, MemberListResponse, MemberPromoteRequest, MemberPromoteResponse, MemberRemoveRequest, MemberRemoveResponse, MemberUpdateRequest, MemberUpdateResponse, MoveLeaderRequest, MoveLeaderResponse, PutRequest, PutResponse, RangeRequest, RangeResponse, RangeStreamResponse, RequestOp, ResponseHeader, ResponseOp, SnapshotRequest, SnapshotResponse, SortOrder, SortTarget, StatusRequest, StatusResponse, TxnRequest, TxnResponse, WatchCancelRequest, WatchCreateRequest, WatchProgressRequest, WatchRequest, WatchResponse, WatchService } from './rpc.ts';
export { SnapshotFile } from './snap.ts';
export { SpaceService, UsageReport, UsageRequest, UsageResponse, UsageRow } from './usage.ts';
export { StoredEvent, StoredNode } from './v2-store.ts';
export { PROTO_FILES } from './proto-files.ts';

/** Every gRPC service there is. */
export const SERVICES: readonly ServiceDescriptor[] = [ActivityService, ElectionService, HealthService, LockService, ServerReflectionService, ServerReflectionAlphaService, KVService, WatchService, LeaseService, ClusterService, MaintenanceService, AuthService, SpaceService];
