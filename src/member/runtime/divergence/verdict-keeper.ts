/**
 * Owns this member's verdict: takes all evidence, stores the result, and decides whether the member
 * serves clients and seeks leadership. It never changes the data.
 */

import { assert } from '../../../base/assert.ts';
import type { MemberId } from '../../../base/ids.ts';
import { Bucket } from '../../../base/ports/backend.ts';
import type { LogFields, Logger } from '../../../base/ports/logger.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import type { Raft } from '../../../raft/index.ts';
import { hexId, nameOf } from '../../cluster/member.ts';
import type { StateTrust } from '../catch-up/snapshot-hold.ts';
import type { HealthConditions } from '../health/conditions.ts';
import type { StateCondition } from '../health/state-condition.ts';
import type { StateMachineHolder } from '../state/state-machine-holder.ts';
import type { Provenance } from './provenance.ts';
import { isGone } from './tied-states.ts';
import {
  afterComparison,
  afterForeignWrite,
  afterSnapshot,
  type Comparison,
  outvotersOf,
  type StartFinding,
  TRUSTED,
  tiedPeersOf,
  tiesOf,
  type Verdict,
} from './verdict.ts';

const OUTVOTED = "this member's state differs from that of a quorum";
const REMEDY =
  'run "etcdutl-ts diff --cluster" to see the keys that differ. Then stop this member and keep a copy of its data directory. If the other members have the right data, replace it with "etcdutl-ts member replace". If it has the right data itself, stop the others, and rebuild the cluster from it (docs/guide/lost-quorum.md)';
const TIE_REMEDY =
  'start the members that are down, each with its own data. If the tie remains, run "etcdutl-ts diff" with the --endpoints of the running members to see the keys that differ. If a member with the right data serves clients, remove this member through it (docs/corruption.md#breaking-a-tie). If none does, stop all members, keep copies of their data directories, and start the one with the right data once with --force-new-cluster (docs/guide/lost-quorum.md)';

/**
 * Binds a stored verdict to its backend (DIVERGE-I4). No snapshot or export has bucket `own`, so the
 * row is missing if etcd has replaced the backend, and left `provenance.json` as it was.
 */
const MARK_KEY = utf8Bytes('outvoted');

export interface VerdictKeeperPorts {
  readonly provenance: Provenance;
  readonly raft: Pick<Raft, 'id' | 'avoidLeadership'>;
  readonly state: StateMachineHolder;
  readonly stateCondition: StateCondition;
  readonly conditions: HealthConditions;
  readonly logger: Logger;
}

export class VerdictKeeper {
  current: Verdict = TRUSTED;
  /** The peers whose summary differed when it was last compared. */
  readonly unequal = new Set<MemberId>();
  /** Undefined without auto-repair. */
  #repair: { readonly servesInTie: boolean } | undefined;
  #isLoaded = false;
  #isStarting = true;
  #hasStartedIntoTie = false;
  readonly #ports: VerdictKeeperPorts;

  /** For `--force-new-cluster`, by which an operator declares the stored state to be the right one. */
  static clearStored(provenance: Provenance): Promise<void> {
    provenance.setVerdict(TRUSTED);
    provenance.saveInBackground();
    return provenance.settled();
  }

  constructor(ports: VerdictKeeperPorts) {
    this.#ports = ports;
  }

  /** The voters that have outvoted this member's current state. */
  get outvotedBy(): readonly MemberId[] {
    return outvotersOf(this.current);
  }

  get isDiverged(): boolean {
    return this.outvotedBy.length > 0;
  }

  /**
   * Whether this member rejects clients, and leaves them and the leadership to other voters. In a tie
   * under auto-repair, the other side rejects them too.
   */
  get defersToPeers(): boolean {
    return this.isDiverged || (this.#hasStartedIntoTie && !this.hasAutoRepair);
  }

  get trust(): StateTrust {
    const { state } = this.current;
    const rejects = this.#hasStartedIntoTie || this.#repair?.servesInTie === false;
    if (state === 'tied') return rejects ? 'tiedAndRejecting' : state;
    return state === 'trusted' ? state : 'outvoted';
  }

  /** The peers whose state is known to differ from this member's. */
  get differing(): ReadonlySet<MemberId> {
    return new Set([...this.unequal, ...tiedPeersOf(this.current)]);
  }

  get hasAutoRepair(): boolean {
    return this.#repair !== undefined;
  }

  /** Enforces the stored verdict. Only a member that makes comparisons does, since only they end it. */
  load(): void {
    if (this.#isLoaded) return;
    this.#isLoaded = true;
    const { provenance, state } = this.#ports;
    const isReplaced =
      provenance.record.hasVerdictMark === true &&
      state.machine.state.backend.getSync(Bucket.own, MARK_KEY) === undefined;
    const { verdict } = provenance;
    // A stored tie does not begin now: a side that was serving in it continues.
    if (verdict.state === 'tied') {
      this.current = verdict;
      this.#hasStartedIntoTie = provenance.record.hasStartedIntoTie === true;
    }
    this.#set(isReplaced ? afterForeignWrite(verdict) : verdict, {
      'recorded-in': 'member/provenance.json',
    });
  }

