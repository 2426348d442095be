/**
 * Chooses the revision bump of a restored member. Clients may have seen any revision at the backup
 * location, including those of an earlier restore with the same bump (BACKUP-I14).
 */
import type { Revision } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { endOf } from '../../features/backup/catalog.ts';
import type { Series } from '../../features/backup/manifest.ts';

/**
 * The default `--bump-revision`, and the value advised for Kubernetes. It exceeds the revisions of a
 * week at 1,500 writes per second.
 */
export const DEFAULT_BUMP = 1_000_000_000;

export interface BumpRequest {
  /** The restored revision. */
  readonly revision: Revision;
  /** `--bump-revision`; 0 for none. */
  readonly given: number;
  /** Not given for a single member. */
  readonly peers?: {
    /** The ID, in hex, that the restored cluster gets with a bump. */
    readonly clusterWith: (bump: number) => string;
    /** Whether the restored member may have run in the cluster with this ID. */
    readonly mayHaveRunIn: (cluster: string) => Promise<boolean>;
  };
}

/** Resolves to `given` or a multiple of it. Warns if `given` is 0, since the revision may go back. */
export async function chooseBump(
  { revision, given, peers }: BumpRequest,
  all: readonly Series[],
  logger: Logger,
): Promise<number> {
  const bumpWithout = (id?: string): number => {
    const others = all.filter(({ cluster }) => cluster !== id);
    return given && multipleAbove(newestRevision(others) - revision, given);
  };
  const newest = newestRevision(all);
  const fields = { revision, 'newest-revision-in-backup': newest };
  if (given === 0) {
    const safe = multipleAbove(newest - revision, DEFAULT_BUMP);
    logger.warn(
      'the revision may go back, and watchers and caches that are still running would miss writes; ' +
        `restart all clients, or restore every member with --bump-revision ${safe}`,
      fields,
    );
    return 0;
  }
  // The other members of this restore may have started already, and all need the same bump.
  const ids = [...new Set(all.map(({ cluster }) => cluster))];
  const started = ids.find((id) => id === peers?.clusterWith(bumpWithout(id)));
  const isRepeated = started !== undefined && (await peers?.mayHaveRunIn(started)) === true;
  if (isRepeated) {
    logger.warn(
      'this member has already run in a cluster that was restored to this point, so this is a new cluster; ' +
        'restore all members again, or, if that cluster still runs, use etcdutl-ts member replace instead',
      { 'earlier-cluster-id': started },
    );
  }
  const bump = bumpWithout(isRepeated ? undefined : started);
  if (bump > given)
    logger.warn(`raised --bump-revision to ${bump}, so that the revision does not go back`, fields);
  return bump;
}

/** Exceeds `distance` by more than half a step, which covers writes that were not backed up. */
export function multipleAbove(distance: number, step: number): number {
  return step * (1 + Math.round(Math.max(distance, 0) / step));
}

function newestRevision(all: readonly Series[]): Revision {
  return all.reduce((newest, series) => Math.max(newest, endOf(series)?.revision ?? 0), 0);
}
