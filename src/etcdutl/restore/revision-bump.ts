/**
 * Chooses the revision bump of a restored member. Clients may have seen any revision at the backup
 * location, including those of an earlier restore with the same bump (BACKUP-I14).
 */
import type { Revision } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { endOf } from '../../features/backup/catalog.ts';
import type { Series } from '../../features/backup/manifest.ts';

/**
 * The suggested `--bump-revision` is a multiple of this, the value advised for Kubernetes. It
 * exceeds the revisions of a week at 1,500 writes per second.
 */
const SUGGESTED_STEP = 1_000_000_000;

export interface BumpRequest {
  /** The restored revision. */
  readonly revision: Revision;
  /** `--bump-revision`; 0 for none. */
  readonly given: number;
  /** The ID, in hex, that the restored cluster gets with a bump. Not given for a single member. */
  readonly clusterWith?: (bump: number) => string;
}

/** Returns `given` or a multiple of it, and warns if the revision may still go back. */
export function chooseBump(request: BumpRequest, all: readonly Series[], logger: Logger): number {
  const { revision, given, clusterWith } = request;
  const bumpWithout = (id?: string): number => {
    const others = all.filter(({ cluster }) => cluster !== id);
    return given && multipleAbove(newestRevision(others) - revision, given);
  };
  // The other members of this restore may have started already, and all need the same bump.
  const ids = [...new Set(all.map(({ cluster }) => cluster))];
  const bump = bumpWithout(ids.find((id) => id === clusterWith?.(bumpWithout(id))));
  const newest = newestRevision(all);
  const fields = { revision, 'newest-revision-in-backup': newest };
  if (bump > given)
    logger.warn(`raised --bump-revision to ${bump}, so that the revision does not go back`, fields);
  // `<=`, because clients may have seen revisions that never reached the backup. Even a restore of
  // the newest state can therefore move the revision back.
  if (revision + bump <= newest) {
    const safe = multipleAbove(newest - revision, SUGGESTED_STEP);
    logger.warn(
      'the revision may go back, and watchers and caches that are still running would miss writes; ' +
        `restart all clients, or restore every member with --bump-revision ${safe} --mark-compacted`,
      fields,
    );
  }
  return bump;
}

/** Exceeds `distance` by more than half a step, which covers writes that were not backed up. */
function multipleAbove(distance: number, step: number): number {
  return step * (1 + Math.round(Math.max(distance, 0) / step));
}

function newestRevision(all: readonly Series[]): Revision {
  return all.reduce((newest, series) => Math.max(newest, endOf(series)?.revision ?? 0), 0);
}
