import { readFile } from 'node:fs/promises';
import { InvariantError } from '../../base/assert.ts';
import { isCorruption } from '../../base/ports/backend.ts';
import { CallCounters, type ServiceTable } from '../../grpc/index.ts';
import type { Row } from '../../v2/index.ts';
import { Callers } from '../api/callers.ts';
import { ClientRequests } from '../api/client-requests.ts';
import { LeaderWatch, OpenCalls } from '../api/open-calls.ts';
import { RateLimiter } from '../api/rate-limit/rate-limiter.ts';
import { withMainThreadMethods } from '../api/relayed/main-thread-methods.ts';
import { failureOf } from '../api/rpc-errors.ts';
import type { ServiceOptions } from '../api/service-table.ts';
import { serviceTable } from '../api/service-table.ts';
import { PasswordChecks } from '../authn/password-checks.ts';
import { enableAuth } from '../authn/root-password.ts';
import { NO_LOGINS, type SignedTokens } from '../authn/signed-tokens.ts';
import { Backups } from '../backup/backups.ts';
import { openStore } from '../backup-stores/open-store.ts';
import { readRestoredFrom } from '../backup-stores/restored-from.ts';
import { peerServerVersion } from '../cluster/versions.ts';
import { type Config, electionTimeoutMs } from '../config/config.ts';
import { MemberStatusHandler } from '../console/member-status-handler.ts';
import type { WebConsole } from '../console/web-console.ts';
import { sendText, type VersionView } from '../http/answers.ts';
import { memberHealth } from '../http/health.ts';
import { HttpAccess } from '../http/http-access.ts';
import { clientHttpServer } from '../http/http-server.ts';
import { JsonGateway } from '../http/json/json-gateway.ts';
import { monitoringHandler } from '../http/monitoring-routes.ts';
import { type OpenedV2, openV2 } from '../http/v2/open-v2.ts';
import { V2Refusal } from '../http/v2/v2-refusal.ts';
import type { AskPeers } from '../member/corruption/peer-hashes.ts';
import type { Member } from '../member/member.ts';
import { backupSeries } from '../metrics/backup-series.ts';
import type { DiskMeters } from '../metrics/disk-series.ts';
import { memberMetrics } from '../metrics/member-metrics.ts';
import { limitSeries, type ReloadMeters, reloadSeries } from '../metrics/reload-series.ts';
import { selfHealingSeries } from '../metrics/self-healing-series.ts';
import { v2Series } from '../metrics/v2-series.ts';
import type { MemberListeners, PortHandlers } from '../net/member-listeners.ts';
import type { HttpPeerTransport } from '../peer/http-peer-transport.ts';
import type { ExtensionRpcClient } from '../peer/rpc/extension-rpc-client.ts';
import { peerHttpHandler } from '../peer/serve/peer-http-handler.ts';
import { memberServices } from '../peer/serve/peer-services.ts';
import { AuditFile } from '../platform/logging/audit-file.ts';
import type { NamedLogger } from '../platform/logging/logger.ts';
import { PasswordThreads } from '../platform/password-threads.ts';
import type { MainThreadProfiler } from '../platform/profiler.ts';
import { quarantineState } from '../platform/quarantine.ts';
import { realClock, realRandom, realScheduler } from '../platform/real-ports.ts';
import type { LiveSettings } from '../reload/live-settings.ts';
import type { Reloadable } from '../reload/reloader.ts';
import { openRequestLog, type RequestLog } from '../request-log/request-log.ts';
import { SelfHealing, type SelfHealingPorts } from '../self-healing/self-healing.ts';
import { ConnectionThreads } from '../threads/connection-threads.ts';

