/** The v3 discovery protocol: a registry stored in another etcd cluster, with etcd's key layout. */

import { posix } from 'node:path';
import { RpcError } from '../../grpc/index.ts';
import type { V3DiscoveryConfig } from '../../member/config/discovery-config.ts';
import type { Registration } from '../../member/first-start/initial-plan.ts';
import {
  AuthenticateRequest,
  AuthService,
  KeyValue,
  KVService,
  type MethodDescriptor,
  PutRequest,
  RangeRequest,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
  WatchService,
} from '../../pb/index.ts';
import type { ClusterClient } from '../client/cluster-client.ts';
import { DiscoveryError } from './errors.ts';
import type { Registrations, Registry } from './registry.ts';

const ROOT = '/_etcd/registry';

export class EtcdRegistry implements Registry {
  readonly #client: ClusterClient;
  readonly #config: Pick<V3DiscoveryConfig, 'token' | 'requestTimeoutMs' | 'user'>;
  /** Request metadata with the auth token; undefined until authenticated. */
  #login: Readonly<Record<string, string>> | undefined;

  /** Takes ownership of `client`: `close` closes it. */
  constructor(
    client: ClusterClient,
    config: Pick<V3DiscoveryConfig, 'token' | 'requestTimeoutMs' | 'user'>,
  ) {
    this.#client = client;
    this.#config = config;
  }

  async size(): Promise<string | undefined> {
    const key = this.#key('_config/size');
    const { kvs } = await this.#call(KVService.methods.Range, RangeRequest.create({ key }));
    return kvs[0] && textOf(KeyValue.decode(kvs[0]).value);
  }

  async members(): Promise<Registrations> {
    const range = RangeRequest.create(this.#members);
    const { kvs, header } = await this.#call(KVService.methods.Range, range);
    const members = kvs
      .map((kv) => KeyValue.decode(kv))
      .sort((a, b) => a.createRevision - b.createRevision)
      .map(({ key, value }) => ({ id: posix.basename(textOf(key)), peers: textOf(value) }));
    return { members, revision: header?.revision ?? 0 };
  }

  async register({ id, peers }: Registration): Promise<void> {
    const put = PutRequest.create({ key: this.#key(`members/${id}`), value: Buffer.from(peers) });
    await this.#call(KVService.methods.Put, put);
  }

  async change(revision: number): Promise<void> {
    const createRequest = WatchCreateRequest.create({
      ...this.#members,
      startRevision: revision + 1,
    });
    // A member without a leader would accept the watch and never report anything.
    const metadata = { ...(await this.#authMetadata()), hasleader: 'true' };
    await new Promise<void>((resolve, reject) => {
      const watch = this.#client.open(
        WatchService.methods.Watch.path,
        { metadata },
        {
          onMessage: (message) => {
            const { events, canceled, compactRevision, cancelReason } =
              WatchResponse.decode(message);
            if (events.length === 0 && !canceled) return;
            watch.cancel();
            if (canceled && compactRevision === 0) reject(new RpcError('Unknown', cancelReason));
            else resolve();
          },
          onEnd: (failure) =>
            reject(new RpcError(failure?.code ?? 'Unavailable', failure?.message ?? 'EOF')),
        },
      );
      watch.send(WatchRequest.encode(WatchRequest.create({ createRequest })));
    });
  }

  close(): void {
    this.#client.close();
  }

  /** Range of the keys of all members. */
  get #members(): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
    // `0` is the character after `/`, so this is the end of all keys that begin with `members/`.
    return { key: this.#key('members/'), rangeEnd: this.#key('members0') };
  }

  #key(name: string): Uint8Array {
    return Buffer.from(posix.join(ROOT, this.#config.token, name));
  }

  async #call<Request, Response>(
    { path, request, response }: MethodDescriptor<Request, Response>,
    message: Request,
  ): Promise<Response> {
    const metadata = await this.#authMetadata();
    const timeoutMs = this.#config.requestTimeoutMs;
    try {
      const options = { metadata, timeoutMs, isRepeatable: true };
      return response.decode(await this.#client.call(path, request.encode(message), options));
    } catch (error) {
      // The token may have expired: the next call logs in again.
      this.#login = undefined;
      throw error;
    }
  }

  async #authMetadata(): Promise<Readonly<Record<string, string>>> {
    this.#login ??= await this.#logIn();
    return this.#login;
  }

  async #logIn(): Promise<Readonly<Record<string, string>>> {
    const { user, requestTimeoutMs: timeoutMs } = this.#config;
    if (user === undefined) return {};
    const { path, response } = AuthService.methods.Authenticate;
    const request = AuthenticateRequest.encode(AuthenticateRequest.create(user));
    try {
      const encoded = await this.#client.call(path, request, { timeoutMs, isRepeatable: true });
      return { token: response.decode(encoded).token };
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      // The cluster has no authentication, so a login is not needed.
      if (error.code === 'FailedPrecondition') return {};
      if (error.code !== 'InvalidArgument') throw error;
      throw new DiscoveryError('DISCOVERY_LOGIN', error.message, error);
    }
  }
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString().trim();
}
