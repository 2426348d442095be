/**
 * Runs a root user's request on every member. A peer port may be open to anyone, so a member does not
 * take such a request from it. It is sent only a ticket, and fetches the request for that ticket from
 * the peer URL that the member list has for the sender.
 */
import { concatBytes, equalBytes, fromLatin1, latin1, u64BeBytes } from '../../base/bytes.ts';
import { messageOf } from '../../base/error-text.ts';
import { RpcError } from '../../grpc/index.ts';
import { type ClusterMember, nameOf } from '../../member/cluster/member.ts';
import type { MemberView } from '../../member/runtime/member-view.ts';
import type { UnaskedMember } from '../../pb/index.ts';

export interface AskMembersPorts {
  readonly member: Pick<MemberView, 'cluster'>;
  /** Rejects with RpcError, whose code is Unimplemented if the peer does not know `name`. */
  readonly ask: (
    peer: ClusterMember,
    name: string,
    body: Uint8Array,
    timeoutMs: number,
  ) => Promise<Uint8Array>;
  /** Returns bytes that cannot be guessed. */
  readonly newTicket: () => Uint8Array;
}

export interface MemberRequest {
  readonly serve: (request: Uint8Array) => Promise<Uint8Array>;
  readonly timeoutMs: number;
}

/** On the wire, as are the names of the requests. */
export const REDEEM = 'redeem';
const ID_BYTES = 8;

export class AskMembers<Name extends string> {
  readonly #requests: Readonly<Record<Name, MemberRequest>>;
  readonly #ports: AskMembersPorts;
  /** The requests in flight, by name and ticket. */
  readonly #pending = new Map<string, Uint8Array>();

  constructor(requests: Readonly<Record<Name, MemberRequest>>, ports: AskMembersPorts) {
    this.#requests = requests;
    this.#ports = ports;
  }

  get peerRequests(): Record<string, (body: Uint8Array) => Promise<Uint8Array | undefined>> {
    const names = Object.keys(this.#requests) as Name[];
    return {
      ...Object.fromEntries(
        names.map((name) => [name, (body: Uint8Array) => this.#serve(name, body)]),
      ),
      [REDEEM]: async (body) => this.#pending.get(latin1(body)),
    };
  }

  /** `decode` throws for an invalid response, whose member then counts as not asked. */
  async askAll<T>(
    name: Name,
    request: Uint8Array,
    decode: (body: Uint8Array, from: ClusterMember) => T,
  ): Promise<{ responses: T[]; notAsked: UnaskedMember[] }> {
    const { members, localId } = this.#ports.member.cluster;
    const notAsked: UnaskedMember[] = [];
    const responses = members.map(async (member): Promise<T[]> => {
      if (member.id === localId) return [decode(await this.#requests[name].serve(request), member)];
      try {
        return [decode(await this.#askPeer(member, name, request), member)];
      } catch (error) {
        const isUnknown = error instanceof RpcError && error.code === 'Unimplemented';
        const reason = isUnknown ? 'it runs etcd, or an older etcd-ts' : messageOf(error);
        notAsked.push({ name: nameOf(member), reason });
        return [];
      }
    });
    return { responses: (await Promise.all(responses)).flat(), notAsked };
  }

  async #askPeer(peer: ClusterMember, name: Name, request: Uint8Array): Promise<Uint8Array> {
    const { member, ask, newTicket } = this.#ports;
    const ticket = newTicket();
    this.#pending.set(name + latin1(ticket), request);
    const body = concatBytes([u64BeBytes(member.cluster.localId), ticket]);
    return ask(peer, name, body, this.#requests[name].timeoutMs).finally(() =>
      this.#pending.delete(name + latin1(ticket)),
    );
  }

  async #serve(name: Name, body: Uint8Array): Promise<Uint8Array | undefined> {
    const { member, ask } = this.#ports;
    const sender = member.cluster.members.find(({ id }) =>
      equalBytes(u64BeBytes(id), body.subarray(0, ID_BYTES)),
    );
    const claim = fromLatin1(name + latin1(body.subarray(ID_BYTES)));
    const request = sender && (await ask(sender, REDEEM, claim, this.#requests[name].timeoutMs));
    return request && this.#requests[name].serve(request);
  }
}
