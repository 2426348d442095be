/**
 * Where `etcdutl-ts`, which has the command lines of etcdutl 3.7, differs from the etcdutl of an
 * older release line, and where it differs from every etcdutl. Any other difference fails.
 *
 * Rewritten before comparing: the program name; the time and source location of log lines; the
 * lines in which bbolt reports opening its file; the hint after an error; and in help texts the
 * descriptions, which are our own, and `--timeout`, which is new in 3.7.
 */

import { isDeepStrictEqual } from 'node:util';
import { etcdLine } from '../../support/processes.ts';

/** A command as it ended: code, standard output and standard error. */
export interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

interface KnownDifference {
  readonly why: string;
  /** Of the command line. */
  readonly line: RegExp;
  readonly etcd: RegExp;
  readonly ours: RegExp;
}

const DIFFERENT_IN_35: readonly KnownDifference[] = [
  {
    why: 'the version',
    line: /version/,
    etcd: /^0\netcdutl version: 3\.5\.\d+\nAPI version: 3\.5\n$/,
    ours: /^0\netcdutl version: 3\.7\.5\nAPI version: 3\.7\n$/,
  },
  {
    why: 'the commands of 3.5 are not those of 3.6, nor those that we have beside them',
    line: /^(help|help nope|--nope|-h version|)$/,
    etcd: /Available Commands:\n {2}backup .*\n {2}check /,
    ours: /Available Commands:\n/,
  },
  {
    why: 'status tells the version, and counts the keys that are there instead of all rows',
    line: /^snapshot status \S+( -w (simple|json|fields))?$/,
    etcd: /^0\n/,
    ours: /^0\n/,
  },
  {
    why: 'the table has a column for the version since 3.6',
    line: /^snapshot status \S+ -w table$/,
    etcd: /^0\n┌─/,
    ours: /^0\n┌─.*VERSION/s,
  },
  {
    why: '--data-dir of restore has a default since 3.6, the name of the member',
    line: /^snapshot restore( \S+ --(bump-revision 5|mark-compacted|name foo))?$/,
    etcd: /Error: required flag\(s\) "data-dir" not set\n/,
    ours: /Error: /,
  },
  {
    why: 'status looks for the file first since 3.6',
    line: /^snapshot -w=xx status missing$/,
    etcd: /^4\nError: unsupported output format\n$/,
    ours: /^1\nError: stat missing: no such file or directory\n$/,
  },
  {
    why: 'hashkv is new in 3.6',
    line: /^hashkv/,
    etcd: /unknown command "hashkv"/,
    ours: /./,
  },
  {
    why: 'completion was that of the cobra library in 3.5',
    line: /^completion/,
    etcd: /^0\nUsage:\n {2}etcdutl completion \[command\]\n/,
    ours: /./,
  },
  {
    why: 'defrag panicked in 3.5',
    line: /^defrag --data-dir=missing$/,
    etcd: /panic/,
    ours: /^1\nError: Failed to defragment etcd data\[missing\] \(stat missing\/member\/snap\/db: no such file or directory\)\n$/,
  },
];

const DIFFERENT_IN_36: readonly KnownDifference[] = [
  {
    why: 'the version',
    line: /version/,
    etcd: /^0\netcdutl version: 3\.6\.\d+\nAPI version: 3\.6\n$/,
    ours: /^0\netcdutl version: 3\.7\.5\nAPI version: 3\.7\n$/,
  },
  {
    why: '3.6 draws tables with ASCII characters',
    line: /^snapshot status \S+ -w table$/,
    etcd: /^0\n\+-.*VERSION/s,
    ours: /^0\n┌─.*VERSION/s,
  },
];

