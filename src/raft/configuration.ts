/**
 * The cluster configuration (immutable). Voters elect the leader and commit entries; learners only
 * receive the log (Raft §6, thesis §4.2.1).
 *
 * A single-member change takes effect directly, because any old and new majority overlap. A larger
 * change goes through a joint configuration, which needs a majority of both the old and the new
 * voters. etcd servers make only single-member changes.
 */
import { EMPTY_BYTES } from '../base/bytes.ts';
import type { MemberId } from '../base/ids.ts';
import {
  ConfChange,
  type ConfChangeSingle,
  ConfChangeTransition,
  ConfChangeType,
  ConfChangeV2,
  ConfState,
  type Entry,
  EntryType,
} from '../pb/index.ts';
import { RaftError } from './errors.ts';

export interface Configuration {
  readonly voters: ReadonlySet<MemberId>;
  readonly learners: ReadonlySet<MemberId>;
  /** In a joint configuration, the old voters, whose majority is also required. Otherwise empty. */
  readonly votersOutgoing: ReadonlySet<MemberId>;
  /** Outgoing voters that become learners when the joint configuration is left. */
  readonly learnersNext: ReadonlySet<MemberId>;
  /** Whether the leader leaves the joint configuration automatically. */
  readonly autoLeave: boolean;
}

/** Converts a ConfState. Throws RAFT_CONF_UNSUPPORTED if it is inconsistent. */
export function configurationOf(state: ConfState): Configuration {
  const configuration = {
    voters: new Set(state.voters),
    learners: new Set(state.learners),
    votersOutgoing: new Set(state.votersOutgoing),
    learnersNext: new Set(state.learnersNext),
    autoLeave: state.autoLeave,
  };
  for (const id of configuration.learners) {
    if (isVoter(configuration, id)) throw unsupported(`member ${id} is both a voter and a learner`);
  }
  for (const id of configuration.learnersNext) {
    const isOutgoing = configuration.votersOutgoing.has(id) && !configuration.voters.has(id);
    if (!isOutgoing)
      throw unsupported(`member ${id} is to become a learner, but is not an outgoing voter`);
  }
  return configuration;
}

/** The wire form, with ids in ascending order. */
export function confStateOf(configuration: Configuration): ConfState {
  return ConfState.create({
    voters: ascending(configuration.voters),
    learners: ascending(configuration.learners),
    votersOutgoing: ascending(configuration.votersOutgoing),
    learnersNext: ascending(configuration.learnersNext),
    autoLeave: configuration.autoLeave,
  });
}

function ascending(ids: ReadonlySet<MemberId>): MemberId[] {
  return [...ids].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
}

export function isJoint({ votersOutgoing }: Configuration): boolean {
  return votersOutgoing.size > 0;
}

export function isVoter({ voters, votersOutgoing }: Configuration, id: MemberId): boolean {
  return voters.has(id) || votersOutgoing.has(id);
}

/** All members that receive the log: voters, outgoing voters and learners. */
export function membersOf(configuration: Configuration): Set<MemberId> {
  const { voters, votersOutgoing, learners } = configuration;
  return new Set([...voters, ...votersOutgoing, ...learners]);
}

/** All voters, including the outgoing ones. */
export function votersOf({ voters, votersOutgoing }: Configuration): ReadonlySet<MemberId> {
  return votersOutgoing.size === 0 ? voters : new Set([...voters, ...votersOutgoing]);
}

/**
 * Returns the configuration after `change`. Node ID 0 is a no-op: a change that was rejected after
 * its entry was committed is applied in that form. Throws RAFT_CONF_UNSUPPORTED if the change is
 * invalid in this configuration, or has an unknown type.
 */
export function withChange(
  configuration: Configuration,
  change: ConfChange | ConfChangeV2,
): Configuration {
  if (!('changes' in change)) return withSingleChange(configuration, change);
  if (isLeaveJoint(change)) return leaveJoint(configuration);
  const [single, ...others] = change.changes;
  const isAuto = change.transition === ConfChangeTransition.ConfChangeTransitionAuto;
  const isSimple = isAuto && single !== undefined && others.length === 0;
  return isSimple ? withSingleChange(configuration, single) : enterJoint(configuration, change);
}

/** Whether `change` asks to leave a joint configuration. */
export function isLeaveJoint(change: ConfChange | ConfChangeV2): boolean {
  if (!('changes' in change)) return false;
  const { transition, changes } = change;
  return changes.length === 0 && transition === ConfChangeTransition.ConfChangeTransitionAuto;
}

function withSingleChange(configuration: Configuration, change: ConfChangeSingle): Configuration {
  if (change.nodeId === 0n) return configuration;
  if (isJoint(configuration))
    throw unsupported('cannot change membership while in a joint configuration');
  return withChanges(configuration, [change]);
}

function enterJoint(
  configuration: Configuration,
  { transition, changes }: ConfChangeV2,
): Configuration {
  if (isJoint(configuration)) throw unsupported('cannot enter a joint configuration while in one');
  if (configuration.voters.size === 0)
    throw unsupported('cannot enter a joint configuration without voters');
  const autoLeave = transition !== ConfChangeTransition.ConfChangeTransitionJointExplicit;
  const joint = { ...configuration, votersOutgoing: configuration.voters, autoLeave };
  return withChanges(joint, changes);
}

function leaveJoint(configuration: Configuration): Configuration {
  if (!isJoint(configuration)) throw unsupported('cannot leave a configuration that is not joint');
  return {
    voters: configuration.voters,
    learners: new Set([...configuration.learners, ...configuration.learnersNext]),
    votersOutgoing: new Set(),
    learnersNext: new Set(),
    autoLeave: false,
  };
}

function withChanges(
  configuration: Configuration,
  changes: readonly ConfChangeSingle[],
): Configuration {
  const voters = new Set(configuration.voters);
  const learners = new Set(configuration.learners);
  const learnersNext = new Set(configuration.learnersNext);
  for (const { nodeId: id, type } of changes) {
    if (id === 0n) continue;
    switch (type) {
      case ConfChangeType.ConfChangeAddNode:
        learners.delete(id);
        learnersNext.delete(id);
        voters.add(id);
        break;
      case ConfChangeType.ConfChangeAddLearnerNode:
        voters.delete(id);
        // An outgoing voter still votes, and a member cannot be both a voter and a learner.
        if (configuration.votersOutgoing.has(id)) learnersNext.add(id);
        else learners.add(id);
        break;
      case ConfChangeType.ConfChangeRemoveNode:
        voters.delete(id);
        learners.delete(id);
        learnersNext.delete(id);
        break;
      case ConfChangeType.ConfChangeUpdateNode:
        break;
      default:
        throw unsupported(`unknown ConfChange type ${type}`);
    }
  }
  return { ...configuration, voters, learners, learnersNext };
}

function unsupported(message: string): RaftError {
  return new RaftError('RAFT_CONF_UNSUPPORTED', message);
}

/**
 * Decodes a ConfChange or ConfChangeV2 entry; etcd servers write only the former. Throws WireError
 * for invalid data, which a leader never appends.
 */
export function confChangeOf({
  data = EMPTY_BYTES,
  type,
}: Pick<Entry, 'data' | 'type'>): ConfChange | ConfChangeV2 {
  return type === EntryType.EntryConfChange ? ConfChange.decode(data) : ConfChangeV2.decode(data);
}
