/** Formats `--help`, and the short usage that is printed after a command-line syntax error. */

import type { Subcommand } from '../../cli/subcommand.ts';
import { type Flag, flagDescription } from '../../member/config/flag.ts';
import { FLAG_GROUPS, FLAGS, type FlagName } from '../../member/config/flag-table.ts';

const COLUMNS = 100;

const USAGE = 'Usage: etcd-ts [flags]\n\nRuns an etcd member.';

const EXAMPLES = `Examples:
  # One member at localhost:2379, with the web console at http://localhost:2382
  etcd-ts --console

  # One member that other machines can reach
  etcd-ts --data-dir /var/lib/etcd \\
    --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://10.0.0.1:2379

  # Member a of a cluster of three
  etcd-ts --name a --data-dir /var/lib/etcd \\
    --listen-client-urls http://10.0.0.1:2379 --advertise-client-urls http://10.0.0.1:2379 \\
    --listen-peer-urls http://10.0.0.1:2380 --initial-advertise-peer-urls http://10.0.0.1:2380 \\
    --initial-cluster a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380
`;

const COMMON_FLAGS: readonly FlagName[] = [
  'name',
  'data-dir',
  'listen-client-urls',
  'advertise-client-urls',
  'listen-peer-urls',
  'initial-advertise-peer-urls',
  'initial-cluster',
  'initial-cluster-state',
  'config-file',
  'console',
];

const CONVENTIONS = `Flags can also be set in the environment: --data-dir is ETCD_DATA_DIR. Lists are comma-separated,
durations have a unit (500ms, 10s, 1h30m), and a boolean flag is turned off with --flag=false.
To read and write keys, use etcdctl. For snapshot files and restores, use etcdutl-ts.`;

/** Lists the commands and says how to get help. */
export function usageText(subcommands: readonly Subcommand[]): Promise<string> {
  return layOut(`${USAGE} -h or --help shows examples and lists the flags.`, subcommands, {});
}

/** Examples and the common flags; then the commands and, by section, every flag with its default. */
export async function helpText(subcommands: readonly Subcommand[]): Promise<string> {
  const common = Object.fromEntries(COMMON_FLAGS.map((name) => [name, FLAGS[name]]));
  return [
    `${USAGE}\n`,
    EXAMPLES,
    await layOut('', [], { 'Common flags': common }),
    await layOut(CONVENTIONS, subcommands, FLAG_GROUPS),
  ].join('\n');
}

async function layOut(
  heading: string,
  subcommands: readonly Subcommand[],
  groups: typeof FLAG_GROUPS,
): Promise<string> {
  // Imported lazily: yargs takes 15 MB, and a running member does not need it.
  const { default: yargs } = await import('yargs');
  const parser = yargs([])
    .scriptName('etcd-ts')
    .usage(heading)
    .version(false)
    .help(false)
    .wrap(COLUMNS);
  for (const { name, about } of subcommands) parser.command(name, about);
  for (const [group, flags] of Object.entries(groups)) {
    for (const [name, flag] of Object.entries(flags)) {
      parser.option(name, { group: `${group}:`, ...optionOf(flag) });
    }
  }
  return `${(await parser.getHelp()).trim()}\n`;
}

function optionOf(flag: Flag<unknown>) {
  const { kind, defaultValue } = flag;
  return {
    describe: flagDescription(flag),
    type: kind.label,
    defaultDescription: JSON.stringify(kind.format(defaultValue)),
    default: kind.format(defaultValue),
  };
}
