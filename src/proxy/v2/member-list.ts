/**
 * Periodically fetches the member list to refresh the proxy's endpoints, and saves the peer URLs
 * for the next start.
 */
import { messageOf } from '../../base/error-text.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import type { RemoteCluster } from '../../member/data-dir/remote-cluster.ts';
import type { ClusterFile } from './cluster-file.ts';
import type { Endpoints } from './endpoints.ts';

export interface MemberListPorts {
  readonly remote: Pick<RemoteCluster, 'cluster'>;
  readonly endpoints: Endpoints;
  readonly file: Pick<ClusterFile, 'write'>;
  readonly scheduler: Pick<Scheduler, 'after'>;
  readonly logger: Logger;
}

const REQUEST_TIMEOUT_MS = 10_000;
/** Refresh interval while no endpoint is known, unless the configured one is below the default. */
const SEARCH_INTERVAL_MS = 1000;
const DEFAULT_INTERVAL_MS = 30_000;

export class MemberList {
  readonly #intervalMs: number;
  readonly #ports: MemberListPorts;
  #peerUrls: readonly string[];
  #timer: Timer | undefined;
  #isStopped = false;
  #isUnreachable = false;

  /** `peerUrls`: the initially known peer URLs. */
  constructor(peerUrls: readonly string[], intervalMs: number, ports: MemberListPorts) {
    this.#peerUrls = peerUrls;
    this.#intervalMs = intervalMs;
    this.#ports = ports;
  }

  /** Refreshes now, and then periodically. */
  start(): void {
    void this.#refresh().then(() => {
      if (this.#isStopped) return;
      const isSearching =
        !this.#ports.endpoints.areKnown && this.#intervalMs >= DEFAULT_INTERVAL_MS;
      const delayMs = isSearching ? SEARCH_INTERVAL_MS : this.#intervalMs;
      this.#timer = this.#ports.scheduler.after(delayMs, () => this.start());
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #refresh(): Promise<void> {
    const { remote, endpoints, logger } = this.#ports;
    try {
      const requests = this.#peerUrls.map((url) => remote.cluster(url, REQUEST_TIMEOUT_MS));
      const { members } = await Promise.any(requests);
      if (this.#isStopped) return;
      this.#isUnreachable = false;
      endpoints.replace(members.flatMap(({ clientURLs }) => clientURLs));
      this.#savePeerUrls(members.flatMap(({ peerURLs }) => peerURLs).sort());
    } catch (error) {
      endpoints.replace([]);
      // Log once per outage, since the refresh may run every second.
      if (!this.#isUnreachable) {
        const reasons = error instanceof AggregateError ? error.errors.map(messageOf) : [];
        const fields = { 'peer-urls': this.#peerUrls, errors: reasons };
        logger.warn('failed to get cluster from remote peers', fields);
      }
      this.#isUnreachable = true;
    }
  }

  #savePeerUrls(peerUrls: readonly string[]): void {
    const { file, logger } = this.#ports;
    if (peerUrls.join() !== [...this.#peerUrls].sort().join()) {
      logger.info('proxy updated peer URLs', { from: this.#peerUrls, to: peerUrls });
    }
    this.#peerUrls = peerUrls;
    try {
      file.write(peerUrls);
    } catch (error) {
      logger.warn('proxy failed to write cluster file', { error });
    }
  }
}
