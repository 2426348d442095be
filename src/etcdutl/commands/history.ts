import { EMPTY_BYTES } from '../../base/bytes.ts';
import { printableBytes } from '../../base/printable-bytes.ts';
import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import { RpcError } from '../../grpc/index.ts';
import {
  ActivityService,
  FindAuthorsResponse,
  type KeySearch,
  type UnaskedMember,
} from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import { leaseText } from '../../server/request-log/audit-log.ts';
import { rangeOf } from '../restore/differences.ts';
import { historyOf } from '../restore/key-history.ts';
import { keyVersions } from '../restore/key-versions.ts';
import { withRateLimitRetry } from '../restore/rate-limit-retry.ts';
import { CLIENT_FLAGS, withSession } from './client-flags.ts';
import { alignedLines, jsonLine, notAskedLines } from './clients-formats.ts';
import { type Command, type CommandCall, exactly } from './command.ts';
import { type HistoryEntry, historyEntries } from './history-entries.ts';
import { unescapeBytes } from './prefix-flag.ts';
import { unsupportedFormat } from './printer.ts';

/** The most revisions whose authors one request may ask for. */
export const AUTHORS_MAX = 1000;
const FORMATS = ['simple', 'table', 'json'];

export const historyCommand: Command = {
  name: 'history',
  takes: ' <key> [flags]',
  about: "Show a key's versions, with their authors and times from the audit logs of all members",
  flags: [
    {
      name: 'limit',
      type: 'uint32',
      about: `Maximum number of versions, up to ${AUTHORS_MAX}`,
      defaultText: '20',
    },
    { name: 'prefix', type: 'bool', about: 'Show all keys that begin with the given key' },
    { name: 'show-values', type: 'bool', about: 'Print the values too' },
    ...CLIENT_FLAGS,
  ],
  commands: [],
  validateArgs: exactly(1),
  run: (call) => withSession(call, (session) => run(call, session)),
};

async function run(call: CommandCall, session: Session): Promise<void> {
  const { flags, ports } = call;
  const [name = ''] = call.args;
  const [format, limit, key] = [
    flags.text('write-out'),
    flags.number('limit'),
    unescapeBytes(name),
  ];
  if (!FORMATS.includes(format)) throw unsupportedFormat(format, FORMATS);
  if (limit < 1 || limit > AUTHORS_MAX)
    throw new CommandError(`--limit must be 1 to ${AUTHORS_MAX}`, ExitCode.badArguments);
  const isPrefix = flags.isSet('prefix');
  const keys = isPrefix ? rangeOf(key) : { key, rangeEnd: EMPTY_BYTES };
  const { versions, compactRevision } = await keyVersions(keys, limit, {
    session: withRateLimitRetry(session, ports.pause),
    readHistory: historyOf(session, key, { isOneKey: !isPrefix }),
  });
  const needsOlder = compactRevision > 0 && (versions[limit - 1]?.revision ?? 0) <= compactRevision;
  const search = needsOlder ? { ...keys, maxRevision: compactRevision, limit } : undefined;
  const found = await authorsOf(
    versions.map(({ revision }) => revision),
    search,
    session,
  );
  const { notAsked } = found;
  const entries = historyEntries(versions, found).slice(0, limit);
  if (entries.length === 0) throw noHistory(isPrefix, compactRevision, notAsked);
  printEntries(call, entries, notAsked);
}

function printEntries(
  { flags, print }: CommandCall,
  entries: readonly HistoryEntry[],
  notAsked: readonly UnaskedMember[],
): void {
  const showsKeys = flags.isSet('prefix') || entries.some(({ source }) => source === 'audit log');
  const rows = entries.map((entry) => rowOf(entry, showsKeys));
  const values = entries.map(({ value }) => (flags.isSet('show-values') ? value : undefined));
  // One version at a time, since all values together can exceed the longest string.
  if (flags.text('write-out') === 'json') {
    print('{"versions":[');
    for (const [at, row] of rows.entries()) {
      const value = values[at]?.toBase64();
      print(`${at === 0 ? '' : ','}${jsonLine({ ...row, value }).trimEnd()}`);
    }
    return print(`],${jsonLine({ not_asked: notAsked }).slice(1)}`);
  }
  const heads = Object.keys(rows[0] ?? {}).map((head) => head.toUpperCase());
  const [head, ...lines] = alignedLines([
    heads,
    ...rows.map((row) => Object.values(row).map((cell) => String(cell ?? ''))),
  ]);
  print(`${head}\n`);
  for (const [at, line] of lines.entries())
    print(values[at] === undefined ? `${line}\n` : `${line}\n  ${printableBytes(values[at])}\n`);
  for (const line of notAskedLines(notAsked)) print(`${line}\n`);
}

function noHistory(
  isPrefix: boolean,
  compactRevision: number,
  notAsked: readonly UnaskedMember[],
): CommandError {
  const subject = isPrefix ? 'any key with this prefix' : 'this key';
  if (compactRevision === 0) return new CommandError(`the cluster has never had ${subject}`);
  const text = `found no change of ${subject} since the compaction at revision ${compactRevision}, or in the audit logs`;
  return new CommandError([text, ...notAskedLines(notAsked)].join('\n'));
}

function rowOf(entry: HistoryEntry, showsKeys: boolean) {
  const { revision, change, key, rangeEnd, bytes, lease, author, source } = entry;
  const end = rangeEnd.length === 0 ? '' : ` to ${printableBytes(rangeEnd)}`;
  return {
    revision,
    change,
    bytes,
    lease: lease === 0n ? undefined : leaseText(lease),
    time: author && new Date(author.timeMs).toISOString(),
    user: author?.user,
    address: author?.address,
    member: author?.member,
    method: author?.call.split('/').at(-1),
    ...(showsKeys ? { source, key: printableBytes(key) + end } : {}),
  };
}

/** The versions are worth showing even on etcd, or to a user who is not root. */
export async function authorsOf(
  revisions: number[],
  keys: KeySearch | undefined,
  session: Session,
): Promise<FindAuthorsResponse> {
  const name = 'all members';
  try {
    const found = await session.call(ActivityService.methods.FindAuthors, { revisions, keys });
    if (keys !== undefined && !found.searchedKeys)
      found.notAsked.push({ name, reason: 'this endpoint runs 0.12, which cannot search by key' });
    return found;
  } catch (error) {
    const code = error instanceof RpcError ? error.code : undefined;
    if (code !== 'Unimplemented' && code !== 'PermissionDenied') throw error;
    const reason =
      code === 'PermissionDenied'
        ? 'only root may read the audit logs'
        : 'this endpoint runs etcd, or etcd-ts before 0.12';
    return FindAuthorsResponse.create({ notAsked: [{ name, reason }] });
  }
}
