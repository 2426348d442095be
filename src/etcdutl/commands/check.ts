import { CommandError } from '../../cli/cobra/flag.ts';
import { checkDataDir } from '../offline/check/check-data-dir.ts';
import { checkV2Store } from '../offline/check/check-v2-store.ts';
import { reportJson, reportText } from '../offline/check/print-report.ts';
import type { Command, CommandCall } from './command.ts';
import { DATA_DIR_FLAG, pathsOf, WAL_DIR_FLAG } from './data-dir-flags.ts';
import { unsupportedFormat } from './printer.ts';

/** Number of key history rows checked between two progress messages. */
const ROWS_PER_REPORT = 500_000;

const checkV2StoreCommand: Command = {
  name: 'v2store',
  takes: ' [flags]',
  about: "Check whether a stopped member's v2 store or WAL holds client data",
  flags: [DATA_DIR_FLAG, WAL_DIR_FLAG],
  commands: [],
  run: async ({ flags, ports: { files }, print }) => {
    checkV2Store(pathsOf(flags), files);
    print('No custom content found in both v2store and WAL records.\n');
  },
};

export const checkCommand: Command = {
  name: 'check',
  takes: ' [flags]',
  about: 'Check the data directory of a stopped member for corruption, without changing its data',
  flags: [DATA_DIR_FLAG, WAL_DIR_FLAG],
  commands: [checkV2StoreCommand],
  run,
};

const FORMATS = new Map([
  ['simple', reportText],
  ['json', reportJson],
]);

async function run({ flags, ports, logger, print }: CommandCall): Promise<void> {
  const format = FORMATS.get(flags.text('write-out'));
  if (format === undefined) throw unsupportedFormat(flags.text('write-out'), [...FORMATS.keys()]);
  let reported = 0;
  const onProgress = (rows: number): void => {
    if (rows - reported < ROWS_PER_REPORT) return;
    reported = rows;
    logger.info('checking the key history', { rows });
  };
  const paths = pathsOf(flags);
  const { files, openBackend, locks, untilUnlocked, yieldTurn } = ports;
  const report = await checkDataDir(paths, {
    files,
    openBackend,
    locks,
    untilUnlocked,
    yieldTurn,
    logger,
    onProgress,
  });
  print(format(report));
  if (report.findings.count > 0)
    throw new CommandError(`${paths.dataDir} failed the integrity check`);
}
