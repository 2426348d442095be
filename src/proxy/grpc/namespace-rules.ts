/** Per-method rules that add the namespace prefix to requests and strip it from responses. */
import { RpcError } from '../../grpc/index.ts';
import { decoded } from '../../member/api/decoded-request.ts';
import {
  type CampaignResponse,
  type DeleteRangeResponse,
  ElectionService,
  KVService,
  type LeaderKey,
  LeaseService,
  LockService,
  type MessageCodec,
  type MethodDescriptor,
  type PutResponse,
  type RangeResponse,
  type RequestOp,
  type ResponseOp,
  type TxnRequest,
  type TxnResponse,
  WatchService,
} from '../../pb/index.ts';
import type { KeySpace } from './key-space.ts';

/** Rewrites the encoded messages of one method. Throws RpcError for a malformed message. */
export interface MethodRule {
  readonly enter: (request: Uint8Array) => Uint8Array;
  readonly leave: (response: Uint8Array) => Uint8Array;
}

/** The rules by gRPC method path. Methods whose messages contain no keys have no rule. */
export function methodRules(space: KeySpace): ReadonlyMap<string, MethodRule> {
  return new Map([...kvRules(space), ...otherRules(space), ...lockQueueRules(space)]);
}

type Entry = readonly [path: string, rule: MethodRule];

/** Makes a rule from two functions that change decoded messages in place. */
function rule<Request, Response>(
  { path, request, response }: MethodDescriptor<Request, Response>,
  enter: (message: Request) => void,
  leave: (message: Response) => void = () => undefined,
): Entry {
  return [
    path,
    {
      enter: (bytes) => rewrite(request, bytes, 'unary', enter),
      leave: (bytes) => rewrite(response, bytes, 'stream', leave),
    },
  ];
}

function rewrite<T>(
  codec: MessageCodec<T>,
  bytes: Uint8Array,
  from: Parameters<typeof decoded>[2],
  change: (message: T) => void,
): Uint8Array {
  const message = decoded(codec, bytes, from);
  if (message instanceof RpcError) throw message;
  change(message);
  return codec.encode(message);
}

function kvRules(space: KeySpace): Entry[] {
  const { Range, RangeStream, Put, DeleteRange, Txn } = KVService.methods;
  return [
    rule(
      Range,
      (range) => space.enter(range),
      (response) => leaveRange(response, space),
    ),
    rule(
      RangeStream,
      (range) => space.enter(range),
      ({ rangeResponse }) => rangeResponse && leaveRange(rangeResponse, space),
    ),
    rule(
      Put,
      (put) => enterKey(put, space),
      (response) => leavePut(response, space),
    ),
    rule(
      DeleteRange,
      (range) => space.enter(range),
      (response) => leaveDeleteRange(response, space),
    ),
    rule(
      Txn,
      (txn) => enterTxn(txn, space),
      (response) => leaveTxn(response, space),
    ),
  ];
}

function otherRules(space: KeySpace): Entry[] {
  return [
    rule(
      WatchService.methods.Watch,
      ({ createRequest }) => createRequest && space.enter(createRequest),
      (response) => {
        response.events = response.events.map((event) => space.outsideEvent(event));
      },
    ),
    rule(
      LeaseService.methods.LeaseTimeToLive,
      () => undefined,
      (response) => {
        response.keys = response.keys
          .filter((key) => space.has(key))
          .map((key) => space.outside(key));
      },
    ),
  ];
}

/** Rules for locks and elections, whose names are key prefixes. */
function lockQueueRules(space: KeySpace): Entry[] {
  const { Lock, Unlock } = LockService.methods;
  const { Campaign, Proclaim, Leader, Observe, Resign } = ElectionService.methods;
  const enterName = (request: { name: Uint8Array }): void => {
    request.name = space.inside(request.name);
  };
  const enterLeader = ({ leader }: { leader: LeaderKey | undefined }): void => {
    if (leader === undefined) return;
    enterName(leader);
    enterKey(leader, space);
  };
  const leaveLeader = ({ kv }: { kv: { key: Uint8Array } | undefined }): void => {
    if (kv !== undefined) kv.key = space.outside(kv.key);
  };
  return [
    rule(Lock, enterName, (response) => {
      response.key = space.outside(response.key);
    }),
    rule(Unlock, (request) => enterKey(request, space)),
    rule(Campaign, enterName, ({ leader }: CampaignResponse) => {
      if (leader === undefined) return;
      leader.name = space.outside(leader.name);
      leader.key = space.outside(leader.key);
    }),
    rule(Proclaim, enterLeader),
    rule(Leader, enterName, leaveLeader),
    rule(Observe, enterName, leaveLeader),
    rule(Resign, enterLeader),
  ];
}

function enterKey(message: { key: Uint8Array }, space: KeySpace): void {
  message.key = space.insideKey(message.key);
}

function enterTxn({ compare, success, failure }: TxnRequest, space: KeySpace): void {
  for (const each of compare) space.enter(each);
  for (const operation of [...success, ...failure]) enterOperation(operation, space);
}

function enterOperation(operation: RequestOp, space: KeySpace): void {
  const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
  if (requestRange !== undefined) space.enter(requestRange);
  else if (requestPut !== undefined) enterKey(requestPut, space);
  else if (requestDeleteRange !== undefined) space.enter(requestDeleteRange);
  else if (requestTxn !== undefined) enterTxn(requestTxn, space);
}

function leaveTxn({ responses }: TxnResponse, space: KeySpace): void {
  for (const response of responses) leaveOperation(response, space);
}

function leaveOperation(response: ResponseOp, space: KeySpace): void {
  const { responseRange, responsePut, responseDeleteRange, responseTxn } = response;
  if (responseRange !== undefined) leaveRange(responseRange, space);
  else if (responsePut !== undefined) leavePut(responsePut, space);
  else if (responseDeleteRange !== undefined) leaveDeleteRange(responseDeleteRange, space);
  else if (responseTxn !== undefined) leaveTxn(responseTxn, space);
}

function leaveRange(response: RangeResponse, space: KeySpace): void {
  response.kvs = response.kvs.map((kv) => space.outsideKv(kv));
}

function leavePut(response: PutResponse, space: KeySpace): void {
  response.prevKv = response.prevKv && space.outsideKv(response.prevKv);
}

function leaveDeleteRange(response: DeleteRangeResponse, space: KeySpace): void {
  response.prevKvs = response.prevKvs.map((kv) => space.outsideKv(kv));
}
