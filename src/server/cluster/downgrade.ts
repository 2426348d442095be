/**
 * The stored downgrade: whether the cluster is being brought to an older version, and to which. As
 * long as it is, the leader lowers the cluster version to that target instead of raising it.
 */

import { goJson } from './member.ts';
import { MembershipError } from './membership-error.ts';
import { parseVersion } from './versions.ts';

/** The row for a downgrade to `target`, such as `3.5.0`, or for none. */
export function downgradeJson(target: string | undefined): string {
  const enabled = target !== undefined;
  return `{"target-version":${goJson(target ?? '')},"enabled":${enabled}}`;
}

/**
 * The target in a row, undefined when no downgrade is enabled. Throws MembershipError for a row that
 * is not etcd's.
 */
export function parseDowngrade(json: string): string | undefined {
  let row: unknown;
  try {
    row = JSON.parse(json);
  } catch (cause) {
    throw badRow(json, cause);
  }
  if (typeof row !== 'object' || row === null) throw badRow(json);
  const { enabled, 'target-version': target } = row as Record<string, unknown>;
  if (enabled !== true) return undefined;
  if (typeof target !== 'string' || parseVersion(target) === undefined) throw badRow(json);
  return target;
}

function badRow(json: string, cause?: unknown): MembershipError {
  return new MembershipError('MEMBERSHIP_BAD_JSON', `invalid downgrade record: ${json}`, cause);
}
