/** `/v2/members` and `/v2/machines`: lists and changes the cluster membership. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { fromLatin1 } from '../../../base/bytes.ts';
import { CodedError } from '../../../base/coded-error.ts';
import type { MemberId } from '../../../base/ids.ts';
import { utf8Text } from '../../../base/utf8.ts';
import { type ClusterMember, goJson, hexId } from '../../../member/cluster/member.ts';
import { MembershipError } from '../../../member/cluster/membership-error.ts';
import { ConfigError } from '../../../member/config/errors.ts';
import { findUrlMistake, memberUrlTexts } from '../../../member/config/member-url.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import type { ReconfigurationDone } from '../../../member/runtime/peers/reconfiguration.ts';
import { sendText } from '../../../server/http/responses.ts';
import { readBody } from './body.ts';
import type { V2Callers } from './caller.ts';
import { type Contain, containerFor, type ReportBug } from './contain.ts';
import { sendEmpty, sendServerError, sendV2Json, sendV2Message } from './v2-responses.ts';

export const MEMBERS_PATH = '/v2/members';

export interface MembersExchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** The path after {@link MEMBERS_PATH}, without leading or trailing slashes. */
  readonly name: string;
}

type Member = Pick<MemberView, 'auth' | 'cluster' | 'raft' | 'reconfiguration'>;

export class MembersHandler {
  readonly #member: Member;
  readonly #callers: Pick<V2Callers, 'isRoot'>;
  readonly #reportBug: ReportBug;

  constructor(member: Member, callers: Pick<V2Callers, 'isRoot'>, reportBug: ReportBug) {
    this.#reportBug = reportBug;
    this.#member = member;
    this.#callers = callers;
  }

  serve(exchange: MembersExchange): void {
    const { request, response, name } = exchange;
    response.setHeader('X-Etcd-Cluster-Id', hexId(this.#member.cluster.id));
    if (request.method === 'GET' || request.method === 'HEAD') return this.#get(response, name);
    const contain = this.#container(response);
    this.#callers.isRoot(request).then(
      contain((isRoot) => {
        if (isRoot) this.#change(exchange);
        else sendV2Message(response, 401, 'Insufficient credentials');
      }),
      contain((error: Error) => this.#fail(response, error)),
    );
  }

  #container(response: ServerResponse): Contain {
    return containerFor(response, this.#reportBug);
  }

  #change(exchange: MembersExchange): void {
    const { request, response } = exchange;
    // v3 auth reserves the membership for its root, whom no v2 caller can be. The response is etcd's.
    const unlessV3Auth = (change: () => void): void =>
      this.#member.auth.isEnabled ? sendServerError(response) : change();
    switch (request.method) {
      case 'POST':
        return this.#withUrls(exchange, (urls) => unlessV3Auth(() => this.#add(response, urls)));
      case 'PUT':
        return this.#withMember(exchange, (id) =>
          this.#withUrls(exchange, (urls) => unlessV3Auth(() => this.#update(response, id, urls))),
        );
      case 'DELETE':
        return this.#withMember(exchange, (id) => unlessV3Auth(() => this.#remove(response, id)));
      default:
        return rejectMethod(response, 'HEAD,GET,POST,PUT,DELETE');
    }
  }

  /** Client URLs of all members. */
  serveMachines({ method }: IncomingMessage, response: ServerResponse): void {
    if (method !== 'GET' && method !== 'HEAD') return rejectMethod(response, 'GET,HEAD');
    const urls = this.#member.cluster.members.flatMap(({ clientURLs }) => clientURLs);
    response.setHeader('Content-Type', 'text/plain; charset=utf-8');
    response.end([...urls].sort().join(', '));
  }

