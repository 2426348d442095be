/**
 * The entry point of a connection thread. It runs the same TLS, HTTP/2 and gRPC stack as the main
 * thread, but listens on nothing: its sockets are passed to it. Its service table consists of the
 * two fast paths and the relay to the main thread.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MessageChannel, workerData } from 'node:worker_threads';
import { REPEATED_LINES_MAX } from '../../base/bounded-log.ts';
import { type Chunks, lengthOf } from '../../base/chunks.ts';
import { messageOf } from '../../base/error-text.ts';
import { guardedScheduler } from '../../base/guarded.ts';
import type { LineLevel, LogFields, Logger } from '../../base/ports/logger.ts';
import { SerialQueue } from '../../base/serial-queue.ts';
import { runInTurns } from '../../base/steps.ts';
import { CallCounters, CallForwarder, GrpcServer } from '../../grpc/index.ts';
import { MemoryBudget } from '../../http2/index.ts';
import { ClientRequests } from '../../member/api/client-requests.ts';
import { ThreadReads } from '../../member/api/relayed/thread-reads.ts';
import { threadTable } from '../../member/api/relayed/thread-table.ts';
import { failureOf } from '../../member/api/rpc-errors.ts';
import { listenPoints } from '../../member/config/listen-points.ts';
import { RangeMeters } from '../../member/meters/apply-meters.ts';
import { RequestMeters } from '../../member/meters/request-meters.ts';
import { SharedStatus } from '../../member/runtime/state/thread-mirror.ts';
import { HttpAccess } from '../http/http-access.ts';
import { JsonGateway } from '../http/json/json-gateway.ts';
import { ConnectionTable, SLICE_ROWS } from '../net/connection-table.ts';
import { ListeningPorts } from '../net/listening-ports.ts';
import { ServerTls } from '../net/tls/server-tls.ts';
import { flushLogs } from '../platform/logging/last-lines.ts';
import { collectNearLimit } from '../platform/memory/limit-collector.ts';
import { collectGarbagePeriodically } from '../platform/memory/memory-release.ts';
import { nodeGzip } from '../platform/node-gzip.ts';
import { realClock as clock, realScheduler as scheduler } from '../platform/real-ports.ts';
import { reportLoaded, threadPort } from '../platform/workers/thread-port.ts';
import { transferAll } from '../platform/workers/transfer-list.ts';
import { openRequestLog } from '../request-log/request-log.ts';
import { PortSocket } from './port-socket.ts';
import { takeCounts } from './thread-counts.ts';
import { threadHttpServer } from './thread-http.ts';
import {
  type ConnectionThreadData,
  type FromThread,
  type PostedBatch,
  postBatch,
  type ToThread,
} from './thread-messages.ts';

const data = workerData as ConnectionThreadData;
const { config, member } = data;
const parent = threadPort();
const logger = loggerOf('etcd-ts');

const counters = new CallCounters({ hasExtensiveMetrics: config.hasExtensiveMetrics });
const requests = new ClientRequests();
const meters = { ranges: new RangeMeters(), requests: new RequestMeters() };
const records = openRequestLog(config, {
  logger: loggerOf('rpc'),
  meters,
  // The threads split one rate limit for slow-request warnings between them.
  slowLinesMax: Math.ceil(REPEATED_LINES_MAX / data.threads),
  writeAudit: (lines) => send({ kind: 'audit', lines }),
});
const main = new CallForwarder(
  data.plan,
  {
    scheduler,
    post: (batch) => postBatch(parent, batch),
    openConnections: () => Atomics.load(data.connections, 0),
  },
  failureOf('SERVER_TOO_MANY_REQUESTS'),
  config.memory.shares.requestQueue,
);
const { ranges } = meters;
const fastPathPorts = { member, main, clock, scheduler, requests, ranges };
const reads = new ThreadReads(config, fastPathPorts);
const grpc = new GrpcServer(threadTable(reads, config, fastPathPorts), config, {
  clock,
  scheduler: guardedScheduler(scheduler, (error) => logger.contained('task', error)),
  counters,
  gzip: nodeGzip,
  record: records.record,
  // The main thread reports a write as late only if it knew by then that the call was over.
  recordLate: records.repliedLate,
  returnPages: (pages) =>
    parent.postMessage({ kind: 'pages', pages } satisfies FromThread, transferAll(pages)),
  onHandlerError: (error, path) => logger.contained('request', error, { path }),
});
const held = new MemoryBudget(config.memory.shares.clientBuffers, data.held, data.number);
const ports = new ListeningPorts(config, logger, held);
const connections = new ConnectionTable({ clock, scheduler });
/** The main thread expects the responses to `list` in order. */
const listings = new SerialQueue();

