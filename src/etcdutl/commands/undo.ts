import { messageOf } from '../../base/error-text.ts';
import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import { RpcError } from '../../grpc/index.ts';
import type { Session } from '../../server/client/session.ts';
import { historyOf, type ReadHistory } from '../restore/key-history.ts';
import { type Change, lastChanges } from '../restore/last-changes.ts';
import { retryRateLimited, withRateLimitRetry } from '../restore/rate-limit-retry.ts';
import { type RevisionRange, Undo } from '../restore/undo.ts';
import { CLIENT_FLAGS, withSession } from './client-flags.ts';
import { type Command, type CommandCall, exactly } from './command.ts';
import { AUTHORS_MAX } from './history.ts';
import { PREFIX_ESCAPES, unescapeBytes } from './prefix-flag.ts';
import { type OutcomeCounts, printWriteBack, WRITE_BACK_FLAGS } from './restore-keys.ts';
import { targetOf } from './restore-target.ts';
import { undoCommandLine } from './undo-command-line.ts';
import { changeLines, type PrefixHistory, revisionAt } from './undo-times.ts';

const FROM_BACKUP = 'if you have a continuous backup, use etcdutl-ts restore --prefix';

export const undoCommand: Command = {
  name: 'undo',
  takes: ' <prefix> [flags]',
  about: `Revert changes to the keys under a prefix, from the history of a running cluster. ${PREFIX_ESCAPES}`,
  flags: [
    {
      name: 'to-revision',
      type: 'uint',
      about:
        'Revision to return the keys to. Without it, the last change under the prefix is reverted',
    },
    {
      name: 'to-time',
      type: 'string',
      about: 'Time to return the keys to, such as 2026-03-01T09:30:00Z or 15m. Needs the audit log',
    },
    {
      name: 'from-revision',
      type: 'uint',
      about:
        'Last revision to revert; keys that changed after it are left alone. Requires --to-revision or --to-time',
    },
    ...WRITE_BACK_FLAGS,
    ...CLIENT_FLAGS,
  ],
  commands: [],
  validateArgs: exactly(1),
  mustFinish: (flags) => flags.isSet('apply'),
  run: (call) => withSession(call, (session) => runUndo(call, session)),
};

async function runUndo(call: CommandCall, session: Session): Promise<void> {
  const { args, flags, ports } = call;
  const [given, from] = [flags.number('to-revision'), flags.number('from-revision')];
  const { atMs } = targetOf(flags, ports.clock.wallMs());
  if (atMs === Infinity) checkRange(given, from);
  const prefix = unescapeBytes(args[0] ?? '');
  const watch = historyOf(session, prefix);
  const readHistory: ReadHistory = (...range) =>
    retryRateLimited(() => watch(...range), ports.pause);
  const undo = new Undo(withRateLimitRetry(session, ports.pause), readHistory, prefix);
  const current = await undo.currentRevision();
  const history = { session, readHistory, prefix, current };
  const lower = atMs === Infinity ? given : await revisionAt(atMs, history);
  checkRange(lower, from);
  try {
    if (lower > 0) {
      const range = { lower, upper: from || current };
      if (!flags.isSet('apply')) await listChanges(call, history, range);
      return await undoRange(call, undo, range);
    }
    const changes = await lastChanges(readHistory, current);
    call.print(await changeLines(changes, session));
    await undoLastChange(call, undo, changes);
  } catch (error) {
    if (!messageOf(error).includes('has been compacted')) throw error;
    throw new CommandError(
      `${lower > 0 ? `revision ${lower}` : 'the target revision'} is compacted; ${FROM_BACKUP}`,
    );
  }
}

function checkRange(lower: number, from: number): void {
  if (from > 0 && (lower === 0 || lower > from))
    throw new CommandError(
      '--from-revision requires a --to-revision that is less than or equal to it',
      ExitCode.badArguments,
    );
}

