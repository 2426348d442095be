/** A runner of periodic tasks for tests of a single task. */
import assert from 'node:assert/strict';
import type { Logger } from '../../../src/base/ports/logger.ts';
import { PeriodicTasks } from '../../../src/member/runtime/periodic-tasks.ts';
import type { SimScheduler } from '../../sim/sim-scheduler.ts';

export function periodicTasks(
  scheduler: SimScheduler,
  logger: Logger,
  fatal: (error: unknown) => void = assert.ifError,
): PeriodicTasks {
  return new PeriodicTasks({ member: { fatal }, scheduler, clock: scheduler, logger });
}
