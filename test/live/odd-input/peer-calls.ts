/**
 * Requests for every route of the peer port. They come from the mock peer or from a stranger, and
 * raft obeys none of them as a leader's: whatever can send such a message can break etcd too.
 */
import { ETCD_VERSION } from '../../../src/member/cluster/release.ts';
import * as pb from '../../../src/pb/index.ts';
import { EXTENSION_PREFIX } from '../../../src/server/peer/rpc/extension-rpc-client.ts';
import { PROMOTE_PREFIX } from '../../../src/server/peer/serve/members.ts';
import { PEER_PATHS } from '../../../src/server/peer/serve/peer-http-handler.ts';
import { STREAM_PREFIX } from '../../../src/server/peer/serve/raft-messages.ts';
import { BOUND_PROPOSAL_PATH } from '../../../src/server/peer/wire/bound-proposals.ts';
import { SNAPSHOT_PATH } from '../../../src/server/peer/wire/snapshot-paths.ts';
import { type CallKind, type Listeners, type MemberListeners, SLOW } from './call-kind.ts';
import { type Draw, isOdd, rarely } from './draw.ts';
import type { Header, Request } from './exchange.ts';
import { EXTENSION_RPCS } from './extension-rpcs.ts';
import { type Content, httpRequest, oddHeaderValue } from './odd-http.ts';
import { jsonNumber, jsonText, oddJson } from './odd-json.ts';
import { asProtobuf, oddMessage } from './odd-messages.ts';
import { bytesOf, oddInteger, oddText, percentEncoded } from './odd-values.ts';

/** The two ends of a request. */
interface Link {
  readonly from: bigint;
  readonly to: bigint;
}

interface Route extends Pick<CallKind, 'rejection' | 'isDisruptive' | 'share'> {
  readonly content: (draw: Draw, link: Link) => Partial<Content>;
}

const snapshot: Route = {
  content: (draw, link) => {
    const head = staleMessage(draw, link, pb.MessageType.MsgSnap);
    return { body: Buffer.concat([delimited(head), bytesOf(oddText(draw.random))]) };
  },
  rejection: /failed to save KV snapshot/,
  share: SLOW,
};

const raftMessage: Route = {
  content: (draw, link) => {
    const { random, scene } = draw;
    // This makes the leader send entries and snapshots to the mock peer.
    const alive = { ...link, type: pb.MessageType.MsgHeartbeatResp, term: scene.term };
    if (random.chance(300)) return { body: encoded(alive) };
    const { MsgHeartbeat, MsgApp, MsgPreVote } = pb.MessageType;
    const type = random.pick([MsgHeartbeat, MsgApp, MsgPreVote, random.below(30)]);
    const whole = staleMessage(draw, link, type);
    return { body: isOdd(rarely(draw)) ? whole.subarray(0, -1) : whole };
  },
};

const protobuf = (codec: pb.MessageCodec<object>): Route => ({
  content: (draw) => ({ body: asProtobuf(draw, oddMessage(draw, codec)) }),
});

/** A route that is not listed gets GETs and POSTs with odd text. */
const ROUTES: Readonly<Record<string, Route>> = {
  '/raft': raftMessage,
  [BOUND_PROPOSAL_PATH]: raftMessage,
  [SNAPSHOT_PATH.bbolt]: snapshot,
  [SNAPSHOT_PATH.rows]: snapshot,
  [STREAM_PREFIX]: {
    content: (draw, { from }) => {
      const kind = draw.random.pick(['message', 'msgapp']);
      const target = `${STREAM_PREFIX}${kind}/${segment(draw, from.toString(16))}`;
      return { method: 'GET', target, mayWait: true };
    },
  },
  [PROMOTE_PREFIX]: {
    content: (draw, { from }) => ({ target: PROMOTE_PREFIX + segment(draw, String(from)) }),
    rejection: /in sync with leader/,
  },
  '/members/hashkv': {
    content: (draw) => ({ method: 'GET', body: oddJson(draw, { revision: 0 }) }),
  },
  '/leases': protobuf(pb.LeaseKeepAliveRequest),
  '/leases/internal': protobuf(pb.LeaseInternalRequest),
  ...Object.fromEntries(
    Object.entries(EXTENSION_RPCS).map(([name, rpc]): [string, Route] => [
      EXTENSION_PREFIX + name,
      { ...rpc, content: (draw) => ({ body: rpc.request(draw) }) },
    ]),
  ),
  [EXTENSION_PREFIX]: {
    content: ({ random }) => ({ target: EXTENSION_PREFIX + percentEncoded(oddText(random)) }),
    rejection: /404 page not found/,
  },
};

const UNLISTED: Route = {
  content: (draw) => (isOdd(draw) ? { body: oddText(draw.random) } : { method: 'GET' }),
};

export function peerCalls(): CallKind[] {
  return [...new Set([...PEER_PATHS, ...Object.keys(ROUTES)])].map((path) => {
    const { content, ...traits } = ROUTES[path] ?? UNLISTED;
    return {
      ...traits,
      subject: `peer ${path}`,
      via: 'peer',
      generate: (draw, all) => {
        const { random, scene } = draw;
        // A member dials the URLs that a stranger sends, in order to respond.
        const from = isOdd(draw) ? BigInt(1 + random.below(1000)) : scene.mockId;
        const at = random.chance(500) ? scene.leaderAt : random.below(scene.voters.length);
        const link = { from, to: scene.voters[at] ?? 0n };
        return peerRequest(draw, all, link, { target: path, ...content(draw, link) });
      },
    };
  });
}

