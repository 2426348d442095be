/**
 * Sends clients to their other endpoints while the member redirects (decision 0026): rejects new
 * calls, and those that wait and have had no effect, and ends the streams whose clients will not
 * notice. Only calls that admission has marked with `redirect` are touched.
 */
import { crc32c } from '../../../base/crc32c.ts';
import type { Call } from '../../../grpc/index.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { Member } from '../../runtime/member.ts';
import { tokenOf } from '../callers.ts';
import { isStream, type Method } from '../methods.ts';
import type { OpenCalls } from '../open-calls.ts';
import { failureOf } from '../rpc-errors.ts';
import { requiresLeader } from './eligibility.ts';
import { hostOf, ReturningCalls } from './returning-calls.ts';

/** A client resumes the watchers of a stream one by one. They stay until the trouble has cost as much. */
const RESUME_WATCHER_MS = 1;
/** After this many election timeouts, a quiet watcher risks a compaction rather than stay silent. */
const QUIET_TIMEOUTS_MAX = 30;

export class Redirector {
  readonly #member: Member;
  readonly #calls: OpenCalls;
  readonly #returning: ReturningCalls;
  /** The hosts with a stream that etcd would have kept open, since the member last found a leader. */
  readonly #movedHosts = new Set<string>();
  /** The streams that came back until they were stranded, during this redirection. */
  #returned = new WeakSet<Call>();
  /** The reads that the store is serving. */
  readonly #reads = new Set<Call>();
  #sinceMs: number | undefined;

  constructor(member: Member, calls: OpenCalls) {
    const { events, redirection } = member;
    this.#member = member;
    this.#calls = calls;
    this.#returning = new ReturningCalls(redirection.options.requestTimeoutMs);
    events.redirecting.on(() => this.sweep());
    events.redirectionChanged.on(() => {
      if (redirection.cause !== undefined) return;
      this.#returning.clear();
      this.#returned = new WeakSet();
      this.#sinceMs = undefined;
    });
    events.roleChanged.on(({ leader }) => {
      if (leader !== NO_MEMBER) this.#movedHosts.clear();
    });
  }

  /**
   * Fails a new call if its client should try elsewhere, and returns whether it did. A unary call
   * that is stranded loses its mark.
   */
  reject(call: Call, method: Method, request: Uint8Array): boolean {
    const { redirection, clock, peers } = this.#member;
    const streams = isStream(method);
    if (!this.#applies(call) || this.#isDue(call)) return false;
    const content = `${method.path} ${crc32c(request)}`;
    const attempt = { peer: call.peer, timeoutMs: call.timeoutMs, content, isStream: streams };
    if (this.#returning.add(attempt, clock.monotonicMs())) {
      if (streams) this.#returned.add(call);
      else call.redirect = undefined;
      return false;
    }
    if (streams && !peers.leaderWait.isLeaderLost) this.#movedHosts.add(hostOf(call.peer));
    redirection.redirectedCalls++;
    call.fail(failureOf('SERVER_REDIRECTED'));
    return true;
  }

  /**
   * Whether a new stream may be one that this member has ended. On etcd that one would still be
   * open, so it needs no leader until the open streams do.
   */
  isResumed(call: Call): boolean {
    const { redirect, peer } = call;
    return (
      redirect !== undefined &&
      this.#calls.leaderTimeoutsLeft > 0 &&
      this.#movedHosts.has(hostOf(peer))
    );
  }

  /** Lets a read be redirected until `result` settles, in case it waits for a disk that hangs. */
  trackRead(call: Call, key: Uint8Array, result: Promise<unknown>): void {
    if (call.redirect !== 'call') return;
    if (this.#areReadsHung) return this.rejectRead(call, key);
    const forget = (): boolean => this.#reads.delete(call);
    this.#reads.add(call);
    result.then(forget, forget);
  }

  /** Redirects a read that needs a hung disk. Admission lets serializable ones pass, so their returns are counted here. */
  rejectRead(call: Call, key: Uint8Array): void {
    if (call.redirect !== 'call' || !this.#areReadsHung) return;
    const { peer, timeoutMs } = call;
    const attempt = { peer, timeoutMs, content: `${crc32c(key)}`, isStream: false };
    if (!this.#returning.add(attempt, this.#member.clock.monotonicMs())) this.#abortRead(call);
  }

  /** A disk that only stutters must not restart a long list again and again. */
  get #areReadsHung(): boolean {
    const { health, redirection } = this.#member;
    return (
      redirection.cause !== undefined &&
      health.disk.readWaitMs >= redirection.options.electionTimeoutMs
    );
  }

  #abortRead(call: Call): void {
    this.#reads.delete(call);
    if (call.cancelled) return;
    this.#member.redirection.redirectedCalls++;
    call.abort(failureOf('SERVER_REDIRECTED'));
  }

  /** Lease calls need no disk, so only a member that is cut off or has diverged cannot serve them. */
  #applies({ redirect }: Pick<Call, 'redirect'>): boolean {
    const { redirection, verdict } = this.#member;
    if (redirect === undefined) return false;
    if (verdict.defersToPeers) return redirection.options.redirectClients;
    const needsDisk = redirect !== 'lease' && redirect !== 'keep-alive';
    return needsDisk ? redirection.cause !== undefined : redirection.cause?.trouble === 'cut-off';
  }

  /** A keep-alive returns only after 500 ms, and must not miss the abort for lack of a leader. */
  #isDue(call: Call): boolean {
    return (
      call.redirect === 'keep-alive' && requiresLeader(call) && this.#calls.leaderTimeoutsLeft <= 1
    );
  }

