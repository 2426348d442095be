/** One member, as the command line program and the library run it. The phases are in `start/`. */
import type { MemberId } from '../base/ids.ts';
import type { Config } from '../member/config/config.ts';
import type { NameResolver } from '../member/config/name-resolver.ts';
import { awaitReadIndex } from '../member/runtime/tasks/async-calls.ts';
import type { BoundPoints } from '../server/net/member-listeners.ts';
import { dnsResolver } from '../server/platform/dns/dns-resolver.ts';
import type { NamedLogger } from '../server/platform/logging/logger.ts';
import type { Reloadable } from '../server/reload/reloader.ts';
import { Attempt } from './start/attempt.ts';
import { listen } from './start/listen.ts';
import { startMember } from './start/member.ts';
import { type PlanOptions, plan } from './start/plan.ts';
import { type Prepared, prepare } from './start/prepare.ts';
import { replaceCorruptMember } from './start/replace-corrupt.ts';
import { type Served, serve } from './start/serve.ts';
import { openDataDirectory } from './start/storage.ts';

export interface StartOptions extends Partial<Omit<PlanOptions, 'replacement'>> {
  readonly names?: NameResolver;
  /** Makes a start that waits, such as for a quorum, reject with the signal's reason. */
  readonly signal?: AbortSignal;
}

export class Server {
  /** Rejects when the member cannot continue. The owner must then call {@link stop}, or exit. */
  readonly failed: Promise<never>;
  readonly reloadable: Reloadable;
  readonly #served: Served;

  /** Resolves when the member serves clients. If it rejects, nothing is left open. */
  static async start(
    config: Config,
    logger: NamedLogger,
    {
      names = dnsResolver,
      signal,
      isTemporary = false,
      hasUnusedPeerPort = false,
    }: StartOptions = {},
  ): Promise<Server> {
    const prepared = await prepare(config, logger, names);
    const options = { isTemporary, hasUnusedPeerPort };
    try {
      return new Server(await runPhases(prepared, signal, options));
    } catch (error) {
      const replacement = await replaceCorruptMember(prepared, error);
      return new Server(await runPhases(prepared, signal, { ...options, replacement }));
    }
  }

  private constructor(served: Served) {
    this.failed = served.attempt.failed;
    this.reloadable = served.services;
    this.#served = served;
  }

  get id(): MemberId {
    return this.#served.member.raft.id;
  }

  /** As far as this member knows; see {@link confirmedLeader}. */
  get isLeader(): boolean {
    return this.#served.member.raft.isLeader;
  }

  /** The memory of the key index, the value cache and the raft log. */
  get liveBytes(): number {
    const { store, raft } = this.#served.member;
    const { index, valueCache } = store.memoryBytes;
    return index + valueCache + raft.logBytes;
  }

  /** The client connections of all threads. The main thread has their watchers. */
  get connections(): number {
    const { listeners, services } = this.#served;
    return listeners.connections + services.threads.connections;
  }

  get access(): BoundPoints & { readonly isAuthEnabled: boolean } {
    const { listeners, member } = this.#served;
    return { ...listeners.bound, isAuthEnabled: member.auth.isEnabled };
  }

  /** Resolves to the leader once a quorum has confirmed it; rejects as a linearizable read does. */
  async confirmedLeader(): Promise<MemberId> {
    const { member } = this.#served;
    await awaitReadIndex(member);
    return member.raft.leader;
  }

  announce(): void {
    this.#served.listeners.announce();
  }

  /** Breaks all connections now, and fails with `reason`. {@link stop} then only releases resources. */
  crash(reason: Error): void {
    const { listeners, transport, attempt, member } = this.#served;
    listeners.dropConnections();
    // After a crash, a failure to close is irrelevant.
    transport.stop().catch(() => undefined);
    attempt.isCrash = true;
    member.fatal(reason);
  }

  /** Lets calls in flight complete, writes the state to disk, and closes ports, threads and files. */
  stop(): Promise<void> {
    return this.#served.attempt.stack.close();
  }
}

async function runPhases(
  prepared: Prepared,
  signal: AbortSignal | undefined,
  options: PlanOptions,
): Promise<Served> {
  signal?.throwIfAborted();
  const attempt = new Attempt();
  const abort = (): void => attempt.fail(signal?.reason);
  signal?.addEventListener('abort', abort);
  try {
    const listening = await listen(prepared, attempt);
    const planned = await plan(listening, options);
    const stored = await openDataDirectory(planned);
    const joined = await startMember(stored);
    return await serve(joined);
  } catch (error) {
    await attempt.stack.close().catch((closeError: unknown) => {
      prepared.logger.warn('failed to clean up after an aborted start', { error: closeError });
    });
    throw error;
  } finally {
    signal?.removeEventListener('abort', abort);
  }
}
