/**
 * Loads the code of the larger features that are on. A later phase must not load it: that phase may
 * follow a long wait for peers, during which an upgrade can replace the installed files.
 */
import type { Config } from '../config/config.ts';
import type * as Console from '../console/web-console.ts';
import type * as Discovery from '../discovery/discover.ts';
import type * as V2 from '../http/v2/open-v2.ts';
import type * as Backups from './open-backups.ts';

export interface OptionalCode {
  readonly backups: typeof Backups | undefined;
  readonly console: typeof Console | undefined;
  readonly discovery: typeof Discovery | undefined;
  readonly v2: typeof V2 | undefined;
}

export async function loadOptionalCode(config: Config): Promise<OptionalCode> {
  return {
    backups: config.backup && (await import('./open-backups.ts')),
    console: config.console.urls.length > 0 ? await import('../console/web-console.ts') : undefined,
    discovery: config.discovery && (await import('../discovery/discover.ts')),
    v2: config.enableV2 ? await import('../http/v2/open-v2.ts') : undefined,
  };
}
