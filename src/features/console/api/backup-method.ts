/** The console's view of the continuous backup. */
import { messageOf } from '../../../base/error-text.ts';
import type { ServiceEntry } from '../../../member/api/decoded-request.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import { BackupResponse, ConsoleService } from '../../../pb/generated/console.ts';
import type { ConsoleMethods } from './console-method.ts';
import { TimedCache } from './timed-cache.ts';

export interface BackupMethodPorts {
  readonly member: MemberView;
  /** Undefined without a continuous backup. */
  readonly restoreWindow:
    | { readonly url: string; read(): Promise<Partial<BackupResponse>> }
    | undefined;
}

export function backupMethod(
  { member, restoreWindow }: BackupMethodPorts,
  { forRoot }: ConsoleMethods,
): ServiceEntry {
  const { Backup } = ConsoleService.methods;
  if (restoreWindow === undefined) return forRoot(Backup, () => BackupResponse.create());
  const { url } = restoreWindow;
  const cache = new TimedCache(member.clock, () => restoreWindow.read());
  return forRoot(Backup, async () => {
    const found = await cache.get().catch((error: unknown) => ({ error: messageOf(error) }));
    return BackupResponse.create({ ...found, url });
  });
}
