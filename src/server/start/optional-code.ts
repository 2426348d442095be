/** Loads the code of the larger features that are on. A later phase must not wait for it. */
import type { Config } from '../config/config.ts';

export interface OptionalCode {
  readonly backups: typeof import('./open-backups.ts') | undefined;
  readonly v2: typeof import('../http/v2/open-v2.ts') | undefined;
}

export async function loadOptionalCode({ backup, enableV2 }: Config): Promise<OptionalCode> {
  return {
    backups: backup && (await import('./open-backups.ts')),
    v2: enableV2 ? await import('../http/v2/open-v2.ts') : undefined,
  };
}
