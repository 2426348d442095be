/** Loads the code of the larger features that are on. A later phase must not wait for it. */
import type { Config } from '../config/config.ts';
import type * as V2 from '../http/v2/open-v2.ts';
import type * as Backups from './open-backups.ts';

export interface OptionalCode {
  readonly backups: typeof Backups | undefined;
  readonly v2: typeof V2 | undefined;
}

export async function loadOptionalCode({ backup, enableV2 }: Config): Promise<OptionalCode> {
  return {
    backups: backup && (await import('./open-backups.ts')),
    v2: enableV2 ? await import('../http/v2/open-v2.ts') : undefined,
  };
}