  #get(response: ServerResponse, name: string): void {
    const { cluster, raft } = this.#member;
    if (name === '') {
      const members = cluster.members.map(memberJson).join(',');
      return sendV2Json(response, 200, `{"members":[${members}]}\n`);
    }
    if (name !== 'leader') return sendV2Message(response, 404, 'Not found');
    const leader = cluster.member(raft.leader);
    if (leader === undefined) sendV2Message(response, 503, 'During election');
    else sendV2Json(response, 200, `${memberJson(leader)}\n`);
  }

  #add(response: ServerResponse, urls: readonly string[]): void {
    const { reconfiguration } = this.#member;
    const added = reconfiguration.newMember(urls, false);
    reconfiguration.add(
      added,
      this.#container(response)((outcome) => {
        if (outcome.error === undefined) sendV2Json(response, 201, `${memberJson(added)}\n`);
        else this.#fail(response, outcome.error);
      }),
    );
  }

  #update(response: ServerResponse, id: MemberId, urls: readonly string[]): void {
    const { reconfiguration } = this.#member;
    reconfiguration.updatePeerURLs(id, urls, this.#respondWhenDone(response, id, false));
  }

  #remove(response: ServerResponse, id: MemberId): void {
    this.#member.reconfiguration.remove(id, this.#respondWhenDone(response, id, true));
  }

  #respondWhenDone(
    response: ServerResponse,
    id: MemberId,
    isRemoval: boolean,
  ): ReconfigurationDone {
    return this.#container(response)(({ error }) => {
      const code = error instanceof MembershipError ? error.code : undefined;
      if (error === undefined) sendEmpty(response, 204);
      else if (code === 'MEMBERSHIP_ID_NOT_FOUND') sendNoSuchMember(response, hexId(id));
      else if (code === 'MEMBERSHIP_ID_REMOVED' && isRemoval)
        sendV2Message(response, 410, `Member permanently removed: ${hexId(id)}`);
      else this.#fail(response, error);
    });
  }

  #fail(response: ServerResponse, error: Error): void {
    const code = error instanceof MembershipError ? error.code : undefined;
    if (code === 'MEMBERSHIP_ID_EXISTS') sendV2Message(response, 409, 'membership: ID exists');
    else if (code === 'MEMBERSHIP_PEER_URL_EXISTS')
      sendV2Message(response, 409, 'membership: peerURL exists');
    else if (error instanceof CodedError) sendServerError(response, error);
    else throw error;
  }

  /** Calls `next` with the member ID in the path, or sends an error if it is invalid. */
  #withMember({ response, name }: MembersExchange, next: (id: MemberId) => void): void {
    if (name === '') return rejectMethod(response, 'HEAD,GET,POST,PUT,DELETE');
    if (/^[\da-f]{1,16}$/i.test(name)) next(BigInt(`0x${name}`));
    else sendNoSuchMember(response, name);
  }

  /** Calls `next` with the peer URLs in the body, or sends an error if they are invalid. */
  #withUrls({ request, response }: MembersExchange, next: (urls: string[]) => void): void {
    const type = request.headers['content-type'] ?? '';
    if (type !== 'application/json') {
      const text = `Bad Content-Type ${type}, accept application/json`;
      return sendV2Message(response, 415, text);
    }
    readBody(
      request,
      this.#container(response)((body: string | undefined = '') => {
        const urls = peerUrlsOf(body);
        if (typeof urls === 'string') return sendV2Message(response, 400, urls);
        try {
          const texts = memberUrlTexts(urls);
          const mistake = findUrlMistake(texts);
          if (mistake === undefined) next(texts);
          else sendV2Message(response, 400, mistake);
        } catch (error) {
          if (!(error instanceof ConfigError)) throw error;
          sendV2Message(response, 400, error.message);
        }
      }),
    );
  }
}

function memberJson({ id, name, peerURLs, clientURLs }: ClusterMember): string {
  return goJson({ id: hexId(id), name, peerURLs, clientURLs });
}

function sendNoSuchMember(response: ServerResponse, id: string): void {
  sendV2Message(response, 404, `No such member: ${id}`);
}

function rejectMethod(response: ServerResponse, allowed: string): void {
  response.setHeader('Allow', allowed);
  sendText(response, 405, 'Method Not Allowed\n');
}

/**
 * Parses a body such as `{"peerURLs":["http://10.0.0.4:2380"]}`. Returns the URLs or an error text.
 * Common errors use the wording of Go's JSON decoder.
 */
function peerUrlsOf(body: string): string[] | string {
  const text = utf8Text(fromLatin1(body)) ?? '';
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (error) {
    const truncatedPattern = /end of (?:JSON input|data)|Unterminated|Expected property name/i;
    const reason = error instanceof SyntaxError ? error.message : String(error);
    return truncatedPattern.test(reason) ? 'unexpected end of JSON input' : reason;
  }
  const urls = (document as { peerURLs?: unknown } | null)?.peerURLs ?? [];
  const isList = Array.isArray(urls) && urls.every((url) => typeof url === 'string');
  return isList ? urls : 'json: cannot unmarshal peerURLs into a list of strings';
}
