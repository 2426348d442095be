/** `/v2/keys`: reads, writes and watches on the v2 store. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { latin1 } from '../../../base/bytes.ts';
import { CodedError } from '../../../base/coded-error.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { hexId } from '../../../member/cluster/member.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import { sendText } from '../../../server/http/responses.ts';
import { isRemoval, TreeError } from '../../../v2/index.ts';
import type { SharedTree, WriteOutcome } from '../replicated-tree.ts';
import { V2UnavailableError } from '../unavailable-error.ts';
import { hasForm, readBody } from './body.ts';
import type { Permit, V2Callers } from './caller.ts';
import { type Contain, containerFor, type ReportBug } from './contain.ts';
import { parseForm } from './form.ts';
import { fromTreeError, keysError, sendKeysError } from './keys-error.ts';
import { eventJson, KEYS_DIRECTORY, readJson } from './keys-json.ts';
import { type KeysRequest, parseKeysRequest } from './keys-request.ts';
import { serveV2Watch } from './keys-watch.ts';
import { sendBody } from './long-body.ts';

const METHODS = ['HEAD', 'GET', 'PUT', 'POST', 'DELETE'];
/** Maximum directory depth of a key. Each level is a row of one transaction. */
const DEPTH_MAX = 1000;
/** Limit on key length times depth, since each ancestor is stored under its full path. */
const PATH_BYTES_MAX: number = 4 * 1024 * 1024;

export interface KeysPorts {
  readonly tree: SharedTree;
  readonly member: Pick<MemberView, 'cluster' | 'raft'>;
  /** Maps a cluster error to the text that clients receive. */
  readonly failureText: (error: CodedError<string>) => string;
  readonly callers: Pick<V2Callers, 'permitFor'>;
  readonly reportBug: ReportBug;
}

/** A request, its response and its key, such as `/foo`, or `/` for the root. */
export interface KeysExchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly key: string;
  /** The key as sent, including a trailing slash. Permission checks use this form. */
  readonly sentKey: string;
  /** The query string including `?`, or empty. */
  readonly search: string;
}

interface Reply {
  readonly response: ServerResponse;
  readonly contain: Contain;
  readonly fail: (error: unknown) => void;
}

export class KeysHandler {
  readonly #ports: KeysPorts;

  constructor(ports: KeysPorts) {
    this.#ports = ports;
  }

