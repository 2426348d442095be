/** How a member without data responds to the peer request `report`. etcd responds with 404. */
import type { ClusterId, MemberId } from '../../base/ids.ts';
import { parseLike } from '../../base/parse-like.ts';
import { hexId } from '../cluster/member.ts';

/** The field names are part of the wire format. IDs are in hex. */
export interface EmptyReport {
  /** The responder's member ID, derived from its peer URLs and the cluster token. */
  readonly member: string;
  /** With auto-rejoin, the ID of the new cluster that the responder proposes or accepts, if any. */
  readonly cluster: string;
  /** Set if `etcdutl-ts bootstrap` was run at this member. */
  readonly permitsBootstrap?: boolean;
}

export function emptyReport(member: MemberId, cluster?: ClusterId): EmptyReport {
  const report = { member: hexId(member), cluster: cluster === undefined ? '' : hexId(cluster) };
  // 0.11.0 takes a report without `nonce` for silence.
  return Object.assign(report, { nonce: '' });
}

/** Resolves to undefined unless `member` itself responds that it has no data. Never rejects. */
export async function emptyReportOf(
  member: MemberId,
  response: Promise<string>,
): Promise<EmptyReport | undefined> {
  const report = parseLike<EmptyReport>(
    { member: '', cluster: '' },
    await response.catch(() => ''),
  );
  return report?.member === hexId(member) ? report : undefined;
}
