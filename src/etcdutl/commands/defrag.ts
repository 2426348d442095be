import { CodedError } from '../../base/coded-error.ts';
import { CommandError } from '../../cli/cobra/flag.ts';
import { defragment } from '../offline/defragment.ts';
import { dataDirPaths } from '../offline/open-data-dir.ts';
import type { Command, CommandCall } from './command.ts';
import { DATA_DIR_FLAG, warnOfOwner } from './data-dir-flags.ts';
import { errorText } from './file-errors.ts';

export const defragCommand: Command = {
  name: 'defrag',
  takes: ' [flags]',
  about: "Return the unused space in a stopped member's database to the file system",
  flags: [DATA_DIR_FLAG],
  commands: [],
  run,
};

async function run({ flags, ports, logger }: CommandCall): Promise<void> {
  warnOfOwner(flags.text('data-dir'), logger);
  const dataDir = flags.text('data-dir');
  const { files, openBackend, locks, untilUnlocked, yieldTurn, clock } = ports;
  try {
    await defragment(dataDirPaths(dataDir), {
      files,
      openBackend,
      locks,
      untilUnlocked,
      yieldTurn,
      clock,
      logger,
    });
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    throw new CommandError(`Failed to defragment etcd data[${dataDir}] (${errorText(error)})`);
  }
}
