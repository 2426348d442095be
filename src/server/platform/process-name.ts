/**
 * Gives the process the name of its command instead of `node`. Tools such as kube-bench find etcd
 * with `ps -C etcd`, `pidof` or `pgrep`, and read its flags from the command line. Every local user
 * can, so passwords are left out.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { withoutPasswords } from '../../member/config/secrets.ts';

/** False inside another program, whose arguments may hold any secret. */
let isOwnProcess = false;

/** The command line for pages that need no login. */
export function publicCommandLine(): string[] {
  return isOwnProcess ? withoutPasswords(process.argv) : process.argv.slice(0, 1);
}

/** The process is named `command` if it was called by that name, and `<command>-ts` otherwise. */
export function nameProcess(command: 'etcd' | 'etcdutl'): void {
  isOwnProcess = true;
  const [, calledAs = ''] = process.argv;
  const args = withoutPasswords(process.argv.slice(2));
  const name = basename(calledAs) === command ? command : `${command}-ts`;
  const title = [name, ...args].join(' ');
  try {
    // The title overwrites the original command line, and a longer one would lose its last flag.
    const fits = Buffer.byteLength(title) < readFileSync('/proc/self/cmdline').length;
    // A short password grows when it is redacted, and must be hidden even at that price.
    const hasPassword = args.join() !== process.argv.slice(2).join();
    if (fits || hasPassword) process.title = title;
    writeFileSync('/proc/self/comm', name);
  } catch {
    // Without /proc, none of those tools works.
  }
}
