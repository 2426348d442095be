/** Keeps `etcdutl-ts bootstrap` from creating an empty cluster where a restore is due (BACKUP-I18). */
import { messageOf } from '../../base/error-text.ts';
import { catalogOf, endOf } from './catalog.ts';
import type { BackupStore } from './store.ts';

export interface Objection {
  readonly reason: string;
  /** False if the location could not be listed, so that a later check may succeed. */
  readonly isFinal: boolean;
}

const CONFIRM = 'etcdutl-ts bootstrap --confirm-empty (in the Helm chart, set confirmEmpty=true)';

/** Undefined if no cluster has ever backed up a key to `store`. Never rejects. */
export async function checkBootstrap(store: BackupStore): Promise<Objection | undefined> {
  try {
    // The revision of a cluster that never had a key is 1.
    const series = catalogOf(await store.list()).findLast(
      (one) => (endOf(one)?.revision ?? 1) !== 1,
    );
    if (series === undefined) return undefined;
    const reason =
      `--backup-url holds the keys of an earlier cluster (series ${series.name}), and a new cluster would be empty. ` +
      'Restore them with etcdutl-ts restore (in the Helm chart, with restore.url). ' +
      `If you want an empty cluster, run ${CONFIRM}`;
    return { reason, isFinal: true };
  } catch (error) {
    return unlisted(messageOf(error));
  }
}

export function unlisted(cause: string): Objection {
  const reason =
    `failed to check whether --backup-url holds the keys of an earlier cluster: ${cause}. ` +
    `Make that location readable, or skip the check with ${CONFIRM}`;
  return { reason, isFinal: false };
}
