import { printableBytes } from '../../base/printable-bytes.ts';
import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import { RpcError } from '../../grpc/index.ts';
import { ActivityService, type AuditedChange, FindAuthorsResponse } from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import { leaseText } from '../../server/request-log/audit-log.ts';
import { historyOf } from '../restore/key-history.ts';
import { type KeyVersion, keyVersions } from '../restore/key-versions.ts';
import { withRateLimitRetry } from '../restore/rate-limit-retry.ts';
import { CLIENT_FLAGS, withSession } from './client-flags.ts';
import { alignedLines, jsonLine, notAskedLines } from './clients-formats.ts';
import { type Command, type CommandCall, exactly } from './command.ts';
import { unescapeBytes } from './prefix-flag.ts';
import { unsupportedFormat } from './printer.ts';

const LIMIT_MAX = 1000;
const FORMATS = ['simple', 'table', 'json'];

export const historyCommand: Command = {
  name: 'history',
  takes: ' <key> [flags]',
  about: "Show a key's versions, with their authors and times from the audit logs of all members",
  flags: [
    {
      name: 'limit',
      type: 'uint32',
      about: `Maximum number of versions, up to ${LIMIT_MAX}`,
      defaultText: '20',
    },
    { name: 'show-values', type: 'bool', about: 'Print the values too' },
    ...CLIENT_FLAGS,
  ],
  commands: [],
  validateArgs: exactly(1),
  run: (call) => withSession(call, (session) => run(call, session)),
};

async function run(
  { args: [name = ''], flags, ports, print }: CommandCall,
  session: Session,
): Promise<void> {
  const [format, limit, key] = [
    flags.text('write-out'),
    flags.number('limit'),
    unescapeBytes(name),
  ];
  if (!FORMATS.includes(format)) throw unsupportedFormat(format, FORMATS);
  if (limit < 1 || limit > LIMIT_MAX)
    throw new CommandError(`--limit must be 1 to ${LIMIT_MAX}`, ExitCode.badArguments);
  const readHistory = historyOf(session, key, { isOneKey: true });
  const versions = await keyVersions(key, limit, {
    session: withRateLimitRetry(session, ports.pause),
    readHistory,
  });
  if (versions.length === 0)
    throw new CommandError('the key does not exist, and has no history since the last compaction');
  const { changes, notAsked } = await authorsOf(versions, session);
  const rows = versions.map((version) =>
    rowOf(
      version,
      changes.find(({ revision }) => revision === version.revision),
    ),
  );
  const values = versions.map(({ row, isDelete }) =>
    flags.isSet('show-values') && !isDelete ? row?.value : undefined,
  );
  // One version at a time, since all values together can exceed the longest string.
  if (format === 'json') {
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

function rowOf({ revision, isDelete, row }: KeyVersion, author: AuditedChange | undefined) {
  return {
    revision,
    change: isDelete ? 'delete' : 'put',
    bytes: isDelete ? undefined : row?.value.length,
    lease: row === undefined || row.lease === 0n ? undefined : leaseText(row.lease),
    time: author && new Date(author.timeMs).toISOString(),
    user: author?.user,
    address: author?.address,
    member: author?.member,
    method: author?.call.split('/').at(-1),
  };
}

/** The versions are worth showing even on etcd, or to a user who is not root. */
function authorsOf(
  versions: readonly KeyVersion[],
  session: Session,
): Promise<FindAuthorsResponse> {
  const revisions = versions.map(({ revision }) => revision);
  return session
    .call(ActivityService.methods.FindAuthors, { revisions })
    .catch((error: unknown) => {
      const code = error instanceof RpcError ? error.code : undefined;
      if (code !== 'Unimplemented' && code !== 'PermissionDenied') throw error;
      const reason =
        code === 'PermissionDenied'
          ? 'only root may read the authors'
          : 'this endpoint runs etcd, or etcd-ts before 0.12';
      return FindAuthorsResponse.create({ notAsked: [{ name: 'all members', reason }] });
    });
}