export interface ServingParts {
  readonly member: Member;
  readonly transport: HttpPeerTransport;
  readonly extensionRpc: ExtensionRpcClient;
  readonly disk: DiskMeters;
  readonly askPeers: AskPeers;
  readonly origin: Pick<SelfHealingPorts, 'provenance' | 'mountPoints' | 'hasSnapshot'>;
  /** Whether the client port is not served yet. */
  readonly isStarting: () => boolean;
  readonly profiler: MainThreadProfiler | undefined;
  /** Keys of the v2 API that a real etcd has left. */
  readonly pendingV2Rows: readonly Row[];
  readonly logger: NamedLogger;
}

export class Serving implements Reloadable {
  settings: LiveSettings;
  readonly autoReload: ReloadMeters = { results: { applied: 0, failed: 0 }, waiting: [] };
  readonly selfHealing: SelfHealing;
  readonly backups: Backups | undefined;
  readonly handlers: PortHandlers;
  readonly #config: Config;
  readonly #parts: ServingParts;
  readonly #calls = new OpenCalls();
  readonly #requests = new ClientRequests();
  readonly #counters: CallCounters;
  readonly #limits: RateLimiter;
  readonly #records: RequestLog;
  readonly #bcrypt: PasswordThreads;
  readonly #table: ServiceTable;
  readonly #threads: ConnectionThreads;
  readonly #leaderWatch: LeaderWatch;
  readonly #passwords: PasswordChecks;
  readonly #callers: Callers;
  #audit: AuditFile | undefined;
  #v2: OpenedV2 | undefined;
  #statusHandler: MemberStatusHandler | undefined;
  #console: WebConsole | undefined;
  #isClosed = false;

