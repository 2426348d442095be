/**
 * Reports the restore window of the continuous backup. It lists the backup location from this member,
 * so it also works without a leader, when a restore is most likely to be needed.
 */
import { resolve } from 'node:path';
import { messageOf } from '../../../base/error-text.ts';
import type { ServiceEntry } from '../../../member/api/decoded-request.ts';
import { hexId } from '../../../member/cluster/member.ts';
import type { BackupLocation } from '../../../member/config/backup-url.ts';
import type { Config } from '../../../member/config/config.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import { BackupResponse, ConsoleService, type Moment } from '../../../pb/generated/console.ts';
import type { ConsoleMethods } from '../../console/api/console-method.ts';
import { TimedCache } from '../../console/api/timed-cache.ts';
import type { Backups } from '../backups.ts';
import { endOf, intactBase, isEncrypted, type RestorePoint } from '../catalog.ts';
import { type History, historiesOf } from '../history.ts';
import { loadCatalog } from '../manifest.ts';
import { HEAD_REQUEST, parseHead } from '../open-series.ts';
import { openStore } from '../stores/open-store.ts';

export interface BackupStatusPorts {
  readonly config: Config;
  readonly member: MemberView;
  readonly backups: Backups | undefined;
}

export function backupMethod(ports: BackupStatusPorts, { forRoot }: ConsoleMethods): ServiceEntry {
  const location = ports.config.backup?.place;
  const { Backup } = ConsoleService.methods;
  if (location === undefined) return forRoot(Backup, () => BackupResponse.create());
  const url = urlOf(location);
  const cache = new TimedCache(ports.member.clock, () => readWindow(location, ports));
  return forRoot(Backup, async () => {
    const found = await cache.get().catch((error: unknown) => ({ error: messageOf(error) }));
    return BackupResponse.create({ ...found, url });
  });
}

async function readWindow(
  location: BackupLocation,
  ports: BackupStatusPorts,
): Promise<Partial<BackupResponse>> {
  const listedMs = ports.member.clock.wallMs();
  const store = openStore(location);
  const catalog = await loadCatalog(store).finally(() => void store.close());
  const history = ownHistory(historiesOf(catalog), ports);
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

/** The location may also hold backups of other clusters, and of clones with the same cluster ID. */
function ownHistory(
  histories: History[],
  { member, backups }: BackupStatusPorts,
): History | undefined {
  const head = parseHead(backups?.log.describe(HEAD_REQUEST) ?? '0');
  if (typeof head === 'object')
    return histories.findLast(({ chain }) => chain.some(({ name }) => name === head.series));
  return histories.findLast(({ tip }) => tip.cluster === hexId(member.cluster.id));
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
