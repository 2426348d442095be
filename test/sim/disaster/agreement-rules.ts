/** The rules for the divergence check: it reports every difference, and stops no sound member. */
import type { Figures } from '../cluster/figures.ts';
import type { Replica } from './replica.ts';

/** Two intervals between comparisons, and the timeout of one peer request. */
export const REPORT_MS = 7000;
/** Time for the streams of a started member to open. */
const CONNECT_MS = 500;

export interface AgreementPorts {
  /** All that have ever run. */
  readonly replicas: readonly Replica[];
  readonly figures: Figures;
  readonly nowMs: () => number;
  readonly fail: (text: string) => void;
}

export class AgreementRules {
  /** No time limit applies before this. */
  calmSinceMs = 0;
  readonly #ports: AgreementPorts;
  /** When each unreported disagreement was first seen. */
  #sinceMs = new Map<string, number>();
  readonly #stopped = new Set<Replica>();
  /** The members whose last linearizable read missed an acknowledged write. */
  readonly #stale = new Set<Replica>();

  constructor(ports: AgreementPorts) {
    this.#ports = ports;
  }

  read(replica: Replica, isFresh: boolean): void {
    if (isFresh) this.#stale.delete(replica);
    else this.#stale.add(replica);
  }

  /** To be called when `published` resolves. */
  published(replica: Replica): void {
    if (replica.member.conditions.state !== undefined || replica.startedMs < this.calmSinceMs)
      return;
    const counted = this.#ports.replicas.filter(
      (other) =>
        other.isServing &&
        other.isCounted &&
        other.servingSinceMs + CONNECT_MS < replica.startedMs &&
        other.leadership === replica.leadership &&
        other.looksLike(replica) === false,
    );
    const isOutvoted = counted.some((one) =>
      replica.hasQuorumIn(counted.filter((other) => other.agreesWith(one) === true)),
    );
    if (isOutvoted)
      this.#ports.fail(
        `serves-unchecked: ${replica.name} starts serving, but differs from a quorum`,
      );
  }

  /** To be called several times a second. */
  check(): void {
    const { replicas, nowMs, fail } = this.#ports;
    const running = replicas.filter(({ isRunning }) => isRunning);
    for (const replica of running) {
      if (replica.isStopped && !this.#stopped.has(replica)) this.#checkStop(replica);
      if (!replica.isStopped) this.#stopped.delete(replica);
    }
    const problems =
      nowMs() < this.calmSinceMs
        ? []
        : running.flatMap((replica) => this.#problemsOf(replica, running));
    this.#sinceMs = new Map(problems.map((text) => [text, this.#sinceMs.get(text) ?? nowMs()]));
    for (const [text, sinceMs] of this.#sinceMs) if (nowMs() - sinceMs > REPORT_MS) fail(text);
  }

  /** What may be true of `replica` for a few seconds only. */
  #problemsOf(replica: Replica, running: readonly Replica[]): string[] {
    const { name, leadership } = replica;
    if (leadership === undefined) return [];
    const peers = running.filter((other) => other.leadership === leadership);
    // Includes a member that has started into a tie, which the rule `unavailable` exempts.
    if (replica.member.verdict.defersToPeers) {
      const same = peers.filter((one) => replica.sharesHistoryWith(one));
      const counted = same.filter(({ isStopped, isCounted }) => isCounted && !isStopped);
      const isSound =
        replica.hasQuorumIn(counted) || (same.length > 1 && replica.hasAllVotersIn(same));
      return isSound ? [`stays-stopped: ${name} agrees with a quorum, but does not serve`] : [];
    }
    if (!replica.isServing) return [];
    const differing = peers.filter((one) => one.isServing && one.looksLike(replica) === false);
    const problems = differing
      .filter(({ isReporting }) => !isReporting && !replica.isReporting)
      .map((other) => `unreported: ${name} and ${other.name} serve different states`);
    if (this.#stale.has(replica) && !peers.some(({ isReporting }) => isReporting))
      problems.push(`unreported: linearizable reads at ${name} miss an acknowledged write`);
    for (const other of peers) {
      const isAccused = replica.member.verdict.differing.has(other.member.raft.id);
      if (isAccused && other.isServing && replica.sharesHistoryWith(other))
        problems.push(`false-alarm: ${name} reports ${other.name}, which has the same state`);
    }
    const hasQuorum = (one: Replica): boolean =>
      replica.hasQuorumIn(
        differing.filter((other) => other.isCounted && other.agreesWith(one) === true),
      );
    if (differing.some(hasQuorum)) problems.push(`not-stopped: ${name} differs from a quorum`);
    return problems;
  }

  /** At some index, a quorum must have had another state than `replica`, or another log. */
  #checkStop(replica: Replica): void {
    const { replicas, figures, fail } = this.#ports;
    this.#stopped.add(replica);
    figures.add('outcome: stopped by the check', 1);
    if (replica.wasStoppedAtStart) return;
    const isOutvoted = [...replica.history].some(([index, { state }]) => {
      const stateOf = ({ history }: Replica): string => history.get(index)?.state ?? state;
      const others = replicas.filter((other) => stateOf(other) !== state);
      return others.some((one) =>
        replica.hasQuorumIn(others.filter((other) => stateOf(other) === stateOf(one))),
      );
    });
    const strangers = replicas.filter(
      (other) => other.isRunning && other !== replica && !other.sharesLogWith(replica),
    );
    if (!isOutvoted && !replica.hasQuorumIn(strangers))
      fail(`stopped-wrongly: no quorum has differed from ${replica.name}`);
  }
}
