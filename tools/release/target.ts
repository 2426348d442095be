/** The Node.js that an executable is made of: this one, or one for arm64 that runs under QEMU. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { installFor, QEMU } from '../emulation/targets.ts';

export interface Target {
  readonly node: string;
  /** The directory whose `node_modules` has the target's addons. */
  readonly installation: string;
  /** What precedes a command line of the target. */
  readonly emulator: readonly string[];
}

export const NATIVE: Target = { node: process.execPath, installation: process.cwd(), emulator: [] };

/** Downloads Node.js and the addons into `scratch`. */
export function emulatedArm64(scratch: string): Target {
  const installation = join(scratch, 'arm64');
  return { node: installFor('arm64', installation), installation, emulator: QEMU };
}

export function commandLine({ emulator }: Target, ...words: string[]): [string, string[]] {
  const [command = '', ...args] = [...emulator, ...words];
  return [command, args];
}

/** The value of a JavaScript expression in the target's Node.js, as text. */
export function evaluate(target: Target, expression: string): string {
  const options = { cwd: target.installation, encoding: 'utf8' } as const;
  return execFileSync(...commandLine(target, target.node, '-p', expression), options).trim();
}
