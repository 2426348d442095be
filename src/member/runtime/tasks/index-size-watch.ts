/**
 * Shrinks the memory for responses as the key index grows, and warns when the index takes much of
 * the memory budget. The index cannot be evicted, so only the operator can then prevent an OOM
 * kill.
 */
import type { Logger } from '../../../base/ports/logger.ts';
import { currentShares, type MemoryPlan } from '../../config/memory-plan.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTasks } from '../periodic-tasks.ts';
import type { ResponseMemory } from '../response-memory.ts';

const CHECK_INTERVAL_MS = 5000;
/** The warning is logged at this share of the budget, and again after each further tenth. */
const WARNING_SHARE = 0.4;

export interface IndexSizeWatchPorts {
  readonly member: Pick<MemberView, 'store'>;
  readonly responses: Pick<ResponseMemory, 'resize'>;
  readonly periodic: PeriodicTasks;
  readonly logger: Logger;
}

export class IndexSizeWatch {
  readonly #plan: MemoryPlan;
  readonly #ports: IndexSizeWatchPorts;
  #warningBytes: number;

  constructor(plan: MemoryPlan, ports: IndexSizeWatchPorts) {
    this.#plan = plan;
    this.#ports = ports;
    this.#warningBytes = WARNING_SHARE * plan.budgetBytes;
  }

  start(): void {
    if (this.#plan.source === 'default') return;
    const task = {
      purpose: 'check the size of the key index',
      intervalMs: CHECK_INTERVAL_MS,
      run: () => this.#run(),
    };
    this.#ports.periodic.atFixedRate(task, { runsNow: true });
  }

  #run(): void {
    const { member, responses, logger } = this.#ports;
    const { budgetBytes } = this.#plan;
    const bytes = member.store.memoryBytes.index;
    responses.resize(currentShares(this.#plan, bytes));
    if (bytes < this.#warningBytes) return;
    this.#warningBytes = bytes + budgetBytes / 10;
    logger.warn('the key index takes much of the memory budget', {
      'index-bytes': bytes,
      'memory-budget-bytes': budgetBytes,
      keys: member.store.keyCount,
      hint: 'compact the history, delete keys, or give this member more memory',
    });
  }
}
