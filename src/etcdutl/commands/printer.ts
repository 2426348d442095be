/** Prints a few named values in the format of `--write-out`: line, table, JSON or fields. */

import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import { choiceHint } from '../../member/config/value-hints.ts';

/** A value to print, with its label in each output format. */
export interface PrintedValue {
  /** The column heading in the `table` format. */
  readonly title: string;
  /** The value as shown in the `table` and `simple` formats. */
  readonly text: string;
  /** The label in the `fields` format. */
  readonly field: string;
  /** The key in the `json` format. */
  readonly name: string;
  readonly value: number | string;
}

export type Printer = (values: readonly PrintedValue[]) => string;

const PRINTERS: ReadonlyMap<string, Printer> = new Map([
  ['simple', (values) => `${values.map(({ text }) => text).join(', ')}\n`],
  ['table', tableOf],
  [
    'json',
    (values) =>
      `${JSON.stringify(Object.fromEntries(values.map(({ name, value }) => [name, value])))}\n`,
  ],
  ['fields', (values) => values.map(({ field, value }) => `"${field}" : ${value}\n`).join('')],
  [
    'protobuf',
    () => {
      throw new CommandError('protobuf not supported as output format', ExitCode.badFeature);
    },
  ],
]);

export const FORMATS: readonly string[] = [...PRINTERS.keys()].sort();

/** Throws CommandError for an unknown format. */
export function printerOf(format: string): Printer {
  const printer = PRINTERS.get(format);
  if (printer !== undefined) return printer;
  throw unsupportedFormat(
    format,
    FORMATS.filter((name) => name !== 'protobuf'),
  );
}

/** etcdutl's error for a `--write-out` that is not among `formats`. */
export function unsupportedFormat(format: string, formats: readonly string[]): CommandError {
  return new CommandError(
    'unsupported output format',
    ExitCode.badFeature,
    choiceHint(formats, format),
  );
}

function tableOf(values: readonly PrintedValue[]): string {
  const columns = values.map(({ title, text }) => Math.max(title.length, text.length));
  const width = (at: number): number => columns[at] ?? 0;
  const rule = ([left, between, right]: readonly [string, string, string]): string =>
    `${left}${columns.map((column) => '─'.repeat(column + 2)).join(between)}${right}\n`;
  const row = (cells: readonly string[]): string => `│ ${cells.join(' │ ')} │\n`;
  const titles = values.map(({ title }, at) => centred(title.toUpperCase(), width(at)));
  const texts = values.map(({ text }, at) => text.padStart(width(at)));
  return [
    rule(['┌', '┬', '┐']),
    row(titles),
    rule(['├', '┼', '┤']),
    row(texts),
    rule(['└', '┴', '┘']),
  ].join('');
}

function centred(text: string, columns: number): string {
  const left = Math.floor((columns - text.length) / 2);
  return `${' '.repeat(left)}${text}`.padEnd(columns);
}
