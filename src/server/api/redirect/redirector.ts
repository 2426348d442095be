/**
 * Sends clients to their other endpoints while the member redirects (decision 0026): rejects new
 * calls, and those that wait and have had no effect, and ends streams. Only calls that admission has
 * marked with `redirect` are touched.
 */
import { crc32c } from '../../../base/crc32c.ts';
import type { Call } from '../../../grpc/index.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { Member } from '../../member/member.ts';
import type { Method } from '../methods.ts';
import type { OpenCalls } from '../open-calls.ts';
import { failureOf } from '../rpc-errors.ts';
import { ClientConnection } from './client-connection.ts';

/** A client resumes the watchers of a stream one by one. They stay until the trouble has cost as much. */
const RESUME_WATCHER_MS = 1;
/** A stream with this many watchers resumes in less time than a trouble takes to detect. */
const SMALL_STREAM_WATCHERS = 500;
/** Interval at which the logins of stranded connections are rejected while the member is cut off. */
const LOGIN_REJECTION_MS = 1000;

/** A watch stream of a client that resumes it by itself. */
export interface MovableWatch {
  readonly call: Call;
  /** The number of its watchers; 0 while it cannot be ended between two responses. */
  readonly watchers: number;
  /** Ends the stream so that its watchers resume where they are. */
  redirect(): void;
}

type Waiting = Partial<Pick<Call, 'origin' | 'peer' | 'redirect'>>;

export class Redirector {
  readonly watches: Set<MovableWatch> = new Set();
  readonly #member: Member;
  readonly #calls: OpenCalls;
  /** Empty unless the member redirects. */
  readonly #connections = new Map<unknown, ClientConnection>();
  #sinceMs: number | undefined;
  #loginsDueMs = 0;

  constructor(member: Member, calls: OpenCalls) {
    this.#member = member;
    this.#calls = calls;
    member.events.redirecting.on(() => this.#sweep());
    member.events.redirectionChanged.on(() => {
      if (member.redirection.cause !== undefined) return;
      this.#connections.clear();
      this.#sinceMs = undefined;
    });
  }

  /**
   * Fails a new call if its client should try elsewhere, and returns whether it did. For a watch
   * stream, `request` is its first message.
   */
  reject(
    call: Call,
    { path, redirect }: Pick<Method, 'path' | 'redirect'>,
    request: Uint8Array,
  ): boolean {
    const { redirection, clock } = this.#member;
    if (!this.#applies(redirect)) return false;
    const content = `${path} ${crc32c(request)}`;
    const opensWatch = redirect === 'watch' || redirect === 'login';
    const attempt = { content, timeoutMs: call.timeoutMs, opensWatch };
    if (!this.#connectionOf(call).rejects(attempt, clock.monotonicMs())) return false;
    redirection.redirectedCalls++;
    call.fail(failureOf('SERVER_REDIRECTED'));
    return true;
  }

  /** Lease calls need no disk, so only a member that is cut off cannot serve them. */
  #applies(kind: Call['redirect']): boolean {
    const { cause } = this.#member.redirection;
    return (
      cause !== undefined && kind !== undefined && (kind !== 'lease' || cause.trouble === 'cut-off')
    );
  }

  #connectionOf({ origin, peer }: Waiting): ClientConnection {
    const connection = this.#connections.get(origin ?? peer) ?? new ClientConnection();
    this.#connections.set(origin ?? peer, connection);
    return connection;
  }

  #sweep(): void {
    const { clock, redirection, writes, raft } = this.#member;
    const nowMs = clock.monotonicMs();
    for (const [key, connection] of this.#connections)
      if (connection.expire(nowMs)) this.#connections.delete(key);
    // A client logs in for each stream, and gives up all its watchers if that times out.
    const rejectsLogins = redirection.cause?.trouble === 'cut-off' && nowMs >= this.#loginsDueMs;
    if (rejectsLogins) this.#loginsDueMs = nowMs + LOGIN_REJECTION_MS;
    const leaves = (call: Waiting): boolean => {
      if (call.redirect === undefined || call.redirect === 'watch') return false;
      const isStranded =
        this.#connections.get(call.origin ?? call.peer)?.isStranded(nowMs) === true;
      if (isStranded && !(call.redirect === 'login' && rejectsLogins)) return false;
      if (call.redirect !== 'bundle') redirection.redirectedCalls++;
      return true;
    };
    const error = new ServerError('SERVER_REDIRECTED', 'this member cannot serve');
    writes.rejectUnsent(leaves, error);
    raft.rejectReads(leaves, error);
    if (this.#applies('lease'))
      this.#calls.abortWhere(
        (call) => call.redirect === 'lease' && leaves(call),
        failureOf(error.code),
      );
    this.#endWatches(nowMs);
  }

  #endWatches(nowMs: number): void {
    const troubleMs = nowMs - (this.#sinceMs ??= nowMs);
    for (const watch of this.watches) {
      const { watchers, call } = watch;
      if (watchers === 0 || (watchers - SMALL_STREAM_WATCHERS) * RESUME_WATCHER_MS > troubleMs)
        continue;
      if (!this.#connectionOf(call).endsWatch(nowMs)) continue;
      this.#member.redirection.redirectedCalls++;
      watch.redirect();
    }
  }
}