  /** Throws the system's error if the audit log cannot be opened; nothing else has been by then. */
  constructor(settings: LiveSettings, parts: ServingParts) {
    const { config } = settings;
    const { member } = parts;
    const { meters } = member;
    const logger = parts.logger.named('rpc');
    const writeAudit = (lines: string): void => this.#audit?.write(lines);
    this.#audit = openAuditFile(config, logger);
    this.settings = settings;
    this.#config = config;
    this.#parts = parts;
    this.#counters = new CallCounters({ hasExtensiveMetrics: config.hasExtensiveMetrics });
    this.#records = openRequestLog(config, { logger, meters, writeAudit });
    this.#bcrypt = new PasswordThreads({ cost: config.bcryptCost, logger: parts.logger });
    this.#passwords = new PasswordChecks(this.#bcrypt);
    const options = serviceOptions(config, this.#signedTokens());
    this.#callers = new Callers(options, member);
    this.#limits = new RateLimiter({
      member,
      logger,
      callers: this.#callers,
      scheduler: realScheduler,
    });
    this.#table = serviceTable(options, {
      member,
      limits: this.#limits,
      passwords: this.#passwords,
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
      table: withMainThreadMethods(this.#table, options, { member, callers: this.#callers }),
      counters: this.#counters,
      requests: this.#requests,
      loggers: { 'etcd-ts': parts.logger, rpc: logger },
      onHandlerError: this.#onHandlerError,
      fatal: (error) => member.fatal(error),
    });
    this.#apply(settings);
    this.#leaderWatch = new LeaderWatch(
      { electionTimeoutMs: electionTimeoutMs(config) },
      {
        scheduler: realScheduler,
        raft: member.raft,
        leaderWait: member.peers.leaderWait,
        calls: this.#calls,
      },
    );
    this.#v2 = this.#openV2(parts.pendingV2Rows);
    this.selfHealing = this.#openSelfHealing();
    this.backups = this.#openBackups();
    this.handlers = this.#handlers();
  }

  async use(settings: LiveSettings): Promise<void> {
    const { auditLog } = settings.config;
    const logger = this.#parts.logger.named('rpc');
    const opened = auditLog && (await AuditFile.open(auditLog.path, auditLog.rotation, logger));
    if (this.#isClosed) return opened?.close();
    const previous = this.#audit;
    this.#audit = opened;
    void previous?.close();
    this.#apply(settings);
  }

  #apply(settings: LiveSettings): void {
    const { member, logger } = this.#parts;
    const { config, limits } = settings;
    this.settings = settings;
    logger.setLevel(config.logLevel);
    member.quota.bytes = config.quotaBackendBytes;
    this.#limits.use(limits);
    this.#records.use(config);
    this.#threads.use(config);
  }

  /** Those of the settings as they are at each use. */
  #signedTokens(): SignedTokens | undefined {
    const now = (): SignedTokens => this.settings.signedTokens ?? NO_LOGINS;
    if (this.#config.tokens.kind !== 'jwt') return this.settings.signedTokens;
    return {
      find: (token, done) => now().find(token, done),
      sign: (identity) => now().sign(identity),
    };
  }

  #openSelfHealing(): SelfHealing {
    const { member, transport, extensionRpc, disk, askPeers, logger } = this.#parts;
    return new SelfHealing(this.#config.selfHealing, {
      ...this.#parts.origin,
      member,
      askPeers,
      peers: transport,
      callPeer: extensionRpc.askText,
      syncs: disk.wal.syncSeconds,
      scheduler: realScheduler,
      logger: logger.named('care'),
      putAside: (state) => quarantineState(this.#config, state),
      onServing: (serves) => {
        this.#calls.endThose(() => !serves, failureOf('API_REPAIRING'));
        // The tree of the v2 API is a copy of the state, and as wrong.
        this.#v2?.stop();
        this.#v2 = serves ? this.#openV2([]) : undefined;
      },
    });
  }

  #openBackups(): Backups | undefined {
    const { backup, dataDir } = this.#config;
    const { member, extensionRpc, logger } = this.#parts;
    const ports = {
      member,
      openStore,
      random: realRandom,
      restoredFrom: () => readRestoredFrom(dataDir),
      peers: this.#parts.transport,
      callPeer: extensionRpc.askText,
      scheduler: realScheduler,
      logger: logger.named('care'),
    };
    return backup && new Backups(backup, ports, this.selfHealing.repair);
  }

  async #answerOwn(name: string, body: Uint8Array): Promise<Uint8Array | undefined> {
    const request = Buffer.from(body).toString();
    const text =
      this.backups?.serve(name, request) ?? (await this.selfHealing.serve(name, request));
    return text === undefined ? this.#openStatusHandler().answer(name, body) : Buffer.from(text);
  }

  /** To be called when the member is published, and before it serves clients. */
  enableAuth(): Promise<void> {
    const { member, logger } = this.#parts;
    const ports = { member, passwords: this.#passwords, scheduler: realScheduler, readFile };
    return enableAuth(this.#config.rootPasswordFile, { ...ports, logger: logger.named('auth') });
  }

  /** Serves the console, if a URL asks for one; else nothing of it is even loaded. */
  async openConsole(ports: MemberListeners): Promise<void> {
    if (this.#config.console.urls.length === 0) return;
    const { WebConsole } = await import('../console/web-console.ts');
    this.#console = new WebConsole({
      ...this.#parts,
      ...this.handlers,
      config: this.#config,
      callers: this.#callers,
      calls: this.#calls,
      peers: this.#parts.transport,
      backups: this.backups,
      statusHandler: this.#openStatusHandler(),
      connections: () => ports.connections + this.#threads.connections,
      collect: () => this.#threads.collect(),
    });
    ports.serveConsole(this.#console.http);
  }

  #openStatusHandler(): MemberStatusHandler {
    const { member, disk } = this.#parts;
    this.#statusHandler ??= new MemberStatusHandler(this.#config, member, disk);
    return this.#statusHandler;
  }

  /** Ends the calls that would go on for ever, so that their clients go elsewhere. */
  endCalls(): void {
    this.#leaderWatch.stop();
    this.#v2?.stop();
    this.#calls.endAll();
  }

  /** To be called when the ports are closed; resolves when all records are written. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#console?.close();
    this.selfHealing.stop();
    await Promise.all([
      this.backups?.close(),
      this.#records.close(),
      this.#audit?.close(),
      this.#bcrypt.close(),
    ]);
  }

  #handlers(): PortHandlers {
    const config = this.#config;
    const { member, transport, disk, profiler, logger } = this.#parts;
    const [table, counters, threads] = [this.#table, this.#counters, this.#threads];
    const onHandlerError = this.#onHandlerError;
    const version = versionView(member);
    const monitoring = {
      health: memberHealth(member, logger.named('health'), this.#parts.isStarting),
      metrics: memberMetrics({
        member,
        table,
        disk,
        calls: counters,
        requests: this.#requests,
        peers: transport.meters,
        features: config.gatedFeatures,
        more: [
          threads.metrics,
          { series: v2Series(() => this.#v2?.tree.replica) },
          { series: backupSeries(this.backups) },
          { series: selfHealingSeries(this.selfHealing) },
          {
            series: readsFilesAgain(config)
              ? [limitSeries(this.#limits), ...reloadSeries(this.autoReload)]
              : [],
          },
        ],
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
          v2: config.enableV2 ? { answer: this.#answerV2 } : new V2Refusal(logger.named('http')),
          gateway: config.enableGrpcGateway ? new JsonGateway(config, grpc) : undefined,
          ...monitoring,
          version,
          debug: { raft: member.raft.status, profiler, calls },
        }),
      metricsHttp: monitoringHandler(monitoring),
      peerHttp: peerHttpHandler({
        transport,
        answerOwn: (name, body) => this.#answerOwn(name, body),
        snapshots: member.snapshots,
        services: memberServices(member, versionView(member, config.maxClusterVersion)),
        clock: realClock,
        scheduler: realScheduler,
        logger: logger.named('peers'),
        onHandlerError,
      }),
    };
  }

  readonly #answerV2: OpenedV2['api']['answer'] = (request, response) => {
    if (this.#v2 === undefined) sendText(response, 503, `${failureOf('API_REPAIRING').message}\n`);
    else this.#v2.api.answer(request, response);
  };

  #openV2(pendingV2Rows: readonly Row[]): OpenedV2 | undefined {
    if (!this.#config.enableV2) return undefined;
    const { member, transport } = this.#parts;
    const logger = this.#parts.logger.named('v2');
    if (this.#config.autoCompactionRetention === undefined) {
      logger.warn('v2 API writes add key history, which fills the quota unless it is compacted', {
        hint: 'set --auto-compaction-retention=1h',
      });
    }
    return openV2({
      member,
      passwords: this.#passwords,
      pendingV2Rows,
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
    if (error instanceof InvariantError || isCorruption(error)) this.#parts.member.fatal(error);
  };
}

function openAuditFile({ auditLog }: Config, logger: NamedLogger): AuditFile | undefined {
  return auditLog && new AuditFile(auditLog.path, auditLog.rotation, logger);
}

function readsFilesAgain({ autoReload, limitsFile }: Config): boolean {
  return autoReload || limitsFile !== '';
}

function serviceOptions(config: Config, signedTokens: SignedTokens | undefined): ServiceOptions {
  return {
    trustsCommonNames: config.clientTls?.clientCertAuth ?? false,
    signedTokens,
    maxTxnOps: config.maxTxnOps,
    enableV2: config.enableV2,
    maxRequestBytes: config.maxRequestBytes,
    fastLeaseKeepAlive: config.fastLeaseKeepAlive,
    watchProgressNotifyIntervalMs: config.watchProgressNotifyIntervalMs,
  };
}

function versionView(member: Member, maxClusterVersion?: string): VersionView {
  return {
    get serverVersion() {
      return peerServerVersion(maxClusterVersion, member.cluster.version);
    },
    get clusterVersion() {
      return member.cluster.version;
    },
    get storageVersion() {
      return member.cluster.storageVersion;
    },
  };
}