  serve(exchange: KeysExchange): void {
    const { request, response } = exchange;
    if (!METHODS.includes(request.method ?? '')) {
      response.setHeader('Allow', METHODS.join(','));
      sendText(response, 405, 'Method Not Allowed\n');
      return;
    }
    response.setHeader('X-Etcd-Cluster-Id', hexId(this.#ports.member.cluster.id));
    const contain = containerFor(response, this.#ports.reportBug);
    const fail = contain((error: unknown) => this.#fail(response, error));
    const reply = { response, contain, fail };
    // Until the replica has loaded, auth would appear to be disabled.
    const proceed = (body?: string): void =>
      this.#ports.tree.whenReady(
        contain(() => this.#parseAndAuthorize(exchange, body, reply)),
        reply.fail,
      );
    if (!hasForm(request)) return proceed();
    readBody(
      request,
      contain((body) => {
        if (body === undefined) sendKeysError(response, keysError(210, 'http: POST too large'));
        else proceed(body);
      }),
    );
  }

  #parseAndAuthorize(exchange: KeysExchange, body: string | undefined, reply: Reply): void {
    const { request, response, key, sentKey, search } = exchange;
    const { tree, callers } = this.#ports;
    const { method = '' } = request;
    const path = key === '/' ? KEYS_DIRECTORY : KEYS_DIRECTORY + key;
    const depth = path.split('/').length;
    const depthMax = Math.min(DEPTH_MAX, Math.floor(PATH_BYTES_MAX / path.length));
    if (depth > depthMax) {
      const text = `a key of this length can be at most ${depthMax} directories deep`;
      return sendKeysError(response, keysError(209, text));
    }
    const parsed = parseKeysRequest({
      method,
      path,
      query: parseForm(search.slice(1)),
      body: body === undefined ? undefined : parseForm(body),
      nowNs: tree.nowNs,
    });
    if ('cause' in parsed) return sendKeysError(response, parsed);
    const { isRecursive } = parsed;
    const access = { key: sentKey, isWrite: parsed.write !== undefined, isRecursive };
    const execute = (permit: Permit): void => this.#execute(reply, path, parsed, permit);
    const permit = callers.permitFor(request, access);
    if (!(permit instanceof Promise)) execute(permit);
    else permit.then(execute).catch(reply.fail);
  }

  #execute(reply: Reply, path: string, parsed: KeysRequest, permit: Permit): void {
    const { tree } = this.#ports;
    const { response, contain, fail } = reply;
    const { write, isQuorum } = parsed;
    if (!permit()) return deny(response);
    if (write !== undefined)
      return tree.write(
        write,
        contain((outcome) => this.#sendWriteResult(response, parsed, outcome)),
      );
    // A read may wait, and must not show what was written after its permission ended.
    const read = contain(() =>
      permit() ? this.#read(reply, path, parsed, permit) : deny(response),
    );
    if (isQuorum) tree.whenCurrent(read, fail);
    else tree.whenReady(read, fail);
  }

  #read(reply: Reply, path: string, parsed: KeysRequest, permit: Permit): Promise<void> | void {
    const { response } = reply;
    const { replica, nowNs } = this.#ports.tree;
    if (response.destroyed) return;
    try {
      if (parsed.isWait && !parsed.isQuorum) return this.#wait(reply, path, parsed, permit);
      const listing = replica.list(path, { ...parsed, nowNs });
      this.#setSuccessHeaders(response, replica.index);
      return sendBody(response, readJson(listing));
    } catch (error) {
      if (!(error instanceof TreeError)) throw error;
      sendKeysError(response, fromTreeError(error), replica.index);
    }
  }

  #wait(
    { response, contain }: Reply,
    path: string,
    parsed: KeysRequest,
    isPermitted: Permit,
  ): void {
    const { replica } = this.#ports.tree;
    const { isRecursive, isStream, waitIndex: since } = parsed;
    const begin = (): void => this.#setSuccessHeaders(response, replica.index);
    serveV2Watch(response, replica, {
      path,
      isRecursive,
      isStream,
      since,
      begin,
      contain,
      isPermitted,
    });
  }

  #sendWriteResult(
    response: ServerResponse,
    { hidesNode }: KeysRequest,
    outcome: WriteOutcome,
  ): void {
    const { replica } = this.#ports.tree;
    if (outcome instanceof TreeError)
      return sendKeysError(response, fromTreeError(outcome), replica.index);
    if (outcome instanceof CodedError) return this.#fail(response, outcome);
    const { action, node, prevNode } = outcome;
    const isNew = action === 'create' || (action === 'set' && prevNode === undefined);
    response.statusCode = isNew ? 201 : 200;
    this.#setSuccessHeaders(response, node.modifiedIndex);
    const isShort = hidesNode && !isRemoval(outcome);
    response.end(isShort ? `{"action":"${action}"}\n` : eventJson(outcome));
  }

  #setSuccessHeaders(response: ServerResponse, index: number): void {
    const { raft } = this.#ports.member;
    response.setHeader('Content-Type', 'application/json');
    response.setHeader('X-Etcd-Index', String(index));
    response.setHeader('X-Raft-Index', String(raft.committedIndex));
    response.setHeader('X-Raft-Term', String(raft.term));
  }

  #fail(response: ServerResponse, error: unknown): void {
    if (!(error instanceof CodedError)) throw error;
    const text =
      error instanceof V2UnavailableError ? error.message : this.#ports.failureText(error);
    const number = error.code === 'SERVER_OVER_QUOTA' ? 111 : 300;
    sendKeysError(response, keysError(number, latin1(utf8Bytes(text))));
  }
}

function deny(response: ServerResponse): void {
  sendKeysError(response, keysError(110, 'Insufficient credentials'));
}
