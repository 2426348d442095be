/**
 * Gives the process the name of its command instead of `node`. Tools such as kube-bench find etcd
 * with `ps -C etcd`, `pidof` or `pgrep`, and read its flags from the command line.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';

/** The process is named `command` if it was called by that name, and `<command>-ts` otherwise. */
export function nameProcess(command: 'etcd' | 'etcdutl'): void {
  const [, calledAs = '', ...args] = process.argv;
  const name = basename(calledAs) === command ? command : `${command}-ts`;
  const title = [name, ...args].join(' ');
  try {
    // The title overwrites the original command line, and a longer one would lose its last flag.
    const fits = Buffer.byteLength(title) < readFileSync('/proc/self/cmdline').length;
    if (fits) process.title = title;
    writeFileSync('/proc/self/comm', name);
  } catch {
    // Without /proc, none of those tools works.
  }
}
