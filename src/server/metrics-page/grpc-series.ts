/** gRPC metrics: per-method `grpc_server_*` as in go-grpc-prometheus, and etcd's client traffic. */
import {
  type CallCounters,
  type MethodCounters,
  type ServiceTable,
  StatusCode,
} from '../../grpc/index.ts';
import type { CallKind, ClientRequests } from '../../member/api/client-requests.ts';
import type { Labels } from '../../member/meters/labelled-histogram.ts';
import { type MethodDescriptor, SERVICES } from '../../pb/index.ts';
import { counter, type NumberSeries, type Sample, type SeriesGroup } from './series.ts';

const CODES: readonly string[] = Object.keys(StatusCode);

/** Services whose methods have no series before their first call: etcd registers them too late, or lacks them. */
const EXPORTED_AFTER_FIRST_CALL: ReadonlySet<string> = new Set([
  'etcdts.Space',
  'v3electionpb.Election',
  'v3lockpb.Lock',
]);

/** The labels and counters of one gRPC method. */
interface Method {
  readonly labels: Labels;
  readonly counters: MethodCounters;
  readonly isAlwaysExported: boolean;
}

/** The series for the methods in `table`. */
export function grpcSeries(table: ServiceTable, counters: CallCounters): SeriesGroup {
  const methods = methodsOf(table, counters);
  const isTimed = methods.some((method) => method.counters.handling !== undefined);
  const series = [
    perMethod(
      methods,
      'grpc_server_started_total',
      'Total number of RPCs started on the server.',
      ({ started }) => started,
    ),
    perMethod(
      methods,
      'grpc_server_msg_received_total',
      'Total number of RPC stream messages received on the server.',
      ({ receivedMessages }) => receivedMessages,
    ),
    perMethod(
      methods,
      'grpc_server_msg_sent_total',
      'Total number of gRPC stream messages sent by the server.',
      ({ sentMessages }) => sentMessages,
    ),
    handledSeries(methods),
    counter(
      'etcd_network_client_grpc_received_bytes_total',
      'The total number of bytes received from grpc clients.',
      () => counters.receivedBytes,
    ),
    counter(
      'etcd_network_client_grpc_sent_bytes_total',
      'The total number of bytes sent to grpc clients.',
      () => counters.sentBytes,
    ),
  ];
  return { series: isTimed ? [...series, handling(methods)] : series };
}

/** Request counts by client API version. */
export function clientRequestSeries({ counts }: ClientRequests): SeriesGroup {
  const ofKind = (type: CallKind): Sample[] =>
    [...counts[type]].map(([client_api_version, value]) => ({
      labels: { client_api_version, type },
      value,
    }));
  return {
    series: [
      {
        type: 'counter',
        name: 'etcd_server_client_requests_total',
        help: 'The total number of client requests per client version.',
        read: () => [...ofKind('stream'), ...ofKind('unary')],
      },
    ],
  };
}

function perMethod(
  methods: readonly Method[],
  name: string,
  help: string,
  read: (counters: MethodCounters) => number,
): NumberSeries {
  const samples = (): Sample[] =>
    exportedMethods(methods).map(({ labels, counters }) => ({ labels, value: read(counters) }));
  return { type: 'counter', name, help, read: samples };
}

function handledSeries(methods: readonly Method[]): NumberSeries {
  return {
    type: 'counter',
    name: 'grpc_server_handled_total',
    help: 'Total number of RPCs completed on the server, regardless of success or failure.',
    read: () => methods.flatMap(handledOf),
  };
}

function handledOf({ labels, counters, isAlwaysExported }: Method): Sample[] {
  const samples = CODES.map((code, i) => ({
    labels: { grpc_code: code, ...labels },
    value: counters.ended[i] as number,
  }));
  return isAlwaysExported ? samples : samples.filter(({ value }) => value > 0);
}

function handling(methods: readonly Method[]): SeriesGroup['series'][number] {
  return {
    type: 'histogram',
    name: 'grpc_server_handling_seconds',
    help: 'Histogram of response latency (seconds) of gRPC that had been application-level handled by the server.',
    read: () =>
      exportedMethods(methods).flatMap(({ labels, counters }) =>
        counters.handling === undefined ? [] : [{ labels, histogram: counters.handling }],
      ),
  };
}

function exportedMethods(methods: readonly Method[]): readonly Method[] {
  return methods.filter(
    ({ isAlwaysExported, counters }) => isAlwaysExported || counters.started > 0,
  );
}

function methodsOf(table: ServiceTable, counters: CallCounters): Method[] {
  return SERVICES.flatMap(({ typeName, methods }) =>
    Object.values(methods)
      .filter(({ path }) => table.has(path))
      .map((method) => ({
        labels: {
          grpc_method: method.name,
          grpc_service: typeName,
          grpc_type: typeOf(method),
        },
        counters: counters.of(method.path),
        isAlwaysExported: !EXPORTED_AFTER_FIRST_CALL.has(typeName),
      })),
  );
}

function typeOf({ requestStream, responseStream }: MethodDescriptor<object, object>): string {
  if (requestStream) return responseStream ? 'bidi_stream' : 'client_stream';
  return responseStream ? 'server_stream' : 'unary';
}
