/**
 * Applies one committed membership change: validates it against the current members, passes it to
 * raft, then updates the member list. A change that is no longer valid reaches raft as a no-op with
 * node ID 0, on every member.
 */

import { assert } from '../../base/assert.ts';
import { utf8Text } from '../../base/utf8.ts';
import {
  ConfChange,
  ConfChangeTransition,
  ConfChangeType,
  type ConfChangeV2,
  type ConfState,
} from '../../pb/index.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { type ConfChangeContext, hexId, parseMember } from '../cluster/member.ts';
import { MembershipError } from '../cluster/membership-error.ts';
import { UnsupportedEntryError } from './entry-errors.ts';

/** The part of raft that a membership change needs. */
export interface ConfChangeTarget {
  /** Applies the change to the voting configuration; node id 0 changes nothing. */
  applyConfChange(change: ConfChange | ConfChangeV2): ConfState;
}

export interface AppliedConfChange {
  /** The voting configuration after the change. */
  readonly confState: ConfState;
  /** Why the change was turned into a no-op; undefined when it took effect. */
  readonly rejected: MembershipError | undefined;
  /** True when this member is no longer part of the cluster. */
  readonly removedSelf: boolean;
}

/**
 * Converts a conf change to a single-member ConfChange. Returns undefined if it only leaves a joint
 * configuration, where the members have already changed. Throws UnsupportedEntryError for a joint
 * change, because an entry's context describes at most one member. etcd itself proposes only
 * ConfChange, and stops on a ConfChangeV2.
 */
export function memberChangeOf(change: ConfChange | ConfChangeV2): ConfChange | undefined {
  if (!('changes' in change)) return change;
  const { transition, changes, context } = change;
  const isAuto = transition === ConfChangeTransition.ConfChangeTransitionAuto;
  const [single, ...others] = changes;
  if (!isAuto || others.length > 0) throw new UnsupportedEntryError('a joint membership change');
  return single === undefined ? undefined : ConfChange.create({ ...single, context });
}

export function applyConfChange(
  change: ConfChange,
  cluster: Cluster,
  raft: ConfChangeTarget,
): AppliedConfChange {
  try {
    checkConfChange(change, cluster);
  } catch (error) {
    if (!(error instanceof MembershipError)) throw error;
    const confState = raft.applyConfChange(ConfChange.create({ ...change, nodeId: 0n }));
    return { confState, rejected: error, removedSelf: false };
  }
  const confState = raft.applyConfChange(change);
  changeMembers(change, cluster);
  const removedSelf =
    change.type === ConfChangeType.ConfChangeRemoveNode && change.nodeId === cluster.localId;
  return { confState, rejected: undefined, removedSelf };
}

/** Throws MembershipError if `change` conflicts with the current membership. */
function checkConfChange(change: ConfChange, cluster: Cluster): void {
  if (cluster.isRemoved(change.nodeId)) {
    throw new MembershipError(
      'MEMBERSHIP_ID_REMOVED',
      `member ${hexId(change.nodeId)} was removed`,
    );
  }
  switch (change.type) {
    case ConfChangeType.ConfChangeAddNode:
    case ConfChangeType.ConfChangeAddLearnerNode: {
      const context = contextOf(change);
      if (context.isPromote) cluster.checkPromote(change.nodeId);
      else cluster.checkAdd(context);
      return;
    }
    case ConfChangeType.ConfChangeRemoveNode:
      cluster.checkExists(change.nodeId);
      return;
    case ConfChangeType.ConfChangeUpdateNode:
      cluster.checkUpdate(change.nodeId, contextOf(change).peerURLs);
      return;
    default:
      throw new UnsupportedEntryError(`a membership change of type ${String(change.type)}`);
  }
}

function changeMembers(change: ConfChange, cluster: Cluster): void {
  switch (change.type) {
    case ConfChangeType.ConfChangeAddNode:
    case ConfChangeType.ConfChangeAddLearnerNode: {
      const context = contextOf(change);
      assert(
        context.id === change.nodeId,
        'a configuration change and its context must name the same member',
      );
      if (context.isPromote) cluster.promote(context.id);
      else cluster.add(context);
      return;
    }
    case ConfChangeType.ConfChangeRemoveNode:
      cluster.remove(change.nodeId);
      return;
    case ConfChangeType.ConfChangeUpdateNode:
      cluster.updatePeerURLs(change.nodeId, contextOf(change).peerURLs);
      return;
    default:
      assert(false, 'checkConfChange must have rejected an unknown type');
  }
}

/** The member that the change carries as JSON. */
function contextOf(change: ConfChange): ConfChangeContext {
  const json = change.context === undefined ? undefined : utf8Text(change.context);
  if (json === undefined) {
    throw new MembershipError(
      'MEMBERSHIP_BAD_JSON',
      'a membership change has no valid member JSON in its context',
    );
  }
  return parseMember(json);
}