async function listChanges(
  { print }: CommandCall,
  { session, readHistory, current }: PrefixHistory,
  { lower, upper }: RevisionRange,
): Promise<void> {
  if (lower >= upper || upper > current) return;
  const readRange: ReadHistory = async (_start, end, visit) => {
    const compacted = await readHistory(lower + 1, end, (event) => {
      if (event.revision <= upper) visit(event);
    });
    if (compacted === undefined) return undefined;
    throw new RpcError('OutOfRange', 'the required revision has been compacted');
  };
  const changes = await lastChanges(readRange, upper, AUTHORS_MAX);
  if (changes.length === AUTHORS_MAX) print(`The last ${AUTHORS_MAX} changes:\n`);
  print(await changeLines(changes, session));
}

async function undoLastChange(
  call: CommandCall,
  undo: Undo,
  changes: readonly Change[],
): Promise<void> {
  const { flags, ports, print } = call;
  const last = changes.at(-1);
  if (last === undefined)
    throw new CommandError(
      `no change under this prefix is left in the key history; ${FROM_BACKUP}`,
    );
  const range = { lower: last.revision - 1, upper: last.revision };
  const undone = await undo.rangeUndoneBy(changes, flags.isSet('delete-new'));
  if (undone !== undefined) return explainEarlierUndo(call, undo, undone, range);
  print(
    `Undoing the last of these changes (same as --from-revision ${range.upper} --to-revision ${range.lower}):\n`,
  );
  if (flags.isSet('apply') && ports.confirm !== undefined) {
    const wouldWrite = hasWrites(await preview(call, undo, range));
    if (wouldWrite && !(await ports.confirm('Write these keys?')))
      throw new CommandError('canceled; nothing was written');
  }
  return undoRange(call, undo, range);
}

/**
 * The last change looks like an undo, but may be a client's write. Prints the commands to revert it
 * and to finish it, since neither is safe without the user's decision.
 */
async function explainEarlierUndo(
  call: CommandCall,
  undo: Undo,
  undone: RevisionRange,
  last: RevisionRange,
): Promise<void> {
  const { flags, print } = call;
  print(
    `Revision ${last.upper} returned keys to their state at revision ${undone.lower}, as an undo does. ` +
      `Nothing was written. To revert revision ${last.upper} anyway, run:\n${undoCommandLine(call, last)}`,
  );
  if (!hasWrites(await preview({ flags, print: () => undefined }, undo, undone))) return;
  print(`To finish that undo instead, run:\n${undoCommandLine(call, undone)}`);
  if (flags.isSet('apply'))
    throw new CommandError('an earlier undo seems to be unfinished; run one of the commands above');
}

async function undoRange(call: CommandCall, undo: Undo, range: RevisionRange): Promise<void> {
  const line = undoCommandLine(call, range);
  if (!call.flags.isSet('apply')) {
    const counts = await preview(call, undo, range);
    if (hasWrites(counts))
      call.print(`Nothing was written. To apply exactly these changes, run:\n${line}`);
    else if (counts.size > 0) call.print('Nothing was written, and --apply would write nothing.\n');
    return;
  }
  call.print(`If this is interrupted, resume it with:\n${line}`);
  const counts = await printWriteBack(call, true, (options) => undo.run(range, options));
  if (counts.has('conflict'))
    throw new CommandError(
      `some keys changed after revision ${range.upper} and were left alone; ` +
        `to overwrite all later changes, give --to-revision ${range.lower} without --from-revision`,
    );
  if (counts.size > 0) call.print('Done.\n');
}

function preview(
  call: Pick<CommandCall, 'flags' | 'print'>,
  undo: Undo,
  range: RevisionRange,
): Promise<OutcomeCounts> {
  return printWriteBack(call, false, (options) => undo.run(range, options));
}

function hasWrites(counts: OutcomeCounts): boolean {
  return counts.has('recreate') || counts.has('revert') || counts.has('delete');
}
