/** Replaces a member whose data is corrupt. No other step moves a whole data directory aside. */

import { defined } from '../../base/assert.ts';
import type { BootstrapPlan } from '../../member/data-dir/bootstrap.ts';
import { isDamagedData } from '../../member/data-dir/quarantine.ts';
import { FirstStart } from '../../member/first-start/first-start.ts';
import { DataVolumes } from '../../server/platform/files/data-volumes.ts';
import { firstStartPorts } from './open-first-start.ts';
import type { Prepared } from './prepare.ts';

/**
 * Handles the `error` of a failed start, after its resources are closed. If the error reports
 * corrupt data, and auto-rejoin is on, this has the cluster replace the member, moves the data
 * aside, and resolves to the plan for a second start. In every other case it rejects with `error`,
 * and the data stays where it is.
 */
export async function replaceCorruptMember(
  prepared: Prepared,
  error: unknown,
): Promise<BootstrapPlan> {
  const { config, logger } = prepared;
  if (!config.selfHealing.autoRejoin || !isDamagedData(error)) throw error;
  // Nothing is touched before a majority has agreed to take the member back without its data.
  using ports = firstStartPorts(prepared);
  const plan = await FirstStart.open(config, 'corrupt', ports)
    .then((firstStart) => firstStart.plan())
    .catch((rejection: unknown) => {
      logger.error('failed to replace this member', { error: rejection });
      throw error;
    });
  logger.error('data directory is corrupt; moved it aside and rejoining as a new member', {
    error,
    paths: new DataVolumes(config).quarantine(),
  });
  return defined(plan, 'a corrupt member must get a plan or an error');
}
