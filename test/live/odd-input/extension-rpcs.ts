/** The bodies of the peer requests that only etcd-ts has. A new request needs a row, or this fails to compile. */
import type { REDEEM } from '../../../src/features/activity/ask-members.ts';
import type { ActivityRpc } from '../../../src/features/activity/wiring/activity-feature.ts';
import { HEAD_REQUEST } from '../../../src/features/backup/open-series.ts';
import type { StatusRpc } from '../../../src/features/console/api/member-status-handler.ts';
import type { ExtensionRpc } from '../../../src/member/runtime/peers/call-peer.ts';
import * as ofConsole from '../../../src/pb/generated/console.ts';
import * as pb from '../../../src/pb/index.ts';
import { type CallKind, SLOW } from './call-kind.ts';
import { type Draw, isOdd } from './draw.ts';
import { oddJson } from './odd-json.ts';
import { asProtobuf, oddMessage } from './odd-messages.ts';
import { oddText } from './odd-values.ts';

type Codec = pb.MessageCodec<object>;

interface Rpc extends Pick<CallKind, 'rejection' | 'isDisruptive' | 'share'> {
  readonly request: (draw: Draw) => Buffer | string;
  /** Undefined if the response is text. */
  readonly response?: Codec;
}

const text =
  (plausible: (draw: Draw) => string) =>
  (draw: Draw): string =>
    isOdd(draw) ? oddText(draw.random) : plausible(draw);
const message =
  (codec: Codec) =>
  (draw: Draw): Buffer =>
    asProtobuf(draw, oddMessage(draw, codec));

const empty = text(() => '');
const mockId = ({ scene }: Draw): string => scene.mockId.toString(16);
const urls = (draw: Draw): string =>
  isOdd(draw) ? draw.scene.urls.list(draw.random).join() : draw.scene.urls.valid(draw.random);
/** The receiver fetches the request for this ticket from the mock peer. */
const ticket = text(({ scene }) => {
  const sender = Buffer.from(scene.mockId.toString(16).padStart(16, '0'), 'hex');
  return `${sender.toString('latin1')}ticket`;
});

/** Requests name only the mock peer: a real member would send them only about itself. */
export const EXTENSION_RPCS: Readonly<
  Record<ExtensionRpc | StatusRpc | ActivityRpc | typeof REDEEM, Rpc>
> = {
  'log-tail': { request: empty },
  health: { request: empty },
  archived: { request: text(({ random }) => random.pick(['', HEAD_REQUEST])) },
  summary: { request: text(({ random }) => String(random.below(1000))) },
  'send-state': { request: text(mockId), share: SLOW },
  join: { request: urls, rejection: /another learner has not been promoted/ },
  rejoin: {
    request: (draw) => oddJson(draw, { urls: urls(draw), id: 'abc' }),
    rejection: /no member has these peer URLs/,
  },
  report: { request: (draw) => oddJson(draw, { id: mockId(draw), mountPoints: ['/'] }) },
  facts: { request: empty, response: ofConsole.MemberFacts },
  series: { request: message(ofConsole.SeriesRequest), response: ofConsole.SeriesResponse },
  slow: { request: empty, response: ofConsole.SlowRequestsResponse },
  defragment: { request: empty, response: ofConsole.Nothing, share: SLOW },
  'hand-over': {
    request: message(ofConsole.MemberChoice),
    response: ofConsole.Nothing,
    share: SLOW,
    isDisruptive: true,
  },
  clients: { request: ticket, response: pb.ListClientsResponse },
  'close-client': { request: ticket, response: pb.CloseClientResponse },
  authors: { request: ticket, response: pb.FindAuthorsResponse },
  limits: { request: ticket, response: pb.ListLimitsResponse },
  redeem: { request: ticket, response: pb.ListClientsRequest, rejection: /404 page not found/ },
};
