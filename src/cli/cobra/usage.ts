/** Formats a command's usage as cobra does. */
import type { CommandFlag } from './flag.ts';

/** The parts of a command that its usage shows. */
export interface CommandOutline {
  readonly name: string;
  /** Text after the name in the usage, such as ` <filename>` or ` [flags]`. */
  readonly takes: string;
  readonly about: string;
  readonly flags: readonly CommandFlag[];
  readonly commands: readonly CommandOutline[];
  /** Undefined for a command that only groups others. */
  readonly run?: unknown;
}

/** The flag `--help`, which every command has. */
export function helpFlag({ name }: CommandOutline): CommandFlag {
  return { name: 'help', shorthand: 'h', type: 'bool', about: `help for ${name}` };
}

const NAME_COLUMNS = 11;

export interface UsageOptions {
  /** The commands from the root to the one whose usage is printed. */
  readonly path: readonly CommandOutline[];
  /** Flags that every command has, such as `--write-out`. */
  readonly globalFlags: readonly CommandFlag[];
  /** Leaves `--help` out, as etcd does when it is asked for help on an unknown topic. */
  readonly leavesOutHelp?: boolean;
}

export function usageOf({ path, globalFlags, leavesOutHelp = false }: UsageOptions): string {
  const command = path.at(-1) as CommandOutline;
  const name = path.map((part) => part.name).join(' ');
  const isRoot = path.length === 1;
  const hasCommands = command.commands.length > 0;
  const help = leavesOutHelp ? [] : [helpFlag(command)];
  const own = [...command.flags, ...help, ...(isRoot ? globalFlags : [])];
  const parts = [
    `Usage:\n${command.run === undefined ? '' : `  ${name}${command.takes}\n`}` +
      (hasCommands ? `  ${name} [command]\n` : ''),
    ...(hasCommands ? [commandList(command.commands)] : []),
    `Flags:\n${flagList(own)}`,
    ...(isRoot || globalFlags.length === 0 ? [] : [`Global Flags:\n${flagList(globalFlags)}`]),
    ...(hasCommands
      ? [`Use "${name} [command] --help" for more information about a command.\n`]
      : []),
  ];
  return parts.join('\n');
}

function commandList(commands: readonly CommandOutline[]): string {
  const columns = Math.max(NAME_COLUMNS, ...commands.map(({ name }) => name.length));
  const lines = byName(commands).map(({ name, about }) => `  ${name.padEnd(columns)} ${about}\n`);
  return `Available Commands:\n${lines.join('')}`;
}

function flagList(flags: readonly CommandFlag[]): string {
  const heads = byName(flags).map((flag) => ({ flag, head: headOf(flag) }));
  const columns = Math.max(...heads.map(({ head }) => head.length));
  return heads
    .map(({ flag, head }) => `${head.padEnd(columns)}   ${flag.about}${defaultOf(flag)}\n`)
    .join('');
}

function headOf({ name, shorthand, type }: CommandFlag): string {
  const letter = shorthand === undefined ? '      ' : `  -${shorthand}, `;
  return `${letter}--${name}${type === 'bool' ? '' : ` ${type}`}`;
}

function defaultOf({ defaultText, type }: CommandFlag): string {
  if (defaultText === undefined) return '';
  if (type === 'strings') return ` (default [${defaultText}])`;
  return ` (default ${type === 'string' ? JSON.stringify(defaultText) : defaultText})`;
}

function byName<T extends { readonly name: string }>(named: readonly T[]): T[] {
  return [...named].sort((a, b) => (a.name < b.name ? -1 : 1));
}
