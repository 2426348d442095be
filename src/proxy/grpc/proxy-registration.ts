/**
 * Registers this proxy for discovery by clients and other proxies, and tracks all registered
 * proxies. Each has a key under a common prefix, attached to a lease that it keeps alive. The
 * format is that of etcd's client library (`naming/endpoints`).
 */
import { latin1 } from '../../base/bytes.ts';
import { KVService } from '../../pb/index.ts';
import { PrefixFollower, type PrefixFollowerPorts } from './prefix-follower.ts';
import { type ProxyRecord, proxyKey, proxyValue, readProxyValue } from './proxy-record.ts';
import { ProxySession, type SessionPorts } from './session.ts';
import { ask } from './upstream.ts';

export interface RegistrationOptions extends ProxyRecord {
  readonly prefix: string;
  readonly ttlS: number;
}

export class ProxyRegistration {
  readonly #session: ProxySession;
  readonly #follower: PrefixFollower;
  readonly #proxies = new Map<string, ProxyRecord>();

  constructor(options: RegistrationOptions, ports: SessionPorts & PrefixFollowerPorts) {
    const { prefix, ttlS, address, name } = options;
    this.#session = new ProxySession(ttlS, ports, async (lease) => {
      const put = { key: proxyKey(prefix, address), value: proxyValue({ address, name }), lease };
      await ask(ports.upstream, KVService.methods.Put, put);
      ports.logger.info('registered session with lease', { addr: address, 'lease-ttl': ttlS });
    });
    this.#follower = new PrefixFollower(`${prefix}/`, ports, {
      onReset: () => this.#proxies.clear(),
      onPut: ({ key, value }) => this.#set(key, readProxyValue(value)),
      onDelete: (key) => this.#set(key, undefined),
    });
  }

  /** The registered proxies, in the order of their keys. */
  get all(): readonly ProxyRecord[] {
    return [...this.#proxies].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, proxy]) => proxy);
  }

  start(): void {
    this.#session.start();
    this.#follower.start();
  }

  /** Removes this proxy's key at once. */
  stop(): Promise<void> {
    this.#follower.stop();
    return this.#session.stop();
  }

  #set(key: Uint8Array, proxy: ProxyRecord | undefined): void {
    if (proxy === undefined) this.#proxies.delete(latin1(key));
    else this.#proxies.set(latin1(key), proxy);
  }
}
