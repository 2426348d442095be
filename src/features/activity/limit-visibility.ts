/** What a user without the root role may see of the rules and their use. */
import { type KeyAccess, readableBy, writableBy } from '../../auth/index.ts';
import { compareBytes } from '../../base/bytes.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { Client } from '../../member/api/limits/limit.ts';
import { type KeySpan, prefixSpan } from '../../mvcc/index.ts';
import type { LimitRow, Permission } from '../../pb/index.ts';

export interface Viewer {
  readonly client: Client;
  readonly access: Pick<KeyAccess, 'readDenial'>;
  readonly permissions: readonly Permission[];
}

type ShownParts = Readonly<Record<'quotas' | 'callers' | 'rejections', boolean>>;

/** The measures that count the keys of a prefix. All others count what callers do. */
const QUOTAS = new Set(['max-bytes', 'max-keys']);
/** The first key, and as the end of a range, "no end". */
const NUL = Uint8Array.of(0);

/** The members must have measured the rules with a `*` for this viewer. */
export function visibleLimits(
  rows: readonly LimitRow[],
  { client, access, permissions }: Viewer,
): LimitRow[] {
  const permitted = [...readableBy(permissions).spans, ...writableBy(permissions).spans];
  return rows.flatMap((row) => {
    const prefix = settingOf(row, 'prefix');
    const span = prefix === undefined ? undefined : prefixSpan(utf8Bytes(prefix));
    // A denied request is charged to no rule.
    if (span !== undefined && !permitted.some((one) => overlap(one, span))) return [];
    const mayRead =
      span !== undefined &&
      access.readDenial({ key: prefix === '' ? NUL : span.start, rangeEnd: span.end ?? NUL }) ===
        undefined;
    return mayRead || row.selectsCaller ? [censor(row, shownParts(row, client, mayRead))] : [];
  });
}

function settingOf({ settings }: LimitRow, name: string): string | undefined {
  return settings.find(({ key }) => key === name)?.value;
}

function shownParts(row: LimitRow, client: Client, mayReadPrefix: boolean): ShownParts {
  const [user, commonName] = [settingOf(row, 'user'), settingOf(row, 'common-name')];
  // Users share a certificate that is not their own, such as that of a proxy.
  const hasOwnCertificate = commonName !== undefined && client.commonName === client.user;
  const isOwn = row.selectsCaller && (user !== undefined || hasOwnCertificate);
  const isOfPrefix = mayReadPrefix && user === undefined && commonName === undefined;
  return {
    quotas: mayReadPrefix,
    callers: isOwn || isOfPrefix,
    // A rule with a `*` has one count for all callers.
    rejections: isOfPrefix || (isOwn && user !== '*' && commonName !== '*'),
  };
}

function overlap(a: KeySpan, b: KeySpan): boolean {
  return (
    (a.end === undefined || compareBytes(b.start, a.end) < 0) &&
    (b.end === undefined || compareBytes(a.start, b.end) < 0)
  );
}

function censor(row: LimitRow, shows: ShownParts): LimitRow {
  const isShown = row.measures.map(({ name }) => (QUOTAS.has(name) ? shows.quotas : shows.callers));
  const shown = (used: string, at: number): string => (isShown[at] === true ? used : '');
  const counts = shows.rejections ? {} : { rejected: 0, reported: 0 };
  return {
    ...row,
    ...counts,
    ...(!shows.quotas && { historyBytes: 0, isCounting: false }),
    hidesRejections: !shows.rejections,
    measures: row.measures.map((measure, at) => ({ ...measure, used: shown(measure.used, at) })),
    members: row.members.map((member) => ({ ...member, ...counts, used: member.used.map(shown) })),
  };
}
