/** Metrics of peers and peer traffic: `etcd_network_*`. */
import type { Histogram } from '../../base/histogram.ts';
import type { MemberId } from '../../base/ids.ts';
import { hexId } from '../../member/cluster/member.ts';
import type { Labels } from '../../member/meters/labelled-histogram.ts';
import type { PeerCounters, SnapshotCounters } from '../peer/peer-meters.ts';
import type { HistogramSeries, NumberSeries, Series, SeriesGroup } from './series.ts';

/** The parts of our member that these series read. */
export interface PeerFacts {
  readonly cluster: {
    readonly localId: MemberId;
    readonly members: readonly { readonly id: MemberId }[];
    readonly removed: readonly MemberId[];
  };
}

export interface PeerCounts {
  /** The counters of each peer, by its label: the id in hex. */
  readonly all: ReadonlyMap<string, PeerCounters>;
}

/** Defines a per-peer metric: its name after `etcd_network_`, its help, and the peer's labels. */
interface Row {
  readonly name: string;
  readonly help: string;
  readonly by: 'To' | 'From' | 'Local, Remote';
}

interface NumberRow extends Row {
  readonly type: NumberSeries['type'];
  /** The value for a peer; undefined omits the sample. */
  read(peer: PeerCounters): number | undefined;
}

interface HistogramRow extends Row {
  read(peer: PeerCounters): Histogram;
}

/** Leaves out a counter that is still zero, as the client library of etcd does. */
const omitZero = (count: number): number | undefined => (count > 0 ? count : undefined);

const NUMBERS: readonly NumberRow[] = [
  {
    type: 'gauge',
    name: 'active_peers',
    help: 'The current number of active peer connections.',
    by: 'Local, Remote',
    read: ({ isActive, disconnected }) =>
      isActive || disconnected > 0 ? Number(isActive) : undefined,
  },
  {
    type: 'counter',
    name: 'disconnected_peers_total',
    help: 'The total number of disconnected peers.',
    by: 'Local, Remote',
    read: ({ disconnected }) => omitZero(disconnected),
  },
  {
    type: 'counter',
    name: 'peer_sent_bytes_total',
    help: 'The total number of bytes sent to peers.',
    by: 'To',
    read: ({ sentBytes }) => omitZero(sentBytes),
  },
  {
    type: 'counter',
    name: 'peer_received_bytes_total',
    help: 'The total number of bytes received from peers.',
    by: 'From',
    read: ({ receivedBytes }) => omitZero(receivedBytes),
  },
  {
    type: 'counter',
    name: 'peer_sent_failures_total',
    help: 'The total number of send failures from peers.',
    by: 'To',
    read: ({ sentFailures }) => omitZero(sentFailures),
  },
  {
    type: 'counter',
    name: 'peer_received_failures_total',
    help: 'The total number of receive failures from peers.',
    by: 'From',
    read: ({ receivedFailures }) => omitZero(receivedFailures),
  },
  ...snapshotRows('send', 'To', ({ snapshotsSent }) => snapshotsSent),
  ...snapshotRows('receive', 'From', ({ snapshotsReceived }) => snapshotsReceived),
];

const HISTOGRAMS: readonly HistogramRow[] = [
  {
    name: 'peer_round_trip_time_seconds',
    help: 'Round-Trip-Time histogram between peers',
    by: 'To',
    read: ({ roundTripSeconds }) => roundTripSeconds,
  },
  {
    name: 'snapshot_send_total_duration_seconds',
    help: 'Total latency distributions of v3 snapshot sends',
    by: 'To',
    read: ({ snapshotsSent }) => snapshotsSent.seconds,
  },
  {
    name: 'snapshot_receive_total_duration_seconds',
    help: 'Total latency distributions of v3 snapshot receives',
    by: 'From',
    read: ({ snapshotsReceived }) => snapshotsReceived.seconds,
  },
];

function snapshotRows(
  direction: 'send' | 'receive',
  by: Row['by'],
  of: (peer: PeerCounters) => SnapshotCounters,
): NumberRow[] {
  const hasBegun = ({ done, failed, inFlight }: SnapshotCounters): boolean =>
    done + failed + inFlight > 0;
  return [
    {
      type: 'counter',
      name: `snapshot_${direction}_success`,
      help: `Total number of successful snapshot ${direction}s`,
      by,
      read: (peer) => omitZero(of(peer).done),
    },
    {
      type: 'counter',
      name: `snapshot_${direction}_failures`,
      help: `Total number of snapshot ${direction} failures`,
      by,
      read: (peer) => omitZero(of(peer).failed),
    },
    {
      type: 'gauge',
      name: `snapshot_${direction}_inflights_total`,
      help: `Total number of inflight snapshot ${direction}s`,
      by,
      read: (peer) => (hasBegun(of(peer)) ? of(peer).inFlight : undefined),
    },
  ];
}

export function peerSeries(member: PeerFacts, counts: PeerCounts): SeriesGroup {
  return {
    series: [
      knownPeers(member),
      ...NUMBERS.map((row) => numberSeries(row, member, counts)),
      ...HISTOGRAMS.map((row) => histogramSeries(row, member, counts)),
    ],
  };
}

/** `known_peers`: 1 for each member, including this one, and 0 for each removed member. */
function knownPeers(member: PeerFacts): NumberSeries {
  const row: Row = {
    name: 'known_peers',
    help: 'The current number of known peers.',
    by: 'Local, Remote',
  };
  return {
    ...nameAndHelp(row),
    type: 'gauge',
    read: () => {
      const { members, removed } = member.cluster;
      const sample = (id: MemberId, value: number) => ({
        labels: labels(row, member, hexId(id)),
        value,
      });
      return [...members.map(({ id }) => sample(id, 1)), ...removed.map((id) => sample(id, 0))];
    },
  };
}

function numberSeries(row: NumberRow, member: PeerFacts, counts: PeerCounts): NumberSeries {
  return {
    ...nameAndHelp(row),
    type: row.type,
    read: () =>
      [...counts.all].flatMap(([peer, counters]) => {
        const value = row.read(counters);
        return value === undefined ? [] : [{ labels: labels(row, member, peer), value }];
      }),
  };
}

function histogramSeries(
  row: HistogramRow,
  member: PeerFacts,
  counts: PeerCounts,
): HistogramSeries {
  return {
    ...nameAndHelp(row),
    type: 'histogram',
    read: () =>
      [...counts.all]
        .map(([peer, counters]) => ({
          labels: labels(row, member, peer),
          histogram: row.read(counters),
        }))
        .filter(({ histogram }) => histogram.count > 0),
  };
}

function nameAndHelp({ name, help }: Row): Pick<Series, 'name' | 'help'> {
  return { name: `etcd_network_${name}`, help };
}

function labels({ by }: Row, { cluster }: PeerFacts, peer: string): Labels {
  return by === 'Local, Remote' ? { Local: hexId(cluster.localId), Remote: peer } : { [by]: peer };
}
