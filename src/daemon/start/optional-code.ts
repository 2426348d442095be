/**
 * Loads the code of the larger features that are enabled. A later phase must not load it: that
 * phase may follow a long wait for peers, during which an upgrade can replace the installed files.
 */
import type * as Backup from '../../features/backup/wiring/backup-feature.ts';
import type * as Console from '../../features/console/api/web-console.ts';
import type * as V2 from '../../features/v2/wiring/v2-feature.ts';
import type { Config } from '../../member/config/config.ts';
import type * as Discovery from '../../server/discovery/discover.ts';

export interface OptionalCode {
  readonly backup: typeof Backup | undefined;
  readonly console: typeof Console | undefined;
  readonly discovery: typeof Discovery | undefined;
  readonly v2: typeof V2 | undefined;
}

export async function loadOptionalCode(config: Config): Promise<OptionalCode> {
  const hasConsole = config.console.urls.length > 0;
  return {
    backup: config.backup && (await import('../../features/backup/wiring/backup-feature.ts')),
    console: hasConsole ? await import('../../features/console/api/web-console.ts') : undefined,
    discovery: config.discovery && (await import('../../server/discovery/discover.ts')),
    v2: config.enableV2 ? await import('../../features/v2/wiring/v2-feature.ts') : undefined,
  };
}
