/** Operator acts around the backup, each under machine faults. */

import { defined } from '../../../src/base/assert.ts';
import type { Episode } from '../run/episode.ts';
import { USUAL_LIMITS } from '../run/traits.ts';
import type { BackupOperator } from './backup-operator.ts';

export const BACKUP_ACTS: readonly Episode[] = Object.entries({
  'run a restore drill': (backup) => backup.drill(),
  'run a clone': (backup) => backup.clone(),
  'step the clocks': (backup) => backup.stepClocks(),
  'lose backup files': (backup) => backup.loseFiles(),
  'deny requests to the store': (backup) => backup.denyRequests(),
} satisfies Record<string, (backup: BackupOperator) => Promise<void>>).map(([name, act]) => ({
  name,
  needs: { ...USUAL_LIMITS, backup: [true], rowFiles: ['none'] },
  run: (run) => run.underFaults(() => act(defined(run.backup, 'it is needed'))),
}));
