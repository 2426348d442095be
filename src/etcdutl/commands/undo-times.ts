/** What the audit logs add to `undo`: who made a change and when, and the revision of a time. */
import type { Revision } from '../../base/ids.ts';
import { printableText } from '../../base/printable-bytes.ts';
import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import { RpcError } from '../../grpc/index.ts';
import type { Session } from '../../server/client/session.ts';
import { rangeOf } from '../restore/differences.ts';
import type { ReadHistory } from '../restore/key-history.ts';
import type { Change } from '../restore/last-changes.ts';
import { notAskedLines } from './clients-formats.ts';
import { AUTHORS_MAX, authorsOf } from './history.ts';

/** An undo does not need the authors, so it continues if the search for them fails. */
export async function changeLines(changes: readonly Change[], session: Session): Promise<string> {
  const revisions = changes.map(({ revision }) => revision);
  const found = await authorsOf(revisions, undefined, session).catch((error: unknown) => {
    if (!(error instanceof RpcError)) throw error;
  });
  const authors = new Map(found?.changes.map((one) => [one.revision, one]));
  const lines = changes.map(({ revision, puts, deletes }) => {
    const line = `revision ${revision}: ${puts} written, ${deletes} deleted`;
    const author = authors.get(revision);
    if (author === undefined) return `${line}\n`;
    const user = author.user === '' ? '' : ` by ${printableText(author.user)}`;
    return `${line}, at ${new Date(author.timeMs).toISOString()}${user} from ${author.address}\n`;
  });
  return lines.join('');
}

export interface PrefixHistory {
  readonly session: Session;
  readonly readHistory: ReadHistory;
  readonly prefix: Uint8Array;
  readonly current: Revision;
}

/** A revision at which the prefix was as at `atMs`. Rejects unless the audit logs prove that. */
export async function revisionAt(atMs: number, history: PrefixHistory): Promise<Revision> {
  const { session, prefix, current } = history;
  const { revisions, compacted } = await changedRevisions(history);
  /** The changes from here on are after `atMs`. Any between it and `untimed` have no time. */
  let firstLater = current + 1;
  let untimed: Revision | undefined;
  const reasons = new Set<string>();
  search: while (revisions.length > 0) {
    const newest = revisions.splice(-AUTHORS_MAX).reverse();
    const { changes, notAsked } = await authorsOf(newest, undefined, session);
    for (const line of notAskedLines(notAsked)) reasons.add(line);
    const times = new Map(changes.map(({ revision, timeMs }) => [revision, timeMs]));
    for (const revision of newest) {
      const timeMs = times.get(revision);
      if (timeMs === undefined) untimed ??= revision;
      else if (timeMs > atMs) [firstLater, untimed] = [revision, undefined];
      else if (untimed === undefined) return firstLater - 1;
      else break search;
    }
  }
  if (untimed !== undefined)
    throw new CommandError(
      [
        `no audit log has the time of revision ${untimed}, which changed the prefix`,
        ...reasons,
      ].join('\n'),
      ExitCode.error,
      'give --to-revision instead; "etcdutl-ts history --prefix" lists the changes',
    );
  if (compacted === 0) return firstLater - 1;
  const search = { ...rangeOf(prefix), maxRevision: compacted, limit: 1 };
  const { changes, writes } = await authorsOf([compacted], search, session);
  if ([changes[0], writes[0]?.change].some((one) => one !== undefined && one.timeMs <= atMs))
    return firstLater - 1;
  throw new CommandError(
    `that time may be before the compaction at revision ${compacted}; if you have a continuous backup, use etcdutl-ts restore --prefix`,
  );
}

async function changedRevisions({ readHistory, current }: PrefixHistory) {
  for (let compacted = 0; ;) {
    const revisions: Revision[] = [];
    if (compacted >= current) return { revisions, compacted };
    const found = await readHistory(compacted + 1, current, ({ revision }) => {
      if (revision <= current && revision !== revisions.at(-1)) revisions.push(revision);
    });
    if (found === undefined) return { revisions, compacted };
    compacted = found;
  }
}
