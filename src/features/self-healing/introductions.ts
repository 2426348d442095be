/**
 * `--auto-rejoin` on a running member: serves the peer request `report`, and exchanges data mount
 * points with each peer. A peer that later starts without data reads its own mount points from the
 * reports, to distinguish an unmounted volume from lost data.
 */

import type { MemberId } from '../../base/ids.ts';
import { hexId } from '../../member/cluster/member.ts';
import type { Provenance } from '../../member/runtime/divergence/provenance.ts';
import { isOutvoted } from '../../member/runtime/divergence/verdict.ts';
import type { PeriodicTask } from '../../member/runtime/periodic-tasks.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import { type MemberReport, parseIntroduction, requestReport } from './member-report.ts';

export interface IntroductionsPorts extends TaskPorts {
  readonly provenance: Provenance;
  /** Mount points of this member's data. */
  readonly mountPoints: readonly string[];
  /** The WAL begins with a snapshot, as it does after a restore. */
  readonly hasSnapshot: boolean;
}

export class Introductions implements PeriodicTask {
  readonly purpose = 'record the mount points of the other members';
  readonly intervalMs = 250;
  readonly #ports: IntroductionsPorts;
  /** The peers that have responded since this member started. */
  readonly #met = new Set<MemberId>();

  constructor(ports: IntroductionsPorts) {
    this.#ports = ports;
    ports.provenance.noteStarted(hexId(ports.member.raft.id), ports.mountPoints);
  }

  async run(): Promise<void> {
    const { member, peers, callPeer, provenance, mountPoints } = this.#ports;
    await provenance.save();
    const own = { id: hexId(member.raft.id), mountPoints };
    const unmet = member.cluster.members.filter(
      ({ id }) => !this.#met.has(id) && peers.activeSince(id) !== undefined,
    );
    await Promise.all(
      unmet.map(async (peer) => {
        const report = await requestReport(callPeer, peer, own);
        if (report === 'silent' || report === 'stranger') return;
        this.#met.add(peer.id);
        const theirs = report === 'unsupported' ? undefined : report.mountPoints[hexId(peer.id)];
        if (theirs !== undefined) provenance.noteStarted(hexId(peer.id), theirs);
      }),
    );
  }

  /** Handles `report`, and notes the mount points of a member that sends them. */
  report(request: string, isTrusted: boolean): string {
    const { member, provenance, hasSnapshot } = this.#ports;
    const peer = parseIntroduction(request);
    if (peer !== undefined && member.cluster.members.some(({ id }) => hexId(id) === peer.id))
      provenance.noteStarted(peer.id, peer.mountPoints);
    const { history, mountPoints } = provenance.record;
    const report: MemberReport = {
      id: hexId(member.raft.id),
      hasData: hasSnapshot || member.raft.term > 1,
      history,
      isOutvoted: isOutvoted(member.verdict.current),
      mountPoints,
      isCopy: provenance.isCopy('hashes'),
      isTrusted,
      term: member.raft.term,
      appliedIndex: member.raft.appliedIndex,
      revision: member.store.currentRevision,
      log: member.divergence.logExtent,
    };
    return JSON.stringify(report);
  }
}
