/** The proxy's own lease: granted, kept alive, and replaced whenever it expires. */
import type { LeaseId } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse, LeaseService } from '../../pb/index.ts';
import { ask, type Upstream, type UpstreamCall } from './upstream.ts';

export interface SessionPorts {
  readonly upstream: Upstream;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly scheduler: Pick<Scheduler, 'after'>;
  readonly logger: Logger;
}

/** Delay before retrying a failed grant or renewal. */
const RETRY_MS = 1000;

const { LeaseGrant, LeaseKeepAlive, LeaseRevoke } = LeaseService.methods;

export class ProxySession {
  readonly #ttlMs: number;
  readonly #ports: SessionPorts;
  readonly #prepare: (lease: LeaseId) => Promise<void> | void;
  #lease: LeaseId | undefined = undefined;
  /** Counted from when a renewal was sent, so the lease lives at least that long. */
  #aliveUntilMs = 0;
  #renewal: UpstreamCall | undefined = undefined;
  #timer: Timer | undefined = undefined;
  #isStopped = false;

  /** `prepare` runs before a new lease is exposed. If it fails, another lease is granted. */
  constructor(
    ttlS: number,
    ports: SessionPorts,
    prepare: (lease: LeaseId) => Promise<void> | void,
  ) {
    this.#ttlMs = ttlS * 1000;
    this.#ports = ports;
    this.#prepare = prepare;
  }

  /** The lease; undefined if it may have expired. */
  get lease(): LeaseId | undefined {
    return this.#ports.clock.monotonicMs() < this.#aliveUntilMs ? this.#lease : undefined;
  }

  start(): void {
    this.#grant().catch((error: unknown) => this.#restart('failed to create a session', error));
  }

  /** Revokes the lease, so that its keys are deleted immediately. */
  async stop(): Promise<void> {
    const ID = this.#lease;
    this.#isStopped = true;
    this.#lease = undefined;
    this.#timer?.cancel();
    this.#renewal?.cancel();
    if (ID === undefined) return;
    const { upstream, logger } = this.#ports;
    await ask(upstream, LeaseRevoke, { ID }, { timeoutMs: RETRY_MS }).catch((error: unknown) =>
      logger.warn('failed to revoke the lease of the proxy', { error }),
    );
  }

  async #grant(): Promise<void> {
    const sentMs = this.#ports.clock.monotonicMs();
    // A second grant does no harm: the lease of the first has no keys, and expires.
    const { ID } = await ask(
      this.#ports.upstream,
      LeaseGrant,
      { TTL: this.#ttlMs / 1000 },
      { isRepeatable: true },
    );
    await this.#prepare(ID);
    if (this.#isStopped) return;
    this.#lease = ID;
    this.#onRenewed(ID, sentMs);
  }

  #onRenewed(ID: LeaseId, sentMs: number): void {
    this.#aliveUntilMs = sentMs + this.#ttlMs;
    this.#schedule(this.#ttlMs / 3, () => this.#renew(ID));
  }

  #renew(ID: LeaseId): void {
    const sentMs = this.#ports.clock.monotonicMs();
    this.#renewal = this.#ports.upstream.open(
      LeaseKeepAlive.path,
      { timeoutMs: Math.ceil(this.#ttlMs / 3), isRepeatable: true },
      {
        onMessage: (message) => {
          this.#renewal?.cancel();
          if (LeaseKeepAliveResponse.decode(message).TTL > 0) this.#onRenewed(ID, sentMs);
          else this.#restart('session expired; possible network partition or server restart');
        },
        onEnd: () => this.#schedule(RETRY_MS, () => this.#renew(ID)),
      },
    );
    this.#renewal.send(LeaseKeepAliveRequest.encode({ ID }));
  }

  #restart(message: string, error?: unknown): void {
    if (this.#isStopped) return;
    this.#lease = undefined;
    this.#ports.logger.warn(message, { error });
    this.#schedule(RETRY_MS, () => this.start());
  }

  #schedule(delayMs: number, task: () => void): void {
    this.#timer = this.#ports.scheduler.after(delayMs, task);
  }
}
