/** The gRPC services, with their auth, rate limits, request log and connection threads. */
import { readFile } from 'node:fs/promises';
import type { ServiceMethod } from '../../grpc/index.ts';
import { CallCounters, type ServiceTable } from '../../grpc/index.ts';
import { Callers } from '../../member/api/callers.ts';
import { ClientRequests } from '../../member/api/client-requests.ts';
import { LeaseRenewers } from '../../member/api/lease-renewers.ts';
import { Limits } from '../../member/api/limits/limits.ts';
import { LeaderWatch, OpenCalls } from '../../member/api/open-calls.ts';
import { Redirector } from '../../member/api/redirect/redirector.ts';
import { withMainThreadMethods } from '../../member/api/relayed/main-thread-methods.ts';
import { failureOf } from '../../member/api/rpc-errors.ts';
import { type ServiceOptions, serviceTable } from '../../member/api/service-table.ts';
import { PasswordChecks } from '../../member/authn/password-checks.ts';
import { enableAuth } from '../../member/authn/root-password.ts';
import { NO_LOGINS, type SignedTokens } from '../../member/authn/signed-tokens.ts';
import { type Config, electionTimeoutMs } from '../../member/config/config.ts';
import type { ReloadMeters } from '../../server/metrics-page/reload-series.ts';
import { ConnectionTable } from '../../server/net/connection-table.ts';
import { AuditFile } from '../../server/platform/logging/audit-file.ts';
import type { NamedLogger } from '../../server/platform/logging/logger.ts';
import { PasswordThreads } from '../../server/platform/passwords/password-threads.ts';
import { realClock, realRandom, realScheduler } from '../../server/platform/real-ports.ts';
import type { LiveSettings } from '../../server/reload/live-settings.ts';
import type { Reloadable } from '../../server/reload/reloader.ts';
import { openRequestLog, type RequestLog } from '../../server/request-log/request-log.ts';
import { ConnectionThreads } from '../../server/threads/connection-threads.ts';
import type { Joined } from './member.ts';

type ClientServicesParts = Pick<Joined, 'member' | 'logger'>;

