/** `/v2/keys`: reads, writes and waits for what the tree of the v2 API holds. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { CodedError } from '../../../base/coded-error.ts';
import { isRemoval, TreeError } from '../../../v2/index.ts';
import { hexId } from '../../cluster/member.ts';
import type { MemberView } from '../../member/member-view.ts';
import type { SharedTree, WriteOutcome } from '../../v2/replicated-tree.ts';
import { sendText } from '../answers.ts';
import { hasForm, readBody } from './body.ts';
import type { V2Callers } from './caller.ts';
import { parseForm } from './form.ts';
import { answerError, keysError, refusal } from './keys-error.ts';
import { eventJson, KEYS_DIRECTORY, readJson } from './keys-json.ts';
import { type KeysRequest, parseKeysRequest } from './keys-request.ts';
import { answerEvents } from './keys-watch.ts';

const METHODS = ['HEAD', 'GET', 'PUT', 'POST', 'DELETE'];
/** Directories above a key. More would take more of the stack than there is. */
const DEPTH_MAX = 1000;
/** A key's length times its depth: each directory above it is stored under its whole path. */
const PATH_BYTES_MAX: number = 4 * 1024 * 1024;

export interface KeysPorts {
  readonly tree: SharedTree;
  readonly member: Pick<MemberView, 'cluster' | 'raft'>;
  /** The text that clients get for a failure of the cluster. */
  readonly failureText: (error: CodedError<string>) => string;
  readonly auth: { readonly isEnabled: boolean };
  readonly callers: Pick<V2Callers, 'mayUse'>;
}

/** A request to be answered, with its key: `/foo`, or `/` for all. */
export interface KeysExchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly key: string;
  /** The same as it was sent, maybe with a slash at its end: rights are looked up by that. */
  readonly sentKey: string;
  /** From the question mark on; empty without any. */
  readonly search: string;
}

export class KeysHandler {
  readonly #ports: KeysPorts;

  constructor(ports: KeysPorts) {
    this.#ports = ports;
  }

  answer(exchange: KeysExchange): void {
    const { request, response } = exchange;
    if (!METHODS.includes(request.method ?? '')) {
      response.setHeader('Allow', METHODS.join(','));
      sendText(response, 405, 'Method Not Allowed\n');
      return;
    }
    response.setHeader('X-Etcd-Cluster-Id', hexId(this.#ports.member.cluster.id));
    if (!hasForm(request)) return this.#carryOut(exchange, undefined);
    readBody(request, (body) => {
      if (body === undefined) answerError(response, keysError(210, 'http: POST too large'));
      else this.#carryOut(exchange, body);
    });
  }

  #carryOut(exchange: KeysExchange, body: string | undefined): void {
    const { request, response, key, sentKey, search } = exchange;
    const { tree, auth, callers } = this.#ports;
    const { method = '' } = request;
    const path = key === '/' ? KEYS_DIRECTORY : KEYS_DIRECTORY + key;
    const depth = path.split('/').length;
    const depthMax = Math.min(DEPTH_MAX, Math.floor(PATH_BYTES_MAX / path.length));
    if (depth > depthMax) {
      const text = `a key of this length can be at most ${depthMax} directories deep`;
      return answerError(response, keysError(209, text));
    }
    const wanted = parseKeysRequest({
      method,
      path,
      query: parseForm(search.slice(1)),
      body: body === undefined ? undefined : parseForm(body),
      nowNs: tree.nowNs,
    });
    if ('cause' in wanted) return answerError(response, wanted);
    if (!auth.isEnabled) return this.#answer(response, path, wanted);
    const { isRecursive } = wanted;
    const access = { key: sentKey, isWrite: wanted.write !== undefined, isRecursive };
    callers.mayUse(request, access).then(
      (mayUse) => {
        if (mayUse) this.#answer(response, path, wanted);
        else answerError(response, keysError(110, 'Insufficient credentials'));
      },
      (error: CodedError<string>) => this.#fail(response, error),
    );
  }

  #answer(response: ServerResponse, path: string, wanted: KeysRequest): void {
    const { tree } = this.#ports;
    const { write, isQuorum } = wanted;
    const read = (): void => this.#read(response, path, wanted);
    if (write !== undefined) {
      tree.write(write, (outcome) => this.#answerWrite(response, wanted, outcome));
    } else if (isQuorum) tree.whenCurrent(read, (error) => this.#fail(response, error));
    else tree.whenReady(read);
  }

  #read(response: ServerResponse, path: string, wanted: KeysRequest): void {
    const { tree } = this.#ports;
    const { replica, nowNs } = tree;
    if (response.destroyed) return;
    try {
      if (wanted.isWait && !wanted.isQuorum) return this.#wait(response, path, wanted);
      const json = readJson(replica.list(path, { ...wanted, nowNs }));
      this.#succeed(response, replica.index);
      response.end(json);
    } catch (error) {
      if (!(error instanceof TreeError)) throw error;
      answerError(response, refusal(error), replica.index);
    }
  }

  #wait(response: ServerResponse, path: string, wanted: KeysRequest): void {
    const { replica } = this.#ports.tree;
    const { isRecursive, isStream, waitIndex: since } = wanted;
    const begin = (): void => this.#succeed(response, replica.index);
    answerEvents(response, replica, { path, isRecursive, isStream, since, begin });
  }

  #answerWrite(response: ServerResponse, { hidesNode }: KeysRequest, outcome: WriteOutcome): void {
    const { replica } = this.#ports.tree;
    if (outcome instanceof TreeError) return answerError(response, refusal(outcome), replica.index);
    if (outcome instanceof CodedError) return this.#fail(response, outcome);
    const { action, node, prevNode } = outcome;
    const isNew = action === 'create' || (action === 'set' && prevNode === undefined);
    response.statusCode = isNew ? 201 : 200;
    this.#succeed(response, node.modifiedIndex);
    const isShort = hidesNode && !isRemoval(outcome);
    response.end(isShort ? `{"action":"${action}"}\n` : eventJson(outcome));
  }

  #succeed(response: ServerResponse, index: number): void {
    const { raft } = this.#ports.member;
    response.setHeader('Content-Type', 'application/json');
    response.setHeader('X-Etcd-Index', String(index));
    response.setHeader('X-Raft-Index', String(raft.committedIndex));
    response.setHeader('X-Raft-Term', String(raft.term));
  }

  #fail(response: ServerResponse, error: CodedError<string>): void {
    answerError(response, keysError(300, this.#ports.failureText(error)));
  }
}