/**
 * The proposals by which the mock peer publishes its name and client URLs, and changes its peer URLs.
 * They bypass the checks of the API, as those of an etcd member do.
 */
export function publications(mockUrl: string): CallKind[] {
  const kind = (subject: string, entry: (draw: Draw) => Partial<pb.Entry>): CallKind => ({
    subject,
    via: 'proposal',
    hasOneMistake: true,
    generate: (draw, all) => {
      const { mockId, voters, leaderAt } = draw.scene;
      const link = { from: mockId, to: voters[leaderAt] ?? 0n };
      const entries = [pb.Entry.create(entry(draw))];
      const body = encoded({ ...link, type: pb.MessageType.MsgProp, entries });
      return peerRequest(draw, all, link, { target: '/raft', body });
    },
  });
  return [
    kind('attributes', (draw) => ({ data: attributes(draw) })),
    kind('attributes as etcd 3.5 sends them', (draw) => ({ data: v2Attributes(draw) })),
    kind('peer URLs', ({ random, scene }) => {
      // A member tries one after the other, until it reaches the mock peer.
      const peerURLs = [...Array.from({ length: 12 }, () => scene.urls.odd(random)), mockUrl];
      const member = { id: jsonNumber(scene.mockId), peerURLs, isLearner: true };
      const data = pb.ConfChange.encode({
        id: BigInt(random.below(2 ** 32)),
        type: pb.ConfChangeType.ConfChangeUpdateNode,
        nodeId: scene.mockId,
        context: bytesOf(jsonText(member)),
      });
      return { type: pb.EntryType.EntryConfChange, data };
    }),
  ];
}

function attributes(draw: Draw): Uint8Array {
  const { random, scene } = draw;
  const field = (codec: pb.MessageCodec<object>, name: string): pb.FieldDescriptor =>
    codec.fields.find((one) => one.name === name) as pb.FieldDescriptor;
  const own = [
    [field(pb.Attributes, 'name'), [oddText(random)]],
    [field(pb.Attributes, 'clientUrls'), scene.urls.list(random)],
  ] as const;
  const request = [
    [field(pb.ClusterMemberAttrSetRequest, 'memberID'), [scene.mockId]],
    [field(pb.ClusterMemberAttrSetRequest, 'memberAttributes'), [own]],
  ] as const;
  return asProtobuf(draw, [[field(pb.InternalRaftRequest, 'clusterMemberAttrSet'), [request]]]);
}

function v2Attributes({ random, scene }: Draw): Uint8Array {
  const json = jsonText({ name: oddText(random), clientURLs: scene.urls.list(random) });
  const path = `/0/members/${scene.mockId.toString(16)}/attributes`;
  const val = bytesOf(json).toString();
  return pb.V2Request.encode(pb.V2Request.create({ ID: 1n, method: 'PUT', path, val }));
}

function peerRequest(
  draw: Draw,
  { members }: Listeners,
  { from, to }: Link,
  content: Partial<Content> & Pick<Content, 'target'>,
): Request {
  const { random, scene } = draw;
  const usual: Header[] = [
    ['x-etcd-cluster-id', scene.clusterId.toString(16)],
    ['x-server-from', from.toString(16)],
    ['x-raft-to', to.toString(16)],
    ['x-server-version', ETCD_VERSION],
    ['x-min-cluster-version', '3.0.0'],
    ['x-etcd-ts-failover', random.pick(['0', '1'])],
  ];
  const urls = isOdd(draw) ? oddHeaderValue(draw, 'x-peerurls') : scene.urls.valid(random);
  const headers: Header[] = [...usual, ['x-peerurls', urls]];
  const { peer } = members[scene.voters.indexOf(to)] as MemberListeners;
  const protocol = random.chance(200) && draw.oddness > 0 ? 'HTTP/2' : 'HTTP/1.1';
  const mayWait = content.mayWait === true || urls.includes('\n');
  return httpRequest(draw, peer, { method: 'POST', headers, protocol, ...content, mayWait });
}

function segment(draw: Draw, usual: string): string {
  return isOdd(rarely(draw)) ? percentEncoded(oddText(draw.random)) : usual;
}

function encoded(message: Partial<pb.Message>): Buffer {
  return Buffer.from(pb.Message.encode(pb.Message.create(message)));
}

/** Term 1 has ended before any member serves, so raft at most responds with its own term. */
function staleMessage(draw: Draw, link: Link, type: number): Buffer {
  const counter = (): number =>
    isOdd(draw) ? Number(BigInt.asUintN(53, oddInteger(draw.random))) : 1;
  const metadata = pb.SnapshotMetadata.create({ index: counter(), term: 1 });
  return encoded({
    ...link,
    type,
    term: 1,
    logTerm: counter(),
    index: counter(),
    commit: counter(),
    snapshot: type === pb.MessageType.MsgSnap ? pb.Snapshot.create({ metadata }) : undefined,
  });
}

/** With the length prefix of a stream or a snapshot. */
export function delimited(message: Uint8Array): Buffer {
  const length = Buffer.alloc(8);
  length.writeUInt32BE(message.length, 4);
  return Buffer.concat([length, message]);
}
