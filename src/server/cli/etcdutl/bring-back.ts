/** The part that `undo` and `restore --prefix` share: flags, preview, progress and summary. */
import { printableBytes } from '../../../base/printable-bytes.ts';
import { type KeyValue, KVService } from '../../../pb/index.ts';
import type { Session } from '../../client/session.ts';
import { differences, keysUnder } from '../../rescue/differences.ts';
import { type Fate, WriteBack } from '../../rescue/write-back.ts';
import { CommandError, type CommandFlag } from '../cobra/flag.ts';
import type { CommandCall } from './command.ts';

export const BRING_BACK_FLAGS: readonly CommandFlag[] = [
  { name: 'apply', type: 'bool', about: 'Write the keys; without it they are only listed' },
  {
    name: 'delete-new',
    type: 'bool',
    about: 'Delete keys under the prefix that were created since',
  },
  {
    name: 'outlive-leases',
    type: 'bool',
    about: 'Bring back keys whose lease has ended, without one',
  },
];

const MEANINGS: Readonly<Record<Fate, string>> = {
  recreate: 'deleted since',
  revert: 'overwritten since',
  delete: 'created since',
  new: 'created since, and kept (see --delete-new)',
  expired: 'left out, since their lease has ended (see --outlive-leases)',
  conflict: 'left alone, since they changed while this ran',
};

/** Prints a line for each key as it is done. Rejects with CommandError when some were changed meanwhile. */
export async function bringBack(
  { flags, print }: CommandCall,
  session: Session,
  prefix: Uint8Array,
  past: AsyncIterable<KeyValue>,
): Promise<void> {
  const counts = new Map<Fate, number>();
  const applies = flags.isSet('apply');
  const present = keysUnder(prefix, 0, (request) => session.call(KVService.methods.Range, request));
  await new WriteBack(session, {
    applies,
    deletesNew: flags.isSet('delete-new'),
    outlivesLeases: flags.isSet('outlive-leases'),
    report: (key, fate) => {
      counts.set(fate, (counts.get(fate) ?? 0) + 1);
      print(`${fate.padEnd(8)} ${printableBytes(key)}\n`);
    },
  }).run(differences(past, present));
  for (const [fate, count] of counts) print(`${fate}: ${count}, ${MEANINGS[fate]}\n`);
  if (counts.has('conflict'))
    throw new CommandError('some keys changed while this ran; run it again to overwrite them');
  if (counts.size === 0) print('No key differs.\n');
  else print(applies ? 'Done.\n' : 'Nothing was written: add --apply to do so.\n');
}
