/** Serves the Activity service, and this member's part of it to the other members. */
import { randomBytes } from 'node:crypto';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { messageOf } from '../../../base/error-text.ts';
import { SerialQueue } from '../../../base/serial-queue.ts';
import { runInTurns } from '../../../base/steps.ts';
import { RpcError, type UnaryCall } from '../../../grpc/index.ts';
import { type Callers, clientOf } from '../../../member/api/callers.ts';
import { type ServiceEntry, unary } from '../../../member/api/decoded-request.ts';
import type { Client } from '../../../member/api/limits/limit.ts';
import type { Limits } from '../../../member/api/limits/limits.ts';
import { unexpectedFailure } from '../../../member/api/rpc-errors.ts';
import { nameOf } from '../../../member/cluster/member.ts';
import type { Config } from '../../../member/config/config.ts';
import {
  ActivityService,
  CloseClientRequest,
  FindAuthorsRequest,
  FindAuthorsResponse,
  LimitViewer,
  ListClientsRequest,
  ListClientsResponse,
  ListLimitsResponse,
  type MethodDescriptor,
} from '../../../pb/index.ts';
import { decodeResponse } from '../../../server/peer/rpc/extension-rpc-client.ts';
import type { Feature, FeatureHost } from '../../feature.ts';
import { AskMembers } from '../ask-members.ts';
import { arranged, checkListing, requestForMembers } from '../client-rows.ts';
import { localLimits, mergeLimits } from '../limit-rows.ts';
import { visibleLimits } from '../limit-visibility.ts';
import { type LocalClientsPorts, localClients } from '../local-clients.ts';
import { PacedRounds } from '../paced-rounds.ts';
import { AuditSearch, newestWrites, rewoundLine } from './audit-search.ts';

const LIST_MS = 2000;
const SEARCH_MS = 10_000;
const LIMITS_PAUSE_MS = 500;
const CHANGES_MAX = 1000;
/** For 20,000 rows with the longest texts. */
const RESPONSE_BYTES_MAX = 48 * 1024 * 1024;

/** The peer requests of this feature. The names are on the wire. */
export type ActivityRpc = 'clients' | 'close-client' | 'authors' | 'limits';

export interface ActivityDependencies
  extends Pick<LocalClientsPorts, 'calls' | 'renewers' | 'connections'> {
  readonly callers: Callers;
  readonly limits: Limits;
  readonly closeConnection: (id: string) => void;
  /** As last reloaded. */
  readonly auditLog: () => Config['auditLog'];
  readonly beginAuditFile: (firstLine: string) => void;
}

export function openActivity(host: FeatureHost, dependencies: ActivityDependencies): Feature {
  const activity = new Activity(host, dependencies);
  const { ListClients, CloseClient, FindAuthors, ListLimits } = ActivityService.methods;
  const respond = (call: UnaryCall, body: Promise<Uint8Array>): void =>
    void body
      .then((bytes) => call.reply(bytes))
      .catch((error: unknown) =>
        call.fail(error instanceof RpcError ? error : unexpectedFailure(error, host.member)),
      );
  const method = <Request extends object, Response>(
    { path, request, response }: MethodDescriptor<Request, Response>,
    serve: (request: Request) => Promise<Response>,
  ): ServiceEntry =>
    unary(path, request, (call, decoded) =>
      respond(
        call,
        serve(decoded).then((result) => response.encode(result)),
      ),
    );
  return {
    peerRequests: activity.members.peerRequests,
    start: () => (dependencies.auditLog() === undefined ? undefined : activity.markRewind()),
    methods: [
      method(ListClients, (request) => activity.list(request)),
      method(CloseClient, (request) => activity.close(request)),
      method(FindAuthors, (request) => activity.findAuthors(request)),
      unary(ListLimits.path, ListLimits.request, (call) =>
        dependencies.callers.admit(
          call,
          (identity) => host.member.auth.staleness(identity),
          (identity) => respond(call, activity.listLimits(clientOf(call, identity))),
        ),
      ),
    ],
  };
}

