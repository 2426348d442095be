/** Gives a new leader its series: asks the other members, chooses, and writes the manifest of a new one. */
import type { Random } from '../../../base/ports/random.ts';
import { hexId } from '../../cluster/member.ts';
import { awaitReadIndex } from '../../member/tasks/async-calls.ts';
import type { TaskPorts } from '../../member/tasks/task-ports.ts';
import { endOf, intactBase, MANIFEST, seriesName } from './catalog.ts';
import { chooseSeries, type SeriesChoice } from './choose-series.ts';
import { encodeManifest, loadCatalog, type Manifest, type Series } from './manifest.ts';
import type { RecentEntries } from './recent-entries.ts';
import type { SeriesHead } from './series-writer.ts';
import { type BackupStore, Upload } from './store.ts';

export interface OpenSeriesPorts extends TaskPorts {
  readonly store: BackupStore;
  readonly random: Random;
  /** What a restore has left in the data directory. */
  readonly restoredFrom: () => Manifest | undefined;
}

export interface OpenedSeries {
  readonly head: SeriesHead;
  /** Of a new series: to be finished before anything else is written. */
  readonly manifest?: Upload;
}

/** With this text, the peer request `archived` returns the head as JSON in place of its index. */
export const HEAD_REQUEST = 'head';

/** A member without a series, or of a version that knows no heads, responds with an index alone. */
export function parseHead(response: string): SeriesHead | number {
  return JSON.parse(response) as SeriesHead | number;
}

export async function openSeries(
  own: SeriesHead | undefined,
  recent: RecentEntries,
  ports: OpenSeriesPorts,
): Promise<OpenedSeries> {
  const { member, store, logger } = ports;
  // The others may have begun a later series while this member was cut off.
  const heads = [...(own === undefined ? [] : [own]), ...(await headsOfOthers(ports))];
  const all = await loadCatalog(store);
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
  const uptimeOf = (name: string | undefined, atLeastMs = 0): number =>
    Math.max(atLeastMs, ...heads.filter(({ series }) => series === name).map((h) => h.uptimeMs));
  if (choice.kind === 'begin') {
    const { ancestor } = choice.manifest ?? {};
    const uptimeMs = uptimeOf(ancestor?.series, ancestor?.endUptimeMs);
    return beginSeries(choice, { all, recent, uptimeMs }, ports);
  }
  const { series, link } = choice;
  const { index, revision } = link.segment;
  logger.info('going on with the backup', { series: series.name, index });
  const uptimeMs = uptimeOf(series.name, endOf(series)?.uptimeMs);
  const base = intactBase(series, index);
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
  { member, store, random, logger }: OpenSeriesPorts,
): OpenedSeries {
  const number = (all.at(-1)?.number ?? 0) + 1;
  const cluster = hexId(member.cluster.id);
  const series = seriesName(cluster, number, member.clock.wallMs(), random.below(2 ** 32));
  logger.info('beginning a series of the backup', { series, reason });
  const bytes = encodeManifest(manifest ?? { origin: series, ancestor: undefined });
  const index = link?.segment.index ?? (recent.first?.index ?? member.raft.appliedIndex + 1) - 1;
  const revision = link?.segment.revision ?? 0;
  return {
    head: { series, index, revision, hash: link?.hash ?? '', uptimeMs, base: undefined },
    manifest: new Upload(store, `${series}/${MANIFEST}`, bytes),
  };
}
