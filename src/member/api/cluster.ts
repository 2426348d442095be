/** The Cluster service: lists, adds, removes, updates and promotes members. */
import type { UnaryCall } from '../../grpc/index.ts';
import {
  MemberAddRequest,
  MemberAddResponse,
  MemberListRequest,
  MemberListResponse,
  Member as MemberMessage,
  MemberPromoteRequest,
  MemberPromoteResponse,
  MemberRemoveRequest,
  MemberRemoveResponse,
  MemberUpdateRequest,
  MemberUpdateResponse,
  ResponseHeader,
} from '../../pb/index.ts';
import type { ClusterMember } from '../cluster/member.ts';
import { ConfigError } from '../config/errors.ts';
import { findUrlMistake, memberUrlTexts } from '../config/member-url.ts';
import type { MemberView } from '../runtime/member-view.ts';
import type { ReconfigurationDone } from '../runtime/peers/reconfiguration.ts';
import { tokenOf } from './callers.ts';
import { type ServiceEntry, unary } from './decoded-request.ts';
import { failureOf, rpcFailure } from './rpc-errors.ts';

export function clusterService(member: MemberView): ServiceEntry[] {
  const { reconfiguration } = member;
  return [
    unary('/etcdserverpb.Cluster/MemberList', MemberListRequest, (call, request) =>
      memberList(call, request, member),
    ),
    unary('/etcdserverpb.Cluster/MemberAdd', MemberAddRequest, (call, request) =>
      memberAdd(call, request, member),
    ),
    unary('/etcdserverpb.Cluster/MemberRemove', MemberRemoveRequest, (call, { ID }) =>
      reconfiguration.remove(ID, responder(call, member, MemberRemoveResponse), call),
    ),
    unary('/etcdserverpb.Cluster/MemberUpdate', MemberUpdateRequest, (call, request) => {
      const done = responder(call, member, MemberUpdateResponse);
      const urls = readUrls(call, request.peerURLs);
      // The URLs are validated, but proposed as given. etcd does not validate them, and its other
      // members then crash on an invalid URL.
      if (urls !== undefined)
        reconfiguration.updatePeerURLs(request.ID, request.peerURLs, done, call);
    }),
    unary('/etcdserverpb.Cluster/MemberPromote', MemberPromoteRequest, (call, { ID }) =>
      reconfiguration.promote(ID, responder(call, member, MemberPromoteResponse), tokenOf(call)),
    ),
  ];
}

function memberList(call: UnaryCall, request: MemberListRequest, member: MemberView): void {
  const run = (): void => {
    const members = member.cluster.members.map(toMessage);
    call.reply(MemberListResponse.encode({ header: header(member), members }));
  };
  if (request.linearizable) {
    member.linearizable({ call, run, fail: (error) => call.fail(rpcFailure(error)) });
  } else {
    run();
  }
}

function memberAdd(call: UnaryCall, request: MemberAddRequest, member: MemberView): void {
  const urls = readUrls(call, request.peerURLs);
  if (urls === undefined) return;
  const { reconfiguration } = member;
  const added = reconfiguration.newMember(urls, request.isLearner);
  const encode = (response: MembershipResponse): Uint8Array =>
    MemberAddResponse.encode({ ...response, member: toMessage(added) });
  reconfiguration.add(added, responder(call, member, { encode }), call);
}

/** Validates and normalizes peer URLs. If one is invalid, fails the call and returns undefined. */
function readUrls(call: UnaryCall, peerURLs: readonly string[]): string[] | undefined {
  const { code, message } = failureOf('API_BAD_MEMBER_URLS');
  try {
    const urls = memberUrlTexts(peerURLs);
    const mistake = findUrlMistake(urls);
    if (mistake === undefined) return urls;
    call.fail({ code, message: `${message}: ${mistake}` });
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    call.fail({ code, message });
  }
  return undefined;
}

/** The fields that all responses to membership changes share. */
interface MembershipResponse {
  header: ResponseHeader;
  members: MemberMessage[];
}

function responder(
  call: UnaryCall,
  member: MemberView,
  codec: { encode(response: MembershipResponse): Uint8Array },
): ReconfigurationDone {
  return (outcome) => {
    if (outcome.error !== undefined) {
      call.fail(rpcFailure(outcome.error));
    } else {
      const members = outcome.members.map(toMessage);
      call.reply(codec.encode({ header: header(member), members }));
    }
  };
}

/** The header for responses of this service, which carry no revision. */
function header({ cluster, raft }: MemberView): ResponseHeader {
  const { id: clusterId, localId: memberId } = cluster;
  return ResponseHeader.create({ clusterId, memberId, raftTerm: raft.term });
}

function toMessage(member: ClusterMember): MemberMessage {
  return MemberMessage.create({
    ID: member.id,
    name: member.name,
    peerURLs: [...member.peerURLs],
    clientURLs: [...member.clientURLs],
    isLearner: member.isLearner,
  });
}