  /** To be called when the member may serve clients, unless its verdict forbids that. */
  endStart(): void {
    if (!this.#isStarting) return;
    this.#isStarting = false;
    // Not earlier: the next response of the first comparison often ends the tie.
    if (this.defersToPeers && !this.isDiverged)
      this.#ports.logger.error('this member has started into a tie; rejecting clients', {
        reason: this.#rejection,
        remedy: TIE_REMEDY,
      });
  }

  recordStart({ comparison, fields }: StartFinding): void {
    this.setAutoRepair(false);
    this.load();
    this.record(comparison, fields);
  }

  /** Auto-repair's policy. It also keeps a replaced state from serving until hashes confirm it. */
  setAutoRepair(servesInTie: boolean): void {
    if (this.#repair?.servesInTie === servesInTie) return;
    this.#repair = { servesInTie };
    this.#enforce();
  }

  /** `fields` describe the evidence, for the log. */
  record(comparison: Comparison, fields: LogFields): void {
    for (const id of tiedPeersOf(this.current)) {
      const peer = comparison.sightings.get(hexId(id));
      if (peer === undefined || peer.differs || !isGone(tiesOf(this.current)[hexId(id)], peer))
        continue;
      this.unequal.delete(id);
      this.#ports.logger.info('a tie has ended, since the data of the other member was replaced', {
        member: hexId(id),
      });
    }
    this.#set(afterComparison(this.current, comparison), fields);
  }

  /** What was found about the previous state says nothing about the leader's snapshot. */
  stateReplaced(): void {
    this.unequal.clear();
    this.#set(afterSnapshot(this.current, this.hasAutoRepair));
  }

  /** With no other voter, a new cluster has been forced from this state, perhaps by etcd. */
  clear(): void {
    this.#set(TRUSTED);
  }

  checkInvariants(): void {
    const { raft, stateCondition } = this.#ports;
    assert(
      !this.isDiverged || stateCondition.rejectsClients,
      'DIVERGE-I4: an outvoted member must reject clients',
    );
    assert(!this.outvotedBy.includes(raft.id), 'DIVERGE-I2: a member must not outvote itself');
  }

  #set(verdict: Verdict, fields: LogFields = {}): void {
    const { provenance, logger } = this.#ports;
    const wasDiverged = this.isDiverged;
    if (verdict.state !== 'tied') this.#hasStartedIntoTie = false;
    else if (this.current.state !== 'tied') this.#hasStartedIntoTie = this.#isStarting;
    this.current = verdict;
    provenance.setVerdict(verdict, this.#hasStartedIntoTie);
    provenance.saveInBackground();
    if (this.isDiverged && !wasDiverged) {
      // A repair needs no operator, and has its own messages.
      if (verdict.state !== 'replaceable' || !this.hasAutoRepair)
        logger.error(`${OUTVOTED}; rejecting clients`, { ...fields, remedy: REMEDY });
      // The next periodic commit reports a failure of the backend.
      this.#markBackend().catch(() => undefined);
    }
    if (wasDiverged && !this.isDiverged)
      logger.info("this member's state no longer differs from that of a quorum");
    this.#enforce();
  }

  async #markBackend(): Promise<void> {
    const { provenance, state } = this.#ports;
    const { machine } = state;
    machine.state.buffer.put(Bucket.own, MARK_KEY, Uint8Array.of(1));
    await machine.state.buffer.flush();
    if (!this.isDiverged || state.machine !== machine) return;
    provenance.update({ hasVerdictMark: true });
    provenance.saveInBackground();
  }

  #enforce(): void {
    const { raft, stateCondition, conditions } = this.#ports;
    const { differing, isDiverged } = this;
    raft.avoidLeadership(isDiverged);
    stateCondition.set(this.#rejection);
    conditions.mismatch =
      differing.size === 0 || isDiverged
        ? undefined
        : `this member's state differs from that of ${this.#names([...differing])}`;
  }

  /** Why the member rejects clients, if it does. */
  get #rejection(): string | undefined {
    const verdict = this.current;
    if (verdict.state === 'outvoted') return `${OUTVOTED}: ${this.#names(verdict.by)}`;
    if (verdict.state === 'replaceable')
      return this.hasAutoRepair
        ? 'this member has diverged from the majority, and its backend is being replaced'
        : OUTVOTED;
    if (this.trust !== 'tiedAndRejecting') return undefined;
    const cause = this.hasAutoRepair
      ? 'there is no majority to repair from'
      : 'no quorum has decided which is right';
    return `this member's state differs from that of ${this.#names(tiedPeersOf(verdict))}, and ${cause}`;
  }

  #names(ids: readonly MemberId[]): string {
    const { cluster } = this.#ports.state;
    return ids.map((id) => nameOf(cluster.member(id) ?? { id, name: '' })).join(', ');
  }
}
