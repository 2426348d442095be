/**
 * The states in which a release of etcd applies an entry differently from etcd-ts, so that their
 * data diverges. `src/member/apply/README.md` has the rules that differ.
 */
import { type AlarmMember, AlarmType } from '../../pb/index.ts';
import { type ClusterMember, hexId, nameOf } from './member.ts';

export interface EtcdPeer {
  readonly member: ClusterMember;
  /** Such as `3.5.16`. */
  readonly release: string;
}

export interface ClusterFacts {
  readonly isAuthEnabled: boolean;
  readonly alarms: readonly AlarmMember[];
}

export interface ApplyDifference {
  readonly cause: string;
  readonly remedy: string;
}

/** For each minor version, the first patch release that agrees with etcd-ts. */
type FirstPatches = Readonly<Record<string, number>>;
const SAME_PERMISSIONS: FirstPatches = { '3.5': 30, '3.6': 11 };
const SAME_ALARMS: FirstPatches = { '3.5': Infinity, '3.6': Infinity, '3.7': 1 };

/** Whether {@link applyDifference} can find anything, so that the releases are worth asking for. */
export function dependsOnReleases({ isAuthEnabled, alarms }: ClusterFacts): boolean {
  return isAuthEnabled || alarms.length > 0;
}

export function applyDifference(
  { isAuthEnabled, alarms }: ClusterFacts,
  peers: readonly EtcdPeer[],
): ApplyDifference | undefined {
  const lenient = isAuthEnabled ? olderThan(SAME_PERMISSIONS, peers) : '';
  if (lenient !== '')
    return {
      cause: `with auth enabled, the data would diverge from that of ${lenient}, which checks fewer permissions in a txn`,
      remedy:
        'first upgrade etcd to at least 3.5.30 or 3.6.11, or stop all etcd members and migrate them together',
    };
  const other = alarms.length > 0 ? olderThan(SAME_ALARMS, peers) : '';
  if (other === '') return undefined;
  const active = alarms.map(({ alarm, memberID }) => {
    return `${alarm === AlarmType.CORRUPT ? 'CORRUPT' : 'NOSPACE'} at ${hexId(memberID)}`;
  });
  return {
    cause: `alarms are active (${active.join(', ')}), so the data could diverge from that of ${other}, which applies other writes during an alarm`,
    remedy:
      'first remove their cause, and run "etcdctl alarm disarm". Before a takeover, etcd has to apply that on this member too: if it is stopped, start it again',
  };
}

/** Names those of `peers` whose release is older; empty if there is none. */
function olderThan(first: FirstPatches, peers: readonly EtcdPeer[]): string {
  return peers
    .filter(({ release }) => {
      const [, line = '', patch] = /^(\d+\.\d+)\.(\d+)/.exec(release) ?? [];
      return Number(patch) < (first[line] ?? 0);
    })
    .map(({ member, release }) => `${nameOf(member)} (etcd ${release})`)
    .join(', ');
}
