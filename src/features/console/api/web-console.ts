/** Assembles the console of one member. This module is loaded only if a console URL is configured. */
import type { Server as HttpServer } from 'node:http';
import { defined } from '../../../base/assert.ts';
import { copyBytes } from '../../../base/bytes.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Timer } from '../../../base/ports/scheduler.ts';
import {
  type Call,
  GrpcServer,
  type GrpcServerPorts,
  type RpcFailure,
  type ServiceMethod,
  type ServiceTable,
} from '../../../grpc/index.ts';
import type { ServiceEntry } from '../../../member/api/decoded-request.ts';
import type { OpenCalls } from '../../../member/api/open-calls.ts';
import { MvccError } from '../../../mvcc/index.ts';
import { ConsoleService } from '../../../pb/generated/console.ts';
import { MaintenanceService, WatchService } from '../../../pb/index.ts';
import { JsonGateway } from '../../../server/http/json/json-gateway.ts';
import { originOf } from '../../../server/net/connection-origin.ts';
import { nodeGzip } from '../../../server/platform/node-gzip.ts';
import {
  realClock as clock,
  realScheduler as scheduler,
} from '../../../server/platform/real-ports.ts';
import { describeInAuditLog } from '../../../server/request-log/audit-log.ts';
import { downloadName } from '../front-end/bytes/download-name.ts';
import { type BackupMethodPorts, backupMethod } from './backup-method.ts';
import { ChangeNotes, MARK_MS } from './change-notes.ts';
import { type ClusterMethodPorts, ClusterMethods } from './cluster-methods.ts';
import { type ApiServers, consoleHttpServer } from './console-http.ts';
import type { ConsoleMethods } from './console-method.ts';
import { consoleMethods } from './console-method.ts';
import { ConsoleStreams } from './console-streams.ts';
import { type Admission, closedReason, Gate } from './gate.ts';
import { KeyMethods } from './key-methods.ts';
import { guardKubernetes } from './kubernetes-guard.ts';
import { leaseEndOf, leasesMethod } from './lease-methods.ts';
import { CONSOLE_ROUTES } from './offered-methods.ts';
import { openUrls } from './open-urls.ts';
import { RecordedSeries, SAMPLE_MS, type SeriesSources } from './recorded-series.ts';
import { type SessionPorts, sessionMethod } from './session.ts';
import { SnapshotDownloads, snapshotDenial } from './snapshot-downloads.ts';

const READ_ONLY: RpcFailure = { code: 'PermissionDenied', message: 'this console is read-only' };
const NOT_JOINED: RpcFailure = {
  code: 'Unavailable',
  message: 'this member has not caught up with its cluster yet',
};
/** What shows why a new member waits. */
const STATUS_PATHS = [ConsoleService.methods.Members.path, ConsoleService.methods.Series.path];
const SNAPSHOT_PATHS = [
  ConsoleService.methods.Ticket.path,
  MaintenanceService.methods.Snapshot.path,
];

export type WebConsolePorts = SessionPorts &
  ClusterMethodPorts &
  BackupMethodPorts &
  SeriesSources &
  Pick<GrpcServerPorts, 'counters' | 'record' | 'onHandlerError'> & {
    /** etcd's services. */
    readonly table: ServiceTable;
    readonly calls: OpenCalls;
    readonly logger: Logger;
    /** Brings the member's meters up to date. */
    readonly collect: () => Promise<void>;
  };

export class WebConsole {
  readonly http: HttpServer;
  readonly #ports: WebConsolePorts;
  readonly #notes = new ChangeNotes();
  readonly #servers: Readonly<Record<Admission, ApiServers>>;
  readonly #timers: Timer[] = [];
  readonly #streams: ConsoleStreams;
  #isClosed = false;

