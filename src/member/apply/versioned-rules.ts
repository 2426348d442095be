/**
 * The rules of apply that depend on the cluster version. The README lists every rule that differs
 * between etcd's releases, and why the others are not here.
 */
import { isLower } from '../cluster/versions.ts';

/** The cluster version from which each rule holds. A change here also changes how old WALs replay. */
const SINCE = {
  persistLeaseCheckpoints: '3.6.0',
  rejectNestedPutsOnNoSpace: '3.7.0',
  /** Describes etcd, for admission. etcd-ts checks them at any version. */
  checkRangesOfTxns: '3.7.0',
} as const;

/** No rule holds while the version is unset or undecided (3.0.0): a member may be etcd 3.5. */
export function ruleHolds(rule: keyof typeof SINCE, clusterVersion: string | undefined): boolean {
  return clusterVersion !== undefined && !isLower(clusterVersion, SINCE[rule]);
}
