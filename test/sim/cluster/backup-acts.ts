/** Operator acts around the backup, each under machine faults. */
import type { BackupOperator } from './backup-operator.ts';
import type { OperatorStep } from './operator-context.ts';

export const BACKUP_ACTS: readonly OperatorStep[] = Object.entries({
  'run a restore drill': (backup) => backup.drill(),
  'run a clone': (backup) => backup.clone(),
  'step the clocks': (backup) => backup.stepClocks(),
  'lose backup files': (backup) => backup.loseFiles(),
  'deny requests to the store': (backup) => backup.denyRequests(),
} satisfies Record<string, (backup: BackupOperator) => Promise<void>>).map(([name, act]) => ({
  name,
  run: (context) => context.underFaults(() => act(context.backup)),
}));
