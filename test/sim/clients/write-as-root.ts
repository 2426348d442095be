/** A write without a client, which works whether or not auth is enabled. */

import type { RequestKind, RequestOf } from '../../../src/member/apply/requests.ts';
import type { Member } from '../../../src/member/runtime/member.ts';

/** Resolves to whether the request succeeded. */
export function writeAsRoot<K extends RequestKind>(
  member: Member,
  kind: K,
  request: RequestOf[K],
): Promise<boolean> {
  const identity = { username: 'root', revision: member.auth.revision };
  return new Promise((resolve) =>
    member.writes.propose(kind, request, ({ error }) => resolve(error === undefined), { identity }),
  );
}
