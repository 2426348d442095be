/**
 * Publishes this member's name and client URLs in the cluster, again and again until that is
 * applied. Only then the member serves clients.
 */
import { goDurationText } from '../../../base/go-duration.ts';
import type { LogFields, Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { attributesText, hexId } from '../../cluster/member.ts';
import type { MemberView } from '../member-view.ts';

/** Time until the next try when publishing has failed, for want of a leader for example. */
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
   * Resolves when the cluster knows this member's attributes and its version is decided: without
   * one, clients would be turned away.
   */
  readonly published: Promise<void>;
  readonly #requestTimeoutMs: number;
  readonly #member: MemberView;
  readonly #ports: PublisherPorts;
  #resolve: () => void = () => undefined;
  #isStopped = false;
  #isKnown = false;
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
  }

  publish(attributes: Attributes): void {
    if (this.#isStopped || this.#isKnown) return;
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
      this.#known(attributes);
    });
  }

  /**
   * To be called when a snapshot of another member has taken the place of the state. The attributes
   * may be in it; the proposal then never gets an outcome, as its entry is not applied here.
   */
  stateReplaced(): void {
    const { cluster } = this.#member;
    const own = cluster.member(cluster.localId);
    const isPublished =
      own !== undefined &&
      own.name === this.#attributes?.name &&
      own.clientURLs.join() === this.#attributes.clientURLs.join();
    if (isPublished && !this.#isKnown) this.#known(own);
  }

  /** To be called when the cluster's version may have been decided: without one, no call is served. */
  versionSettled(): void {
    if (this.#isKnown && this.#member.cluster.version !== undefined) this.#resolve();
  }

  stop(): void {
    this.#isStopped = true;
  }

  #known(attributes: Attributes): void {
    this.#isKnown = true;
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
