import { createInterface } from 'node:readline';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { sleep } from '../../member/runtime/tasks/async-calls.ts';
import { dnsResolver } from '../../server/platform/dns/dns-resolver.ts';
import { isMountOrLink } from '../../server/platform/files/data-volumes.ts';
import { giveToOwner } from '../../server/platform/files/give-to-owner.ts';
import { linuxFileLocks } from '../../server/platform/files/linux-file-locks.ts';
import { NodeFileSystem } from '../../server/platform/files/node-file-system.ts';
import { WalLock } from '../../server/platform/files/wal-lock.ts';
import { realClock, realScheduler } from '../../server/platform/real-ports.ts';
import { sha256InThread } from '../../server/platform/workers/digest-thread.ts';
import type { OfflinePorts } from '../offline/ports.ts';

/** The disk, backend, clock and name resolution of a real process, for `etcdutl-ts`. */
export function processPorts(): OfflinePorts {
  return {
    files: new NodeFileSystem(),
    locks: linuxFileLocks,
    lockWal: (directory, logger) => {
      const lock = new WalLock(directory, logger);
      lock.acquire();
      return () => lock.release();
    },
    openBackend: async (directory, mode, shadow) => {
      // Imported lazily: most commands do not need LevelDB.
      if (shadow !== undefined) {
        const { openShadowBackend } = await import('../../server/disk-backend/shadow-backend.ts');
        return openShadowBackend(directory, mode, shadow);
      }
      const { PackedBackend } = await import('../../server/disk-backend/rows/packed-backend.ts');
      return PackedBackend.open(directory, mode);
    },
    yieldTurn: () => nextTurn(),
    pause: (ms) => sleep(realScheduler, ms),
    confirm: isatty(0) && isatty(2) ? confirm : undefined,
    isMountOrLink,
    giveToOwner,
    sha256InThread,
    names: dnsResolver,
    clock: realClock,
  };
}

async function confirm(question: string): Promise<boolean> {
  process.stderr.write(`${question} [y/N] `);
  const lines = createInterface({ input: process.stdin });
  const first = await lines[Symbol.asyncIterator]().next();
  lines.close();
  return first.done !== true && /^y(es)?$/i.test(first.value.trim());
}