  /** While the member redirects, ends the waiting calls and open streams that should leave now. */
  sweep(): void {
    const { clock, redirection, writes, raft } = this.#member;
    if (redirection.cause === undefined) return;
    const leaves = ({ redirect }: Pick<Call, 'redirect'>): boolean => {
      if (redirect === undefined || redirect === 'watch' || redirect === 'keep-alive') return false;
      if (redirect !== 'bundle') redirection.redirectedCalls++;
      return true;
    };
    const error = new ServerError('SERVER_REDIRECTED', 'this member cannot serve');
    writes.rejectUnsent(leaves, error);
    raft.rejectReads(leaves, error);
    const nowMs = clock.monotonicMs();
    if (this.#areReadsHung) for (const call of this.#reads) this.#abortRead(call);
    const elapsedMs = nowMs - (this.#sinceMs ??= nowMs);
    // One stream of each kind for each connection and tick, so that few are ended before it is found stranded.
    const ended = new Set<string>();
    this.#calls.abortWhere((call) => {
      if (!this.#applies(call)) return false;
      const { peer, redirect = '' } = call;
      if (redirect === 'lease') return leaves(call);
      const stream = `${peer} ${redirect}`;
      if (ended.has(stream) || this.#returning.isStranded(peer, nowMs)) return false;
      if (!this.#prepareMove(call, elapsedMs)) return false;
      ended.add(stream);
      this.#movedHosts.add(hostOf(peer));
      redirection.redirectedCalls++;
      return true;
    }, failureOf('SERVER_REDIRECTED'));
  }

  #prepareMove(call: Call, elapsedMs: number): boolean {
    // A client with a password logs in for each stream, which fails if it has no healthy member.
    if (tokenOf(call) !== undefined || this.#isDue(call)) return false;
    if (call.redirect === 'keep-alive') return true;
    const watch = this.#calls.watchOf(call);
    const { options, recentRevision, peerCompactRevision } = this.#member.redirection;
    const { electionTimeoutMs } = options;
    if (watch === undefined || watch.watchers * RESUME_WATCHER_MS > elapsedMs + electionTimeoutMs)
      return false;
    // Watchers that are about to be cancelled for lack of a leader have nothing to lose.
    const isOverdue =
      elapsedMs >= QUIET_TIMEOUTS_MAX * electionTimeoutMs ||
      (requiresLeader(call) && this.#calls.leaderTimeoutsLeft <= 0);
    const compactRevision = isOverdue ? 0 : peerCompactRevision;
    // If this member caught up while the stream was away again, a compaction could cancel it.
    if (compactRevision === undefined && this.#returned.has(call)) return false;
    return watch.prepareResumption({ recentRevision, compactRevision });
  }
}
