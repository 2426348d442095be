/** The continuous backup and its restore window. */
import { Archive } from 'lucide';
import { call } from '../../api/calls.ts';
import { nowMs } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import type { Answered } from '../../api/wire.ts';
import { bytesOf, shellLine } from '../../bytes/text.ts';
import { Command } from '../../parts/command.tsx';
import { Buttons } from '../../parts/menu.tsx';
import { Empty, Loaded } from '../../parts/states.tsx';
import { ago } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { maintenanceActions } from '../maintenance/maintenance-actions.tsx';

export function BackupStatus() {
  const load = useLoad((stop) => call('Backup', {}, stop), [], 6000);
  const listedMs = load.result?.data.listedMs ?? 0;
  return (
    <section class="box">
      <div class="head">
        <h2>{t.backups}</h2>
        {listedMs > 0 && <small>{t.measured(nowMs() - listedMs)}</small>}
      </div>
      <Loaded of={load}>
        {(backup) =>
          backup.url === '' ? (
            <Empty icon={Archive} text={t.noBackupUrl}>
              <Buttons of={[maintenanceActions().snapshot]} />
            </Empty>
          ) : (
            <RestoreWindow backup={backup} />
          )
        }
      </Loaded>
    </section>
  );
}

function RestoreWindow({ backup }: { backup: Answered<'Backup'> }) {
  const { url, first, last, newestSnapshotMs, isIntact, isEncrypted, error } = backup;
  const hasWindow = first !== undefined && last !== undefined;
  const problem =
    (error !== '' && t.backupUnreadable(error)) ||
    (!hasWindow && t.noRestorePoint) ||
    (!isIntact && t.backupUnverified);
  return (
    <>
      <dl>
        <dt>{t.location}</dt>
        <dd>
          <code>{url}</code> {isEncrypted && <span class="tag">{t.encrypted}</span>}
        </dd>
        {hasWindow && (
          <>
            <dt>{t.restorableFrom}</dt>
            <dd>{t.restorePoint(first.timeMs, first.revision)}</dd>
            <dt>{t.restorableTo}</dt>
            <dd>{t.restorePoint(last.timeMs, last.revision)}</dd>
            <dt>{t.newestSnapshot}</dt>
            <dd>{ago(nowMs() - newestSnapshotMs)}</dd>
          </>
        )}
      </dl>
      {problem !== false && <p class="box warn">{problem}</p>}
      <Command
        line={shellLine(['etcdutl-ts', 'restore', bytesOf(`--backup-url=${url}`), '--list'])}
      />
    </>
  );
}