class Activity {
  readonly members: AskMembers<ActivityRpc>;
  readonly #ports: FeatureHost & ActivityDependencies & LocalClientsPorts;
  /** One search at a time bounds the memory and the open files. */
  readonly #searches = new SerialQueue();
  readonly #limitRounds = new PacedRounds<Uint8Array>(() =>
    sleep(LIMITS_PAUSE_MS, undefined, { ref: false }),
  );

  constructor(host: FeatureHost, dependencies: ActivityDependencies) {
    const { config, member, transport, extensionRpc } = host;
    this.#ports = { ...host, ...dependencies, name: config.name };
    const list = async (body: Uint8Array) =>
      localClients(ListClientsRequest.decode(body), this.#ports);
    this.members = new AskMembers(
      {
        clients: {
          timeoutMs: LIST_MS,
          serve: async (body) => ListClientsResponse.encode(await list(body)),
        },
        'close-client': {
          timeoutMs: LIST_MS,
          serve: (body) => this.#closeHere(CloseClientRequest.decode(body)),
        },
        authors: {
          timeoutMs: SEARCH_MS + LIST_MS,
          serve: (body) => this.#searchHere(FindAuthorsRequest.decode(body)),
        },
        limits: {
          timeoutMs: LIST_MS,
          serve: async (body) => {
            const viewer = LimitViewer.decode(body);
            const status = dependencies.limits.status(viewer.isRoot ? undefined : viewer);
            return ListLimitsResponse.encode(localLimits(status));
          },
        },
      },
      {
        member,
        newTicket: () => randomBytes(16),
        ask: (peer, name, body, timeoutMs) =>
          extensionRpc.ask(peer, name, body, {
            // A member that raft cannot reach either must not hold up an undo for a whole search.
            timeoutMs: transport.activeSince(peer.id) === undefined ? LIST_MS : timeoutMs,
            responseBytesMax: RESPONSE_BYTES_MAX,
          }),
      },
    );
  }

  async list(request: ListClientsRequest): Promise<ListClientsResponse> {
    checkListing(request);
    const { responses: lists, notAsked } = await this.members.askAll(
      'clients',
      ListClientsRequest.encode(requestForMembers(request)),
      (body, from) => decodeResponse(from, ListClientsResponse, body),
    );
    const all = lists.flatMap((list) => list.rows);
    const { rows, more } = await runInTurns(arranged(all, request), nextTurn);
    return { rows, more: more || lists.some((list) => list.more), notAsked };
  }

  async close(request: CloseClientRequest): Promise<object> {
    const { responses, notAsked } = await this.members.askAll(
      'close-client',
      CloseClientRequest.encode(request),
      ({ length }) => length > 0,
    );
    if (responses.includes(true)) return {};
    const others =
      notAsked.length === 0 ? '' : `; not asked: ${notAsked.map(({ name }) => name).join(', ')}`;
    throw new RpcError('NotFound', `no member has an open connection with that ID${others}`);
  }

  async findAuthors(request: FindAuthorsRequest): Promise<FindAuthorsResponse> {
    const { revisions, keys } = request;
    if (Math.max(revisions.length, keys?.limit ?? 0) > CHANGES_MAX)
      throw new RpcError(
        'InvalidArgument',
        `at most ${CHANGES_MAX} revisions can be looked up at once`,
      );
    const { responses: found, notAsked } = await this.members.askAll(
      'authors',
      FindAuthorsRequest.encode(request),
      (body, from) => {
        const response = decodeResponse(from, FindAuthorsResponse, body);
        if (keys !== undefined && !response.searchedKeys)
          response.notAsked.push({
            name: from.name,
            reason: 'it runs 0.12, which cannot search by key',
          });
        return response;
      },
    );
    return {
      changes: found.flatMap(({ changes }) => changes),
      notAsked: [...notAsked, ...found.flatMap((one) => one.notAsked)],
      writes: newestWrites(
        found.flatMap(({ writes }) => writes),
        keys?.limit ?? 0,
      ),
      searchedKeys: keys !== undefined,
    };
  }

  /** Resolves to an encoded response, which the calls of one round share. */
  listLimits(client: Client): Promise<Uint8Array> {
    return this.#limitRounds.join(JSON.stringify(client), async () => {
      const { auth } = this.#ports.member;
      // The permissions of now: the call may have waited for its round.
      const identity = { username: client.user, revision: auth.revision };
      const isRoot = auth.adminDenial(identity) === undefined;
      const access = auth.keyAccess(identity);
      const permissions = auth.permissionsHeld(identity);
      const { responses, notAsked } = await this.members.askAll(
        'limits',
        LimitViewer.encode({ ...client, isRoot }),
        (body, from) => ({
          name: nameOf(from),
          rows: decodeResponse(from, ListLimitsResponse, body).rows,
        }),
      );
      const all = mergeLimits(responses);
      const rows = isRoot ? all : visibleLimits(all, { client, access, permissions });
      const rulesDiffer = rows.some(({ members }) => members.length < responses.length);
      return ListLimitsResponse.encode({ rows, rulesDiffer, notAsked });
    });
  }

  /** To be called when the member has caught up, and before it serves clients. Never rejects. */
  async markRewind(): Promise<void> {
    const { auditLog, member, beginAuditFile, logger } = this.#ports;
    // A disk that hangs must not hold up the start.
    const late = sleep(LIST_MS, undefined, { ref: false });
    const line = await Promise.race([
      rewoundLine(auditLog()?.path ?? '', member.store.currentRevision),
      late,
    ]).catch((error: unknown) => {
      logger.warn('failed to read the end of the audit log', { error });
      return undefined;
    });
    if (line !== undefined) beginAuditFile(line);
  }

  /** Resolves to one byte if this member had the connection. */
  async #closeHere({ id }: CloseClientRequest): Promise<Uint8Array> {
    const { connections, closeConnection, logger } = this.#ports;
    const row = (await connections()).find((one) => one.id === id && id !== '');
    if (row === undefined) return EMPTY_BYTES;
    logger.info('closing a client connection at the request of an operator', {
      remote: row.address,
      user: row.user,
    });
    closeConnection(id);
    return Uint8Array.of(1);
  }

  async #searchHere({ revisions, keys }: FindAuthorsRequest): Promise<Uint8Array> {
    const { auditLog, name } = this.#ports;
    const path = auditLog()?.path;
    const signal = AbortSignal.timeout(SEARCH_MS);
    const search = new AuditSearch(revisions, signal);
    const reason =
      path === undefined
        ? 'it has no audit log'
        : await this.#searches
            .run(async () => {
              await search.run(path);
              if (keys !== undefined) await search.runByKey(path, keys);
            })
            .catch((error: unknown) =>
              signal.aborted ? `the search took over ${SEARCH_MS / 1000} s` : messageOf(error),
            );
    return FindAuthorsResponse.encode({
      changes: search.found.map((change) => ({ ...change, member: name })),
      notAsked: typeof reason === 'string' ? [{ name, reason }] : [],
      writes: search.writes.map(({ change, ...write }) => ({
        ...write,
        change: change && { ...change, member: name },
      })),
      searchedKeys: keys !== undefined,
    });
  }
}
