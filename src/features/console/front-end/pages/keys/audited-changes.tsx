/** What the audit logs of all members say about the versions of a key. Only root may read that. */
import { call } from '../../api/calls.ts';
import { nowMs, session } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import type { Answered } from '../../api/wire.ts';
import { visible } from '../../bytes/text.ts';
import { t } from '../../texts/texts.ts';
import type { Version } from './version-actions.tsx';

type Found = Answered<'FindAuthors'> | undefined;

export function useAuditedChanges(versions: readonly Version[]): Found {
  const revisions = versions.map(({ revision }) => revision);
  const isWanted = session().isRoot && revisions.length > 0;
  const load = async (stop: AbortSignal) =>
    isWanted ? call('FindAuthors', { revisions }, stop) : undefined;
  return useLoad(load, [isWanted, revisions[0], revisions.length]).result?.data;
}

/** Fills in the authors that this member does not remember, as after a restart. */
export function withAuthors(versions: readonly Version[], found: Found): Version[] {
  return versions.map((version) => {
    const line = found?.changes.find(({ revision }) => revision === version.revision);
    if (version.author !== undefined || line === undefined) return version;
    const isRevocation = line.call.endsWith('/LeaseRevoke');
    return {
      ...version,
      author: { ...line, isRevocation, isLeaseEnd: isRevocation, isExpiry: false },
    };
  });
}

export function Audited({ revision, found }: { revision: number; found: Found }) {
  const line = found?.changes.find((change) => change.revision === revision);
  if (line === undefined) return null;
  const user = visible(line.user) || t.anonymous;
  return <p class="quiet">{t.audited(nowMs() - line.timeMs, user, line.address, line.member)}</p>;
}
