/** The disk, clock and scheduler that row and key files use. The simulator injects its own. */
import type { Clock } from '../../../base/ports/clock.ts';
import type { FileSystem } from '../../../base/ports/file-system.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import {
  NodeFileSystem,
  type NodeFileSystemOptions,
} from '../../platform/files/node-file-system.ts';
import { realClock, realScheduler } from '../../platform/real-ports.ts';

export interface Machine {
  readonly disk: Pick<FileSystem, 'background' | 'remove'>;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

export function realMachine(options: NodeFileSystemOptions): Machine {
  return { disk: new NodeFileSystem(options), clock: realClock, scheduler: realScheduler };
}

export function sleep({ scheduler }: Machine, ms: number): Promise<void> {
  return new Promise((resume) => scheduler.after(ms, resume));
}
