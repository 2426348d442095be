/** The data and the request rates of a Kubernetes cluster with a given number of nodes. */
import { PODS_PREFIX } from './objects.ts';

export interface Resource {
  readonly prefix: string;
  /** Objects that are stored before the load starts. */
  readonly count: number;
  readonly valueBytes: number;
  readonly createsPerSecond: number;
  readonly updatesPerSecond: number;
  readonly deletesPerSecond: number;
  /** Events have a lease, and no API server lists or watches them. */
  readonly isEvents: boolean;
}

export interface KubernetesModel {
  /** Events come last, so that a watched resource has the same index among the watches. */
  readonly resources: readonly Resource[];
  readonly apiServers: number;
  readonly writesPerSecond: number;
  /** Linearizable gets of all API servers together. */
  readonly getsPerSecond: number;
  /** Interval between the progress requests of one watch. */
  readonly progressMs: number;
  /** Of all stored values. */
  readonly liveBytes: number;
}

export interface ModelScale {
  readonly nodes: number;
  /** Multiplies the number of stored objects. */
  readonly dataScale: number;
  /** Multiplies all rates, which preserves the mix of requests. */
  readonly rateScale: number;
}

/** The model is defined at these numbers of nodes. Each row below has a value for each of them. */
const NODES = [5000, 30_000, 100_000] as const;
type Row = readonly [number, number, number];
const NODE_BYTES: Row = [10_000, 20_000, 55_000];
const PODS: Row = [150_000, 300_000, 900_000];
const POD_CREATES_PER_SECOND: Row = [100, 300, 500];
const EVENTS: Row = [720_000, 2_200_000, 3_600_000];
const OTHER_OBJECTS: Row = [150_000, 500_000, 2_000_000];
const API_SERVERS: Row = [3, 5, 10];

const NODE_LEASE_INTERVAL_S = 10;
const NODE_UPDATE_INTERVAL_S = 300;
/** A pod's life has six puts, a delete and four events. */
const UPDATES_PER_POD = 5;
const EVENTS_PER_POD = 4;
/** With node leases, nodes and pods, each API server has 60 watches. */
const OTHER_RESOURCES = 57;
/** Per watched resource and API server. Each is a linearizable get and a progress request. */
const CONSISTENT_READS_PER_SECOND = 1;

export function kubernetesModel({ nodes, dataScale, rateScale }: ModelScale): KubernetesModel {
  const resource = (prefix: string, count: number, valueBytes: number): Resource => ({
    prefix,
    count: Math.ceil(count * dataScale),
    valueBytes,
    createsPerSecond: 0,
    updatesPerSecond: 0,
    deletesPerSecond: 0,
    isEvents: false,
  });
  const podsPerSecond = scaled(POD_CREATES_PER_SECOND, nodes) * rateScale;
  const watched: Resource[] = [
    {
      ...resource('/registry/leases/', nodes, 870),
      updatesPerSecond: (nodes / NODE_LEASE_INTERVAL_S) * rateScale,
    },
    {
      ...resource('/registry/minions/', nodes, Math.round(interpolated(NODE_BYTES, nodes))),
      updatesPerSecond: (nodes / NODE_UPDATE_INTERVAL_S) * rateScale,
    },
    {
      ...resource(PODS_PREFIX, scaled(PODS, nodes), 10_000),
      createsPerSecond: podsPerSecond,
      updatesPerSecond: podsPerSecond * UPDATES_PER_POD,
      deletesPerSecond: podsPerSecond,
    },
    ...Array.from({ length: OTHER_RESOURCES }, (_, at) =>
      resource(`/registry/other-${at}/`, scaled(OTHER_OBJECTS, nodes) / OTHER_RESOURCES, 2000),
    ),
  ];
  const events: Resource = {
    ...resource('/registry/events/', scaled(EVENTS, nodes), 700),
    createsPerSecond: podsPerSecond * EVENTS_PER_POD,
    isEvents: true,
  };
  const resources = [...watched, events];
  const total = (of: (one: Resource) => number): number =>
    resources.reduce((sum, one) => sum + of(one), 0);
  const apiServers = Math.round(interpolated(API_SERVERS, nodes));
  const readsPerSecond = CONSISTENT_READS_PER_SECOND * rateScale;
  return {
    resources,
    apiServers,
    writesPerSecond: total(
      (one) => one.createsPerSecond + one.updatesPerSecond + one.deletesPerSecond,
    ),
    getsPerSecond: apiServers * watched.length * readsPerSecond,
    progressMs: 1000 / readsPerSecond,
    liveBytes: total(({ count, valueBytes }) => count * valueBytes),
  };
}

/** Linear between two columns, and constant outside of the table. */
function interpolated(row: Row, nodes: number): number {
  const [from, to] = nodes <= NODES[1] ? ([0, 1] as const) : ([1, 2] as const);
  const share = (clamped(nodes) - NODES[from]) / (NODES[to] - NODES[from]);
  return row[from] + share * (row[to] - row[from]);
}

/** Linear between two columns, and proportional to `nodes` outside of the table. */
function scaled(row: Row, nodes: number): number {
  return (interpolated(row, nodes) * nodes) / clamped(nodes);
}

function clamped(nodes: number): number {
  return Math.min(Math.max(nodes, NODES[0]), NODES[2]);
}
