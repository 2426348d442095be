/**
 * The backend's `downgrade` row: whether a downgrade is enabled, and its target version. During a
 * downgrade, the leader lowers the cluster version to the target instead of raising it.
 */

import { goJson } from './member.ts';
import { MembershipError } from './membership-error.ts';
import { parseVersion } from './versions.ts';

/** Encodes the row for `target`, such as `3.5.0`. Undefined means no downgrade. */
export function downgradeJson(target: string | undefined): string {
  const enabled = target !== undefined;
  return `{"target-version":${goJson(target ?? '')},"enabled":${enabled}}`;
}

/**
 * Returns the row's target version, or undefined if no downgrade is enabled. Throws MembershipError
 * for a malformed row.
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
