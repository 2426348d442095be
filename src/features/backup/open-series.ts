/**
 * Opens the series for a new leader: collects the heads that the members remember, lets
 * `chooseSeries` decide, and prepares the manifest if a new series is needed.
 */
import { parseLike } from '../../base/parse-like.ts';
import type { Random } from '../../base/ports/random.ts';
import { hexId } from '../../member/cluster/member.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import { awaitReadIndex } from '../../member/runtime/tasks/async-calls.ts';
import { endOf, MANIFEST, seriesName } from './catalog.ts';
import { chooseSeries, type SeriesChoice } from './choose-series.ts';
import { hashRecipients } from './encryption.ts';
import { baseOf } from './history.ts';
import { encodeManifest, loadCatalog, type Manifest, type Series } from './manifest.ts';
import type { RecentEntries } from './recent-entries.ts';
import type { SeriesHead } from './series-writer.ts';
import { type BackupStore, Upload } from './store.ts';

export interface OpenSeriesPorts extends TaskPorts {
  readonly store: BackupStore;
  readonly random: Random;
  readonly recipients: readonly string[];
  /** The manifest that a point-in-time restore left in the data directory, if any. */
  readonly restoredFrom: () => Manifest | undefined;
}

export interface OpenedSeries {
  readonly head: SeriesHead;
  /** Set for a new series. The caller must finish this upload before it writes any other file. */
  readonly manifest?: Upload;
}

/** Body of the peer request `archived`. Without it, 0.12 responds with only an index. */
export const HEAD_REQUEST = 'head';

const HEAD_MODEL = { series: '', index: 0, revision: 0, hash: '', uptimeMs: 0 } as SeriesHead;

/**
 * A member that knows no series responds with a bare index. An invalid response gives 0,
 * like that of a member which knows nothing yet.
 */
export function parseHead(response: string): SeriesHead | number {
  return /^\d+$/.test(response) ? Number(response) : (parseLike(HEAD_MODEL, response) ?? 0);
}

/**
 * Returns the head to write from, without writing to the store. `own` is the head that this member
 * remembers. Rejects if the store or the ReadIndex fails; unreachable peers are skipped.
 */
export async function openSeries(
  own: SeriesHead | undefined,
  recent: RecentEntries,
  ports: OpenSeriesPorts,
): Promise<OpenedSeries> {
  const { member, store, logger } = ports;
  // Ask even if `own` is set: a later series may have started while this member was partitioned.
  const heads = [...(own === undefined ? [] : [own]), ...(await headsOfOthers(ports))];
  const all = await loadCatalog(store);
  // After the listing, so that this member has applied every entry that its cluster had archived. A
  // series that is still ahead of this member must then belong to another history.
  await awaitReadIndex(member);
  const candidate = {
    cluster: hexId(member.cluster.id),
    appliedIndex: member.raft.appliedIndex,
    revision: member.store.currentRevision,
    recent,
    remembered: heads.map(({ series }) => series),
    restoredFrom: ports.restoredFrom(),
  };
  const choice = await chooseSeries(all, candidate, store);
  const uptimeOf = (name: string | undefined, atLeastMs = 0): number => {
    const stored = all.find((one) => one.name === name);
    const revision = (stored && endOf(stored)?.revision) ?? 0;
    // The file names of an idle cluster lag its uptime; the remembered heads kept counting. A head that
    // has missed writes may be ahead of their writer's count, and would age their files at a stroke.
    const current = heads.filter((head) => head.series === name && head.revision >= revision);
    return Math.max(atLeastMs, ...current.map(({ uptimeMs }) => uptimeMs));
  };
  if (choice.kind === 'begin') {
    const { ancestor } = choice.manifest ?? {};
    const uptimeMs = uptimeOf(ancestor?.series, ancestor?.endUptimeMs);
    return beginSeries(choice, { all, recent, uptimeMs }, ports);
  }
  const { series, link } = choice;
  const { index, revision } = link.segment;
  logger.info('resuming the backup series', { series: series.name, index });
  const uptimeMs = uptimeOf(series.name, endOf(series)?.uptimeMs);
  const base = baseOf(series, all, index);
  return { head: { series: series.name, index, revision, hash: link.hash, uptimeMs, base } };
}

async function headsOfOthers({ member, callPeer }: TaskPorts): Promise<SeriesHead[]> {
  const { members, localId } = member.cluster;
  const responses = await Promise.allSettled(
    members
      .filter(({ id }) => id !== localId)
      .map(async (other) => parseHead(await callPeer(other, 'archived', HEAD_REQUEST))),
  );
  return responses.flatMap((response) =>
    response.status === 'fulfilled' && typeof response.value === 'object' ? [response.value] : [],
  );
}

function beginSeries(
  { manifest, link, reason }: Extract<SeriesChoice, { kind: 'begin' }>,
  { all, recent, uptimeMs }: { all: readonly Series[]; recent: RecentEntries; uptimeMs: number },
  { member, store, random, recipients, logger }: OpenSeriesPorts,
): OpenedSeries {
  const number = (all.at(-1)?.number ?? 0) + 1;
  const cluster = hexId(member.cluster.id);
  const series = seriesName(cluster, number, member.clock.wallMs(), random.below(2 ** 32));
  logger.info('starting a new backup series', { series, reason });
  const { origin = series, ancestor } = manifest ?? {};
  const recipientsHash = hashRecipients(recipients);
  const bytes = encodeManifest({ origin, ancestor, recipientsHash });
  // Without a link, archive what is buffered. At a new location, the entries from the WAL would
  // continue no snapshot, and can hold values that have been erased since (BACKUP-I19).
  const isNewLocation = !all.some((one) => one.cluster === cluster && one.segments.length > 0);
  const first = isNewLocation ? recent.firstSinceStart : recent.first;
  const firstIndex = first?.index ?? member.raft.appliedIndex + 1;
  const { index, revision } = link?.segment ?? { index: firstIndex - 1, revision: 0 };
  const parent = link && all.find(({ name }) => name === ancestor?.series);
  const base = parent?.recipientsHash === recipientsHash ? baseOf(parent, all, index) : undefined;
  return {
    head: { series, index, revision, hash: link?.hash ?? '', uptimeMs, base },
    manifest: new Upload(store, `${series}/${MANIFEST}`, bytes),
  };
}