const OURS: readonly KnownDifference[] = [
  {
    why: 'another patch release',
    line: /version/,
    etcd: /^0\netcdutl version: 3\.7\.\d+\nAPI version: 3\.7\n$/,
    ours: /^0\netcdutl version: 3\.7\.5\nAPI version: 3\.7\n$/,
  },
  {
    why: 'a member that is stopped can be saved, too',
    line: /^(help snapshot nope|snapshot|snapshot nope)$/,
    etcd: /^0\n.*\nAvailable Commands:\n {2}restore .*\n {2}status .*\n\n/s,
    ours: /^0\n.*\nAvailable Commands:\n {2}restore .*\n {2}save .*\n {2}status .*\n\n/s,
  },
  {
    why: 'what is wrong with the file is said',
    line: /^snapshot status (tiny|folder)/,
    etcd: /^1\nError: invalid database\n$/,
    ours: /^1\nError: (invalid database: |read folder: is a directory\n)/,
  },
  {
    why: 'bbolt tries to begin a database in an empty file',
    line: /^snapshot status empty/,
    etcd: /^1\nError: write empty.db: bad file descriptor\n$/,
    ours: /^1\nError: invalid database: no valid meta page\n$/,
  },
  {
    why: 'a file that is cut off is told; bbolt reads behind its end and dies',
    line: /^snapshot status cut/,
    etcd: /^2\n(unexpected fault address |panic: assertion failed: Page expected to be: )/,
    ours: /^1\nError: invalid database: the file is truncated: it has \d+ bytes, but its meta page requires \d+\n$/,
  },
];

/** Whether the two differ just as a table says they must. */
export function isKnownDifference(line: string, etcd: Outcome, ours: Outcome): boolean {
  if (isDeepStrictEqual(etcd, withoutAddedCommands(ours))) return true;
  const ofLine = { '3.5': DIFFERENT_IN_35, '3.6': DIFFERENT_IN_36 }[etcdLine()] ?? [];
  return [...ofLine, ...OURS].some(
    (known) =>
      known.line.test(line) && known.etcd.test(textOf(etcd)) && known.ours.test(textOf(ours)),
  );
}

const ADDED_COMMAND =
  /^ {2}(backup|bootstrap|check|clients|diff|downgrade|history|limits|member|restore|undo|usage) .*\n/gm;

/** Removes the commands that only `etcdutl-ts` has from the top-level help. */
function withoutAddedCommands({ code, stdout, stderr }: Outcome): Outcome {
  const without = (text: string): string =>
    text.includes('Usage:\n  etcdutl [command]\n') ? text.replace(ADDED_COMMAND, '') : text;
  return { code, stdout: without(stdout), stderr: without(stderr) };
}

function textOf({ code, stdout, stderr }: Outcome): string {
  return `${code}\n${stdout}${stderr}`;
}

const LOG_LINE = /^\d{4}-[\dT:-]+(?:Z|[+-]\d\d:\d\d)\t(\w+)\t[^\t\n]+\t/gm;
/** A flag's names and type, its description, and its default. */
const FLAG_DESCRIPTION = /^( {2}(?:-\w, | {4})--[\w-]+(?: \w+)?) {2,}.*?( \(default [^()]*\))?$/gm;
const COMMAND_LIST = /^Available Commands:\n(?: {2}.*\n)+/m;

/** What is compared of one that ended. */
export function comparable({ code, stdout, stderr }: Outcome): Outcome {
  return { code, stdout: rewritten(stdout), stderr: rewritten(stderr) };
}

function rewritten(text: string): string {
  return text
    .replaceAll('etcdutl-ts', 'etcdutl')
    .replace(/^ +--timeout duration .*\n/m, '')
    .replace(FLAG_DESCRIPTION, '$1 …$2')
    .replace(COMMAND_LIST, (list) => list.replace(/^( {2}\S+) .*/gm, '$1 …'))
    .replace(/^Hint: .*\n/m, '')
    .replace(LOG_LINE, '$1\t')
    .replace(/^info\t(\S+\t)?Opening (db file|bbolt db) .*\n/gm, '')
    .replace(/"took": "[^"]*"/g, '"took": "…"');
}
