import { messageOf } from '../../../base/error-text.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { KVService } from '../../../pb/index.ts';
import type { Session } from '../../client/session.ts';
import { keysUnder } from '../../rescue/differences.ts';
import { lastChanges } from '../../rescue/last-changes.ts';
import { CommandError } from '../cobra/flag.ts';
import { BRING_BACK_FLAGS, bringBack } from './bring-back.ts';
import { CLIENT_FLAGS, withSession } from './client-flags.ts';
import { type Command, type CommandCall, exactly } from './command.ts';

const FROM_BACKUP = 'a backup may have it: etcdutl-ts restore --prefix';

export const undoCommand: Command = {
  name: 'undo',
  takes: ' <prefix> [flags]',
  about: 'Brings deleted or overwritten keys back from the history of a running cluster',
  flags: [
    {
      name: 'to-revision',
      type: 'uint',
      about: 'Revision to go back to; without it, the last change under the prefix is undone',
    },
    ...BRING_BACK_FLAGS,
    ...CLIENT_FLAGS,
  ],
  commands: [],
  refuses: exactly(1),
  run: (call) => withSession(call, (session) => undo(call, session)),
};

async function undo(call: CommandCall, session: Session): Promise<void> {
  const prefix = utf8Bytes(call.args[0] ?? '');
  const revision =
    call.flags.number('to-revision') || (await beforeLastChange(call, session, prefix));
  const past = keysUnder(prefix, revision, (request) =>
    session.call(KVService.methods.Range, request),
  );
  await bringBack(call, session, prefix, past).catch((error: unknown) => {
    if (!messageOf(error).includes('has been compacted')) throw error;
    throw new CommandError(`revision ${revision} is compacted; ${FROM_BACKUP}`);
  });
}

async function beforeLastChange(
  { print }: CommandCall,
  session: Session,
  prefix: Uint8Array,
): Promise<number> {
  const changes = await lastChanges(session, prefix);
  const last = changes.at(-1);
  if (last === undefined)
    throw new CommandError(`the history has no change under this prefix; ${FROM_BACKUP}`);
  for (const { revision, puts, deletes } of changes)
    print(`revision ${revision}: ${puts} written, ${deletes} deleted\n`);
  print(`Undoing the last of these, as --to-revision ${last.revision - 1} does:\n`);
  return last.revision - 1;
}
