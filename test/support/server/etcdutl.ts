/** Runs `etcdutl-ts` in this process, on files in memory. */
import assert from 'node:assert/strict';
import type { OfflinePorts } from '../../../src/etcdutl/offline/ports.ts';
import { runEtcdutl } from '../../../src/etcdutl/run-etcdutl.ts';
import { MemoryFileSystem } from '../../sim/memory-file-system.ts';

export interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** Runs a command line whose arguments are separated by single spaces. */
export async function run(
  line: string,
  ports: Partial<OfflinePorts> = {},
  hasTerminal = false,
): Promise<Ran> {
  let out = '';
  let err = '';
  const ending = await runEtcdutl(
    {
      argv: line === '' ? [] : line.split(' '),
      print: (text) => void (out += text),
      printError: (text) => void (err += text),
      hasTerminal,
    },
    {
      files: new MemoryFileSystem(),
      locks: { lockedByOthers: () => [] },
      openBackend: () => assert.fail(),
      yieldTurn: () => Promise.resolve(),
      pause: () => assert.fail(),
      names: {
        address: () => assert.fail(),
        services: () => assert.fail(),
        pause: () => assert.fail(),
      },
      clock: { monotonicMs: () => 0, pausedMsSince: () => 0, wallMs: () => 0 },
      ...ports,
    },
  );
  assert.ok('code' in ending);
  return { code: ending.code, out, err };
}
