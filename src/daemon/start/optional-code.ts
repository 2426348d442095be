/**
 * Loads the code of the larger features that are on. A later phase must not load it: that phase may
 * follow a long wait for peers, during which an upgrade can replace the installed files.
 */

import type * as Backups from '../../features/backup/wiring/backup-feature.ts';
import type * as Console from '../../features/console/api/web-console.ts';
import type * as V2 from '../../features/v2/wiring/open-v2.ts';
import type { Config } from '../../member/config/config.ts';
import type * as Discovery from '../../server/discovery/discover.ts';

export interface OptionalCode {
  readonly backups: typeof Backups | undefined;
  readonly console: typeof Console | undefined;
  readonly discovery: typeof Discovery | undefined;
  readonly v2: typeof V2 | undefined;
}

export async function loadOptionalCode(config: Config): Promise<OptionalCode> {
  return {
    backups: config.backup && (await import('../../features/backup/wiring/backup-feature.ts')),
    console:
      config.console.urls.length > 0
        ? await import('../../features/console/api/web-console.ts')
        : undefined,
    discovery: config.discovery && (await import('../../server/discovery/discover.ts')),
    v2: config.enableV2 ? await import('../../features/v2/wiring/open-v2.ts') : undefined,
  };
}