  constructor(ports: WebConsolePorts) {
    const { config, member, statusHandler } = ports;
    const methods = consoleMethods(ports.callers, ports.onHandlerError);
    const downloads = new SnapshotDownloads(clock, statusHandler.downloads);
    const table = new Map([
      ...ports.table,
      ...guardKubernetes(ports),
      leasesMethod(member, methods),
      backupMethod(ports, methods),
      ...new KeyMethods(member, this.#notes).entries(methods),
      ...new ClusterMethods(ports).entries(methods),
      usageMethod(member, methods),
      methods.forRoot(ConsoleService.methods.LoginMeans, ({ name }) => ({
        isPasswordless: member.auth.isPasswordless(name),
      })),
      methods.forRoot(ConsoleService.methods.Download, ({ ticket }) => downloads.stateOf(ticket)),
      methods.forRoot(ConsoleService.methods.Ticket, (_, { call }) => {
        const source = {
          label: config.console.label,
          cluster: member.cluster.id,
          revision: member.store.currentRevision,
          timeMs: clock.wallMs(),
        };
        const fileName = downloadName(source, 'snapshot', 'db');
        return { ticket: downloads.ticketFor(call, fileName), fileName };
      }),
    ]);
    const gate = new Gate(config);
    this.#ports = ports;
    this.#streams = new ConsoleStreams(member, ports.calls);
    this.#servers = {
      trusted: this.#createServers(table, 'trusted'),
      untrusted: this.#createServers(table, 'untrusted'),
      denied: this.#createServers(table, 'denied'),
    };
    this.http = consoleHttpServer({
      gate,
      downloads,
      serversFor: (visit) => this.#servers[gate.admission(visit)],
    });
    describeInAuditLog(ConsoleService);
    // Entries that are replayed at startup must not be recorded with the current time.
    void member.published.then(() => this.#record());
    // A joining member knows whether auth is enabled only once it has published itself.
    void member.published.then(() => this.#warnIfOpen());
  }

  close(): void {
    this.#isClosed = true;
    for (const timer of this.#timers) timer.cancel();
    for (const { grpc } of Object.values(this.#servers)) grpc.close();
  }

  #createServers(all: ServiceTable, admission: Admission): ApiServers {
    const { config, member } = this.#ports;
    const table = new Map<string, ServiceMethod>([
      sessionMethod(this.#ports, this.#notes, admission),
    ]);
    for (const { path, console: effect } of CONSOLE_ROUTES.values()) {
      if (table.has(path)) continue;
      const { kind, handler } = defined(all.get(path), `${path} must be a served method`);
      const guarded = (call: Call, request?: Uint8Array): void => {
        const closed = closedReason(admission, member.auth);
        if (closed !== undefined) return call.fail(closed);
        if (!this.#hasJoined && !STATUS_PATHS.includes(path)) return call.fail(NOT_JOINED);
        if (config.console.access === 'read-only' && effect !== 'read') return call.fail(READ_ONLY);
        const denial = SNAPSHOT_PATHS.includes(path) ? snapshotDenial(config, member) : undefined;
        if (denial !== undefined) return call.fail(denial);
        if (kind !== 'unary')
          this.#streams.add(call, { admission, isWatch: path === WatchService.methods.Watch.path });
        (handler as typeof guarded)(call, request);
      };
      table.set(path, { kind, handler: guarded });
    }
    const grpc = new GrpcServer(table, config, {
      counters: this.#ports.counters,
      record: this.#ports.record,
      onHandlerError: this.#ports.onHandlerError,
      clock,
      scheduler,
      gzip: nodeGzip,
    });
    const gateway = new JsonGateway(config, grpc, {
      routes: CONSOLE_ROUTES,
      callerOf: ({ socket }) => ({ ...originOf(socket), via: 'console' }),
    });
    return { grpc, gateway };
  }

  #warnIfOpen(): void {
    const { config, member, logger } = this.#ports;
    const urls = openUrls(config, member.auth.isEnabled);
    if (urls.length === 0) return;
    logger.warn(
      'the console is open: auth is disabled, and anyone who can connect has full access',
      {
        urls,
        hint: 'enable auth, listen on localhost only, or remove --console-access=full',
      },
    );
  }

  /** Until then, a new member may have applied the cluster's keys, but not yet its `auth enable`. */
  get #hasJoined(): boolean {
    return this.#ports.member.cluster.hasJoined;
  }

  #record(): void {
    if (this.#isClosed) return;
    const { member, statusHandler, collect } = this.#ports;
    const series = new RecordedSeries(this.#ports);
    const mark = (): void => this.#notes.mark(member.store.currentRevision, clock.wallMs());
    let seen = member.store.currentRevision;
    member.events.requestApplied.observe((request) => {
      if (member.store.currentRevision !== seen)
        this.#notes.note(++seen, request, clock.wallMs(), leaseEndOf(request, member));
    });
    member.events.stateReplaced.observe(() => {
      seen = member.store.currentRevision;
    });
    statusHandler.series = series;
    mark();
    this.#timers.push(
      scheduler.every(MARK_MS, mark),
      scheduler.every(SAMPLE_MS, () => void collect().then(() => series.sample(clock.wallMs()))),
    );
  }
}

function usageMethod(
  { tasks, v2Protection }: WebConsolePorts['member'],
  { forRoot }: ConsoleMethods,
): ServiceEntry {
  return forRoot(ConsoleService.methods.Usage, async ({ prefix }, { call, identity }) => {
    const reader = v2Protection.readerFor(call, identity.username);
    const report = await tasks.usage.scan(copyBytes(prefix), reader).report;
    if (report instanceof MvccError) throw report;
    return report;
  });
}
