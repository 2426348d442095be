import { InvariantError } from '../base/assert.ts';
import { CallCounters, type ServiceTable } from '../grpc/index.ts';
import type { Row } from '../v2/index.ts';
import { Callers } from './api/callers.ts';
import { ClientRequests } from './api/client-requests.ts';
import { LeaderWatch, OpenCalls } from './api/open-calls.ts';
import { withCoreMethods } from './api/relayed/core-methods.ts';
import type { ServiceOptions } from './api/service-table.ts';
import { serviceTable } from './api/service-table.ts';
import type { Config } from './config/config.ts';
import type { MemberDesk } from './console/member-desk.ts';
import type { WebConsole } from './console/web-console.ts';
import type { VersionView } from './http/answers.ts';
import { memberHealth } from './http/health.ts';
import { HttpAccess } from './http/http-access.ts';
import { clientHttpServer } from './http/http-server.ts';
import { JsonGateway } from './http/json/json-gateway.ts';
import { monitoringHandler } from './http/monitoring-routes.ts';
import { type OpenedV2, openV2 } from './http/v2/open-v2.ts';
import { V2Refusal } from './http/v2/v2-refusal.ts';
import { KnownPasswords } from './logins/passwords.ts';
import type { SignedTokens } from './logins/signed-tokens.ts';
import type { Member } from './member/member.ts';
import type { DiskMeters } from './metrics/disk-series.ts';
import { memberMetrics } from './metrics/member-metrics.ts';
import type { MemberListeners, PortHandlers } from './net/member-listeners.ts';
import type { HttpPeerTransport } from './peer/http-peer-transport.ts';
import type { HttpOwnQuestions } from './peer/questions/http-own-questions.ts';
import { peerHttpHandler } from './peer/serve/peer-http-handler.ts';
import { memberServices } from './peer/serve/peer-services.ts';
import { AuditFile } from './platform/logging/audit-file.ts';
import type { NamedLogger } from './platform/logging/logger.ts';
import { PasswordThreads } from './platform/password-threads.ts';
import type { MainThreadProfiler } from './platform/profiler.ts';
import { realClock, realRandom, realScheduler } from './platform/real-ports.ts';
import { type CallRecords, openCallRecords } from './records/call-records.ts';
import { ConnectionThreads } from './threads/connection-threads.ts';

export interface ServingParts {
  readonly member: Member;
  readonly transport: HttpPeerTransport;
  readonly questions: HttpOwnQuestions;
  readonly disk: DiskMeters;
  readonly signedTokens: SignedTokens | undefined;
  readonly profiler: MainThreadProfiler | undefined;
  /** Keys of the first API that a real etcd has left. */
  readonly waitingTree: readonly Row[];
  readonly logger: NamedLogger;
}

export class Serving {
  readonly handlers: PortHandlers;
  readonly #config: Config;
  readonly #parts: ServingParts;
  readonly #calls = new OpenCalls();
  readonly #requests = new ClientRequests();
  readonly #counters: CallCounters;
  readonly #audit: AuditFile | undefined;
  readonly #records: CallRecords;
  readonly #passwords: PasswordThreads;
  readonly #table: ServiceTable;
  readonly #threads: ConnectionThreads;
  readonly #leaderWatch: LeaderWatch;
  readonly #v2: OpenedV2 | undefined;
  readonly #callers: Callers;
  #desk: Promise<MemberDesk> | undefined;
  #console: WebConsole | undefined;

