/**
 * Publishes this member's name and client URLs through raft, and retries until the entry is
 * applied. The member serves clients only after that.
 */
import { goDurationText } from '../../../base/go-duration.ts';
import type { LogFields, Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { attributesText, hexId } from '../../cluster/member.ts';
import type { MemberView } from '../member-view.ts';

/** Delay before a failed proposal is retried, for example if there was no leader. */
const RETRY_MS = 500;

interface Attributes {
  readonly name: string;
  readonly clientURLs: readonly string[];
}

export interface PublisherPorts {
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}

export class Publisher {
  /**
   * Resolves once the attributes are applied and the cluster version is set. Without a version,
   * client requests would be rejected.
   */
  readonly published: Promise<void>;
  /** Resolves once the attributes are applied, which shows that the member has caught up. */
  readonly applied: Promise<void>;
  readonly #requestTimeoutMs: number;
  readonly #member: MemberView;
  readonly #ports: PublisherPorts;
  #resolve: () => void = () => undefined;
  #resolveApplied: () => void = () => undefined;
  #isStopped = false;
  #isApplied = false;
  #attributes: Attributes | undefined;

  constructor(
    options: { readonly requestTimeoutMs: number },
    member: MemberView,
    ports: PublisherPorts,
  ) {
    this.#requestTimeoutMs = options.requestTimeoutMs;
    this.#member = member;
    this.#ports = ports;
    this.published = new Promise((resolve) => {
      this.#resolve = resolve;
    });
    this.applied = new Promise((resolve) => {
      this.#resolveApplied = resolve;
    });
  }

  publish(attributes: Attributes): void {
    if (this.#isStopped || this.#isApplied) return;
    this.#attributes = attributes;
    const memberAttributes = { name: attributes.name, clientUrls: [...attributes.clientURLs] };
    const memberID = this.#member.cluster.localId;
    const { scheduler, logger } = this.#ports;
    this.#member.propose('clusterMemberAttrSet', { memberID, memberAttributes }, ({ error }) => {
      if (error !== undefined) {
        if (this.#isStopped) return;
        const fields = { ...this.#fields(attributes), error };
        logger.warn('failed to publish local member to cluster through raft', fields);
        scheduler.after(RETRY_MS, () => this.publish(attributes));
        return;
      }
      this.#markApplied(attributes);
    });
  }

  /**
   * Must be called after a snapshot install. If the snapshot already contains the attributes, their
   * entry is never applied locally, so the proposal would not complete.
   */
  stateReplaced(): void {
    const { cluster } = this.#member;
    const own = cluster.member(cluster.localId);
    const isPublished =
      own !== undefined &&
      own.name === this.#attributes?.name &&
      own.clientURLs.join() === this.#attributes.clientURLs.join();
    if (isPublished && !this.#isApplied) this.#markApplied(own);
  }

  /** Must be called whenever the cluster version may have been set, which `published` waits for. */
  versionSettled(): void {
    if (this.#isApplied && this.#member.cluster.version !== undefined) this.#resolve();
  }

  stop(): void {
    this.#isStopped = true;
  }

  #markApplied(attributes: Attributes): void {
    this.#isApplied = true;
    this.#resolveApplied();
    const fields = this.#fields(attributes);
    this.#ports.logger.info('published local member to cluster through raft', fields);
    this.versionSettled();
  }

  #fields(attributes: Attributes): LogFields {
    const { id, localId } = this.#member.cluster;
    return {
      'local-member-id': hexId(localId),
      'local-member-attributes': attributesText(attributes),
      'cluster-id': hexId(id),
      'publish-timeout': goDurationText(this.#requestTimeoutMs),
    };
  }
}
