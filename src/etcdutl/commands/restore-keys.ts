/** The part that `undo` and `restore --prefix` share: flags, preview, progress and summary. */
import { printableBytes } from '../../base/printable-bytes.ts';
import { CommandError, type CommandFlag } from '../../cli/cobra/flag.ts';
import { type KeyValue, KVService } from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import { differences, keysUnder } from '../restore/differences.ts';
import { withRateLimitRetry } from '../restore/rate-limit-retry.ts';
import { type KeyOutcome, WriteBack, type WriteBackOptions } from '../restore/write-back.ts';
import type { CommandCall } from './command.ts';

export const WRITE_BACK_FLAGS: readonly CommandFlag[] = [
  {
    name: 'apply',
    type: 'bool',
    about: 'Write the changes to the cluster. Without it, they are only listed (dry run)',
  },
  {
    name: 'delete-new',
    type: 'bool',
    about: 'Also delete keys under the prefix that were created after the target revision',
  },
  {
    name: 'outlive-leases',
    type: 'bool',
    about:
      'Also restore keys whose lease has expired or was revoked. They are written without a lease',
  },
];

const MEANINGS: Readonly<Record<KeyOutcome, string>> = {
  recreate: 'deleted after the target revision',
  revert: 'overwritten after the target revision',
  delete: 'created after the target revision',
  new: 'created after the target revision, and kept (see --delete-new)',
  expired: 'skipped, since their lease has expired or was revoked (see --outlive-leases)',
  conflict: 'skipped, since they have a later change',
  failed: 'rejected by the cluster',
};

export type OutcomeCounts = ReadonlyMap<KeyOutcome, number>;

/** Runs a write-back with the options of the flags; prints a line for each key, then the totals. */
export async function printWriteBack(
  { flags, print }: Pick<CommandCall, 'flags' | 'print'>,
  applies: boolean,
  run: (options: WriteBackOptions) => Promise<void>,
): Promise<OutcomeCounts> {
  const counts = new Map<KeyOutcome, number>();
  await run({
    applies,
    deletesNew: flags.isSet('delete-new'),
    outlivesLeases: flags.isSet('outlive-leases'),
    report: (key, outcome, reason) => {
      counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
      print(
        `${outcome.padEnd(8)} ${printableBytes(key)}${reason === undefined ? '' : ` (${reason})`}\n`,
      );
    },
  });
  for (const [outcome, count] of counts) print(`${outcome}: ${count}, ${MEANINGS[outcome]}\n`);
  if (counts.size === 0) print('No keys differ from the target revision.\n');
  if (counts.has('failed'))
    throw new CommandError('the cluster rejected some keys; the others were processed as listed');
  return counts;
}

/** Makes the keys under `prefix` equal to `past`. Rejects with CommandError when some were changed meanwhile, or rejected. */
export async function restoreKeys(
  call: CommandCall,
  session: Session,
  prefix: Uint8Array,
  { past, pointText }: { readonly past: AsyncIterable<KeyValue>; readonly pointText: string },
): Promise<void> {
  const applies = call.flags.isSet('apply');
  const cluster = withRateLimitRetry(session, call.ports.pause);
  const present = keysUnder(prefix, 0, (request) => cluster.call(KVService.methods.Range, request));
  const counts = await printWriteBack(call, applies, (options) =>
    new WriteBack(cluster, options).run(differences(past, present)),
  );
  if (counts.has('conflict'))
    throw new CommandError(
      'some keys changed while this command ran and were skipped; run it again to overwrite them',
    );
  if (counts.size > 0)
    call.print(
      applies
        ? `Done. Restored to ${pointText}.\n`
        : 'Nothing was written: add --apply to do so.\n',
    );
}