export class ClientServices implements Reloadable {
  settings: LiveSettings;
  readonly autoReload: ReloadMeters = { results: { applied: 0, failed: 0 }, waiting: [] };
  readonly calls: OpenCalls = new OpenCalls();
  readonly requests: ClientRequests = new ClientRequests();
  readonly connections: ConnectionTable = new ConnectionTable({
    clock: realClock,
    scheduler: realScheduler,
  });
  readonly featureMethods: Map<string, ServiceMethod> = new Map();
  readonly renewers: LeaseRenewers;
  readonly counters: CallCounters;
  readonly limits: Limits;
  readonly requestLog: RequestLog;
  readonly table: ServiceTable;
  readonly threads: ConnectionThreads;
  readonly leaderWatch: LeaderWatch;
  readonly passwords: PasswordChecks;
  readonly callers: Callers;
  readonly #config: Config;
  readonly #parts: ClientServicesParts;
  readonly #bcrypt: PasswordThreads;
  #audit: AuditFile | undefined;
  /** Resolves when the files that reloads have replaced are written. */
  #replacedAudits: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** Throws if the audit log cannot be opened. It is opened first, so no other resource leaks. */
  constructor(settings: LiveSettings, parts: ClientServicesParts) {
    const { config } = settings;
    const { member } = parts;
    const { meters } = member;
    const logger = parts.logger.named('rpc');
    const writeAudit = (lines: string): void => this.#audit?.write(lines);
    this.#audit = openAuditFile(config, logger);
    this.#audit?.markStart();
    this.settings = settings;
    this.#config = config;
    this.#parts = { member, logger: parts.logger };
    this.counters = new CallCounters({ hasExtensiveMetrics: config.hasExtensiveMetrics });
    this.requestLog = openRequestLog(config, { logger, meters, writeAudit });
    member.events.appliedLate.observe(this.requestLog.appliedLate);
    this.#bcrypt = new PasswordThreads({ cost: config.bcryptCost, logger: parts.logger });
    // A restart invalidates simple tokens, so all clients will log in again at once. Start a bcrypt
    // thread before they do.
    if (member.auth.isEnabled) this.#bcrypt.prepare();
    this.passwords = new PasswordChecks(this.#bcrypt);
    const options: ServiceOptions = {
      ...config,
      trustsCommonNames: config.clientTls?.clientCertAuth ?? false,
      signedTokens: this.#signedTokens(),
    };
    const callers = (this.callers = new Callers(options, member));
    this.limits = new Limits({ member, logger, callers, scheduler: realScheduler });
    const redirector = new Redirector(member, this.calls);
    this.renewers = new LeaseRenewers(member);
    this.table = serviceTable(options, {
      renewers: this.renewers,
      featureMethods: this.featureMethods,
      member,
      limits: this.limits,
      passwords: this.passwords,
      scheduler: realScheduler,
      random: realRandom,
      calls: this.calls,
      redirector,
      requests: this.requests,
      streams: this.requestLog.streams,
    });
    this.threads = new ConnectionThreads(config, {
      member,
      meters,
      writeAudit,
      connections: this.connections,
      table: withMainThreadMethods(this.table, options, {
        member,
        callers,
        rates: this.limits.rates,
      }),
      counters: this.counters,
      requests: this.requests,
      loggers: { 'etcd-ts': parts.logger, rpc: logger },
      onHandlerError: this.onHandlerError,
    });
    this.#apply(settings);
    this.leaderWatch = new LeaderWatch(
      { electionTimeoutMs: electionTimeoutMs(config) },
      {
        scheduler: realScheduler,
        leaderWait: member.peers.leaderWait,
        calls: this.calls,
        redirector,
      },
    );
    member.events.servingChanged.on((serves) =>
      this.calls.abortWhere(() => !serves, failureOf('API_REPAIRING')),
    );
  }

  async use(settings: LiveSettings): Promise<void> {
    const { auditLog } = settings.config;
    const logger = this.#parts.logger.named('rpc');
    const opened = auditLog && (await AuditFile.open(auditLog.path, auditLog.rotation, logger));
    if (this.#isClosed) return opened?.close();
    const previous = this.#audit;
    this.#audit = opened;
    if (opened?.path !== previous?.path) {
      previous?.markStop();
      opened?.markStart();
    }
    this.#replacedAudits = Promise.all([this.#replacedAudits, previous?.close()]);
    this.#apply(settings);
  }

  #apply(settings: LiveSettings): void {
    const { member, logger } = this.#parts;
    const { config, limits } = settings;
    this.settings = settings;
    logger.setLevel(config.logLevel);
    member.quota.bytes = config.quotaBackendBytes;
    member.leaderPriority.priority = config.leaderPriority;
    this.limits.use(limits);
    this.requestLog.use(config);
    this.threads.use(config);
  }

  /** For JWT, looks up the current settings at each use, so that reloaded keys take effect. */
  #signedTokens(): SignedTokens | undefined {
    const now = (): SignedTokens => this.settings.signedTokens ?? NO_LOGINS;
    if (this.#config.tokens.kind !== 'jwt') return this.settings.signedTokens;
    return {
      find: (token, done) => now().find(token, done),
      sign: (identity) => now().sign(identity),
    };
  }

  beginAuditFile(firstLine: string): void {
    this.#audit?.rotate();
    this.#audit?.write(firstLine);
  }

  /** To be called when the member is published, and before it serves clients. */
  enableAuth(): Promise<void> {
    const { member, logger } = this.#parts;
    return enableAuth(this.#config.rootPasswordFile, {
      member,
      passwords: this.passwords,
      scheduler: realScheduler,
      readFile,
      logger: logger.named('auth'),
    });
  }

  /** Resolves when the request log and the audit log are written. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.connections.stop();
    // The calls that closing their connections has cancelled are logged at the end of the turn.
    await new Promise<void>((resolve) => realScheduler.defer(resolve));
    await Promise.all([this.requestLog.close(), this.#closeAudit(), this.#bcrypt.close()]);
  }

  async #closeAudit(): Promise<void> {
    await this.#replacedAudits;
    const audit = this.#audit;
    this.#audit = undefined;
    audit?.markStop();
    await audit?.close();
  }

  readonly onHandlerError = (error: unknown, path: string): void =>
    this.#parts.member.contain('request', error, { path });
}

function openAuditFile({ auditLog }: Config, logger: NamedLogger): AuditFile | undefined {
  return auditLog && new AuditFile(auditLog.path, auditLog.rotation, logger);
}