collectGarbagePeriodically(undefined, () => ({
  liveBytes: 0,
  connections: Atomics.load(data.connections, 0),
}));
collectNearLimit();
void serve();

async function serve(): Promise<void> {
  const points = listenPoints(config.listenClientUrls, config.listenClientHttpUrls);
  const tls =
    data.certificate &&
    config.clientTls &&
    (await ServerTls.load(config.clientTls, data.certificate, logger));
  const port = await ports.open({ points, tls, listens: false });
  const status = new SharedStatus(member.status);
  const access = new HttpAccess(config, () => ({ isEnabled: status.load().isAuthEnabled }));
  const gateway = config.enableGrpcGateway ? new JsonGateway(config, grpc) : undefined;
  const http = threadHttpServer({ access, gateway }, ({ meter, ...origin }) => {
    const { port1, port2 } = new MessageChannel();
    parent.postMessage({ kind: 'http', port: port2, origin, id: meter?.id } satisfies FromThread, [
      port2,
    ]);
    return new PortSocket(port1);
  });
  port.serve({ grpc, http, table: connections });
  const closed = (): void => void Atomics.sub(data.connections, 0, 1);
  parent.on('message', (message: PostedBatch | ToThread) => {
    if (message instanceof ArrayBuffer) receive(message);
    else if (Array.isArray(message)) receive(...message);
    else if (message.kind !== 'socket') handle(message);
    else port.adopt(message.socket.once('close', closed), message.point);
  });
  reportLoaded();
}

function receive(batch: ArrayBuffer, chunks: Chunks = []): void {
  const bytes = batch.byteLength + lengthOf(chunks);
  main.receive(new Uint8Array(batch), chunks);
  held.add(-bytes, true);
}

function handle(message: Exclude<ToThread, { kind: 'socket' }>): void {
  switch (message.kind) {
    case 'count':
      // Deferred, because calls that completed in this turn are measured at its end.
      return scheduler.defer(sendCounts);
    case 'list':
      return void listings.run(sendRows).catch((error: unknown) => logger.contained('task', error));
    case 'disconnect':
      return connections.close(message.id);
    case 'reload':
      return records.use(message.config);
    case 'stop-accepting':
      return ports.stopAccepting();
    case 'close':
      return void close(message.graceMs);
  }
}

/** In parts, since the main thread needs a long turn to deserialize a long message. */
async function sendRows(): Promise<void> {
  try {
    const rows = await runInTurns(connections.rows(), nextTurn);
    while (rows.length > 0) {
      send({ kind: 'rows', rows: rows.splice(0, SLICE_ROWS) });
      await nextTurn();
    }
  } finally {
    send({ kind: 'listed' });
  }
}

function sendCounts(): void {
  send({ kind: 'counts', counts: takeCounts({ counters, requests, meters }), reads: reads.served });
  reads.served = 0;
}

/** Drains the connections, then flushes the logs before `closed` gets the worker terminated. */
async function close(graceMs: number): Promise<void> {
  const endOfTurn = (): Promise<void> => new Promise((resolve) => scheduler.defer(resolve));
  // The JSON gateway first writes the errors of the streams that have just ended.
  await endOfTurn();
  await ports.close(graceMs);
  // The last calls are written to the request log then.
  await endOfTurn();
  await records.close();
  flushLogs();
  send({ kind: 'closed' });
}

function send(message: FromThread): void {
  parent.postMessage(message);
}

/** A logger that sends its lines to the main thread. Errors in fields are sent as their text. */
function loggerOf(caller: 'etcd-ts' | 'rpc'): Logger {
  const at =
    (level: LineLevel) =>
    (text: string, given: LogFields = {}): void => {
      const plain = Object.entries(given).map(
        ([name, value]) => [name, value instanceof Error ? messageOf(value) : value] as const,
      );
      send({ kind: 'log', caller, level, text, fields: Object.fromEntries(plain) });
    };
  const [debug, info, warn] = [at('debug'), at('info'), at('warn')];
  const contained: Logger['contained'] = (scope, error, fields) =>
    send({ kind: 'contained', scope, error, fields });
  return { debug, info, warn, error: at('error'), fatal: at('fatal'), contained };
}
