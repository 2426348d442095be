/**
 * Publishes this member's name and client URLs through raft, and retries until the entry is
 * applied. The member serves clients only after that. A new voter, whether it was added or promoted,
 * first has to pass `EtcdPeers.checkNewVoter`.
 */
import { goDurationText } from '../../../base/go-duration.ts';
import type { LogFields, Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { checkServerVersion } from '../../cluster/check-version.ts';
import { attributesText, hexId } from '../../cluster/member.ts';
import { type MemberUrl, urlTexts } from '../../config/member-url.ts';
import type { EtcdPeers } from '../etcd-peers/etcd-peers.ts';
import type { MemberView } from '../member-view.ts';

/** Delay before a failed proposal is retried, for example if there was no leader. */
const RETRY_MS = 500;

interface Attributes {
  readonly name: string;
  readonly clientURLs: readonly string[];
}

export interface PublisherOptions {
  readonly requestTimeoutMs: number;
  readonly attributes: Attributes;
  readonly listenClientUrls?: readonly MemberUrl[];
}

export interface PublisherPorts {
  readonly etcdPeers: Pick<EtcdPeers, 'awaitsVoterCheck' | 'noteLearner' | 'checkNewVoter'>;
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
  readonly #options: PublisherOptions;
  readonly #member: MemberView;
  readonly #ports: PublisherPorts;
  #resolve: () => void = () => undefined;
  #resolveApplied: () => void = () => undefined;
  #isStopped = false;
  #isApplied = false;
  #isCheckingPromotion = false;

  constructor(options: PublisherOptions, member: MemberView, ports: PublisherPorts) {
    this.#options = options;
    this.#member = member;
    this.#ports = ports;
    this.published = new Promise((resolve) => {
      this.#resolve = resolve;
    });
    this.applied = new Promise((resolve) => {
      this.#resolveApplied = resolve;
    });
  }

  start(): void {
    const { cluster } = this.#member;
    if (cluster.isLearner) this.#ports.etcdPeers.noteLearner();
    if (cluster.hasJoined && !this.#isPromoted) this.#publish();
    else this.#join();
  }

  /** Whether this member has become a voter, and has yet to pass the check for that. */
  get #isPromoted(): boolean {
    const { cluster } = this.#member;
    const isVoter = cluster.member(cluster.localId)?.isLearner === false;
    return isVoter && this.#ports.etcdPeers.awaitsVoterCheck;
  }

  /** Only after {@link applied}: a member that replays its promotion would judge a past state. */
  #checkPromotion(): void {
    if (this.#isCheckingPromotion) return;
    this.#isCheckingPromotion = true;
    this.#ports.etcdPeers
      .checkNewVoter()
      .then(() => {
        this.#isCheckingPromotion = false;
        this.versionSettled();
        this.reconfigured();
      })
      .catch((error: unknown) => this.#member.fatal(error));
  }

  /** Must be called after each membership change: a promotion can change the attributes. */
  reconfigured(): void {
    const { cluster } = this.#member;
    if (cluster.isLearner) this.#ports.etcdPeers.noteLearner();
    if (!this.#isApplied) return;
    if (this.#isPromoted) this.#checkPromotion();
    else if (
      cluster.member(cluster.localId) !== undefined &&
      !this.#isListed() &&
      this.#options.attributes.clientURLs.length === 0
    )
      this.#publish();
  }

  /** A member that is new to its cluster catches up first, so that it can judge the present state. */
  #join(): void {
    const check = async (): Promise<void> => {
      const { version, isAlone, isLearner } = this.#member.cluster;
      checkServerVersion(version, isAlone);
      if (!isLearner) await this.#ports.etcdPeers.checkNewVoter();
      this.#publish();
    };
    this.#member.linearizable({
      run: () => void check().catch((error: unknown) => this.#member.fatal(error)),
      fail: (error) => this.#retry(error, () => this.#join()),
    });
  }

  #publish(): void {
    if (this.#isStopped) return;
    const { name, clientURLs } = this.#attributes;
    const memberAttributes = { name, clientUrls: [...clientURLs] };
    const memberID = this.#member.cluster.localId;
    this.#member.propose('clusterMemberAttrSet', { memberID, memberAttributes }, ({ error }) => {
      if (error === undefined) this.#markApplied();
      else if (!this.#isDone())
        this.#retry(error, () => (this.#isDone() ? undefined : this.#publish()));
    });
  }

  #retry(error: unknown, again: () => void): void {
    if (this.#isStopped) return;
    const { scheduler, logger } = this.#ports;
    const fields = { ...this.#fields(), error };
    logger.warn('failed to publish local member to cluster through raft', fields);
    scheduler.after(RETRY_MS, again);
  }

  /** Only a learner may go without client URLs: they show that a voter has run, and had data. */
  get #attributes(): Attributes {
    const { attributes, listenClientUrls } = this.#options;
    if (attributes.clientURLs.length > 0 || this.#member.cluster.isLearner) return attributes;
    return { ...attributes, clientURLs: urlTexts(listenClientUrls ?? []) };
  }

  #isListed(): boolean {
    const { cluster } = this.#member;
    const own = cluster.member(cluster.localId);
    return own !== undefined && attributesText(own) === attributesText(this.#attributes);
  }

  #isDone(): boolean {
    return this.#isApplied && this.#isListed();
  }

  /**
   * Must be called after a snapshot install. If the snapshot already contains the attributes, their
   * entry is never applied locally, so the proposal would not complete.
   */
  stateReplaced(): void {
    if (!this.#isApplied && this.#isListed()) this.#markApplied();
    else this.reconfigured();
  }

  /** Must be called whenever the cluster version may have been set, which `published` waits for. */
  versionSettled(): void {
    if (this.#isApplied && !this.#isPromoted && this.#member.cluster.version !== undefined)
      this.#resolve();
  }

  stop(): void {
    this.#isStopped = true;
  }

  #markApplied(): void {
    this.#isApplied = true;
    this.#resolveApplied();
    const fields = this.#fields();
    this.#ports.logger.info('published local member to cluster through raft', fields);
    this.versionSettled();
    this.reconfigured();
  }

  #fields(): LogFields {
    const { id, localId } = this.#member.cluster;
    return {
      'local-member-id': hexId(localId),
      'local-member-attributes': attributesText(this.#attributes),
      'cluster-id': hexId(id),
      'publish-timeout': goDurationText(this.#options.requestTimeoutMs),
    };
  }
}
