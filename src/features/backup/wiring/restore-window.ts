/**
 * Reports the restore window of the continuous backup. It lists the backup location from this
 * member, so it also works without a leader, when a restore is most likely to be needed.
 */
import { resolve } from 'node:path';
import { hexId } from '../../../member/cluster/member.ts';
import type { BackupLocation } from '../../../member/config/backup-url.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import type { BackupResponse, Moment } from '../../../pb/generated/console.ts';
import { endOf, intactBase, isEncrypted, type RestorePoint } from '../catalog.ts';
import { type History, historiesOf } from '../history.ts';
import type { LogArchive } from '../log-archive.ts';
import { loadCatalog } from '../manifest.ts';
import { parseHead } from '../open-series.ts';
import { openStore } from '../stores/open-store.ts';

export class RestoreWindow {
  readonly #location: BackupLocation;
  readonly #member: MemberView;
  readonly #log: LogArchive;

  constructor(location: BackupLocation, member: MemberView, log: LogArchive) {
    this.#location = location;
    this.#member = member;
    this.#log = log;
  }

  get url(): string {
    return urlOf(this.#location);
  }

  async read(): Promise<Partial<BackupResponse>> {
    const listedMs = this.#member.clock.wallMs();
    const store = openStore(this.#location);
    const catalog = await loadCatalog(store).finally(() => void store.close());
    const history = this.#ownHistory(historiesOf(catalog));
    const [oldest, newest] = [history?.snapshots[0], history?.snapshots.at(-1)];
    const end = history && endOf(history);
    if (history === undefined || oldest === undefined || newest === undefined || end === undefined)
      return { listedMs };
    return {
      listedMs,
      first: momentOf(oldest),
      last: momentOf(end),
      newestSnapshotMs: newest.atMs,
      isIntact: intactBase(history, end.index) !== undefined,
      isEncrypted: isEncrypted(newest),
    };
  }

  /**
   * Picks this cluster's history from all those at the backup location: the one that contains the
   * series to which the cluster is writing. The cluster ID is only a fallback, for a member that
   * does not know that series, because a clone of this cluster can have the same ID.
   */
  #ownHistory(histories: History[]): History | undefined {
    // `head` names the current series. If this member knows none, `head` is only a number: the last
    // archived raft index.
    const head = parseHead(this.#log.describe());
    if (typeof head === 'object')
      return histories.findLast(({ chain }) => chain.some(({ name }) => name === head.series));
    return histories.findLast(({ tip }) => tip.cluster === hexId(this.#member.cluster.id));
  }
}

function momentOf({ atMs, revision }: RestorePoint): Moment {
  return { timeMs: atMs, revision };
}

/** A value for `--backup-url`. It holds no credentials, since the flag accepts none. */
function urlOf(location: BackupLocation): string {
  if ('folder' in location) return resolve(location.folder);
  const { bucket, prefix, endpoint, region, addressingStyle } = location;
  const query = Object.entries({ endpoint, region, addressing_style: addressingStyle })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${encodeURIComponent(value ?? '')}`);
  const path = prefix.split('/').map(encodeURIComponent).join('/');
  return `s3://${bucket}/${path}${query.length === 0 ? '' : `?${query.join('&')}`}`;
}