  /** Throws the system's error when the file of the audit log cannot be opened. */
  constructor(config: Config, parts: ServingParts) {
    const { member } = parts;
    const { meters } = member;
    const logger = parts.logger.named('rpc');
    const writeAudit = (lines: string): void => this.#audit?.write(lines);
    this.#config = config;
    this.#parts = parts;
    this.#counters = new CallCounters({ isTimed: config.hasExtensiveMetrics });
    this.#audit =
      config.auditLog && new AuditFile(config.auditLog.path, config.auditLog.rotation, logger);
    this.#records = openCallRecords(config, { logger, meters, writeAudit });
    this.#passwords = new PasswordThreads({ cost: config.bcryptCost });
    const passwords = new KnownPasswords(this.#passwords);
    const options = serviceOptions(config, parts.signedTokens);
    this.#callers = new Callers(options, member);
    this.#table = serviceTable(options, {
      member,
      passwords,
      scheduler: realScheduler,
      random: realRandom,
      calls: this.#calls,
      requests: this.#requests,
      streams: this.#records.streams,
    });
    this.#threads = new ConnectionThreads(config, {
      member,
      meters,
      writeAudit,
      table: withCoreMethods(this.#table, member, this.#callers),
      counters: this.#counters,
      requests: this.#requests,
      loggers: { 'etcd-ts': parts.logger, rpc: logger },
      onHandlerError: this.#onHandlerError,
      fatal: (error) => member.fatal(error),
    });
    this.#leaderWatch = new LeaderWatch(
      { electionTimeoutMs: config.electionTicks * config.heartbeatIntervalMs },
      { scheduler: realScheduler, raft: member.raft, calls: this.#calls },
    );
    this.#v2 = config.hasV2 ? this.#openV2(passwords) : undefined;
    this.handlers = this.#handlers();
  }

  /** Serves the console, if a URL asks for one; else nothing of it is even loaded. */
  async openConsole(ports: MemberListeners): Promise<void> {
    if (this.#config.console.urls.length === 0) return;
    const { WebConsole } = await import('./console/web-console.ts');
    this.#console = new WebConsole({
      ...this.#parts,
      ...this.handlers,
      config: this.#config,
      callers: this.#callers,
      calls: this.#calls,
      peers: this.#parts.transport,
      desk: await this.#openDesk(),
      connections: () => ports.connections + this.#threads.connections,
      collect: () => this.#threads.collect(),
    });
    ports.serveConsole(this.#console.http);
  }

  #openDesk(): Promise<MemberDesk> {
    const { member, disk } = this.#parts;
    this.#desk ??= import('./console/member-desk.ts').then(
      ({ MemberDesk }) => new MemberDesk(this.#config, member, disk),
    );
    return this.#desk;
  }

  /** Ends the calls that would go on for ever, so that their clients go elsewhere. */
  endCalls(): void {
    this.#leaderWatch.stop();
    this.#v2?.stop();
    this.#calls.endAll();
  }

  /** To be called when the ports are closed; resolves when all records are written. */
  async close(): Promise<void> {
    this.#console?.close();
    await Promise.all([this.#records.close(), this.#audit?.close(), this.#passwords.close()]);
  }

  #handlers(): PortHandlers {
    const config = this.#config;
    const { member, transport, disk, profiler, logger } = this.#parts;
    const [table, counters, threads] = [this.#table, this.#counters, this.#threads];
    const onHandlerError = this.#onHandlerError;
    const version = versionView(member);
    const monitoring = {
      health: memberHealth(member, logger.named('health')),
      metrics: memberMetrics({
        member,
        table,
        disk,
        calls: counters,
        requests: this.#requests,
        peers: transport.meters,
        features: config.gatedFeatures,
        more: [threads.metrics],
      }),
    };
    const calls = config.logLevel === 'debug' ? { table, counters } : undefined;
    return {
      table,
      counters,
      threads,
      onHandlerError,
      record: this.#records.record,
      http: (grpc) =>
        clientHttpServer({
          access: new HttpAccess(config, () => member.auth),
          v2: this.#v2?.api ?? new V2Refusal(logger.named('http')),
          gateway: config.hasJsonGateway ? new JsonGateway(config, grpc) : undefined,
          ...monitoring,
          version,
          debug: { raft: member.raft.status, profiler, calls },
        }),
      metricsHttp: monitoringHandler(monitoring),
      peerHttp: peerHttpHandler({
        transport,
        answerOwn: async (name, body) => (await this.#openDesk()).answer(name, body),
        snapshots: member.snapshots,
        services: memberServices(member, version),
        clock: realClock,
        scheduler: realScheduler,
        logger: logger.named('peers'),
        onHandlerError,
      }),
    };
  }

  #openV2(passwords: KnownPasswords): OpenedV2 {
    const { member, transport, waitingTree } = this.#parts;
    const logger = this.#parts.logger.named('v2');
    if (this.#config.compactionRetention === undefined) {
      logger.warn('writes of the v2 API fill the quota with history unless it is compacted', {
        hint: 'set --auto-compaction-retention=1h',
      });
    }
    return openV2({
      member,
      passwords,
      waitingTree,
      logger,
      peers: transport.meters,
      clock: realClock,
      scheduler: realScheduler,
      trustsCommonNames: this.#config.clientTls?.clientCertAuth ?? false,
    });
  }

  /** An invariant of ours that broke stops the member; anything else ends the one call only. */
  readonly #onHandlerError = (error: unknown, path: string): void => {
    this.#parts.logger.error('a request handler failed', { path, error });
    if (error instanceof InvariantError) this.#parts.member.fatal(error);
  };
}

function serviceOptions(config: Config, signedTokens: SignedTokens | undefined): ServiceOptions {
  return {
    trustsCommonNames: config.clientTls?.clientCertAuth ?? false,
    signedTokens,
    txnOpsMax: config.txnOperationsMax,
    hasV2: config.hasV2,
    requestBytesMax: config.requestBytesMax,
    fastLeaseKeepAlive: config.fastLeaseKeepAlive,
    progressIntervalMs: config.watchProgressNotifyIntervalMs,
  };
}

function versionView(member: Member): VersionView {
  return {
    get clusterVersion() {
      return member.cluster.version;
    },
    get storageVersion() {
      return member.cluster.storageVersion;
    },
  };
}
