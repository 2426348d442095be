/** The gRPC proxy's services and background tasks, without listeners or sockets. */

import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { RunningClock } from '../../base/running-time.ts';
import type { ServiceTable } from '../../grpc/index.ts';
import type { ServiceEntry } from '../../member/api/decoded-request.ts';
import { OpenCalls } from '../../member/api/open-calls.ts';
import { BacklogMemory } from '../../mvcc/index.ts';
import { ClusterService, Event, KeyValue, Member, MemberListResponse } from '../../pb/index.ts';
import { AccessChecks } from './access-checks.ts';
import { forwardedTable } from './forwarded.ts';
import { keepAliveService } from './keep-alives.ts';
import { type CacheCounters, type KvPorts, kvService } from './kv-service.ts';
import { Leased } from './leasing/leased.ts';
import { Logins } from './logins.ts';
import { namespaced } from './namespaced.ts';
import { Ordered } from './ordered.ts';
import type { ProxyRecord } from './proxy-record.ts';
import { ProxyRegistration } from './proxy-registration.ts';
import { keysOf, RangeCache } from './range-cache.ts';
import { SharedWatches } from './shared-watches.ts';
import type { Upstream } from './upstream.ts';
import { watchService } from './watch-service.ts';

export interface ProxyOptions {
  /** The memory for responses that wait for slow watch clients. */
  readonly backlogBytesMax: number;
  /** The memory for cached range responses. */
  readonly cacheBytesMax: number;
  /** Prefix that all keys of clients have in the cluster; may be empty. */
  readonly namespace: string;
  /** Whether ranges never return an older revision than clients have already seen. */
  readonly isOrdered: boolean;
  /** The prefix of the claims on leased keys; when it is empty, no key is leased. */
  readonly leasingPrefix: string;
  /**
   * Where clients reach the proxy. When it is empty, clients get the list of the cluster's members
   * instead of the proxies.
   */
  readonly address: string;
  /** Name of the machine that the proxy runs on. */
  readonly hostName: string;
  /** The key prefix and lease TTL for proxy registration; undefined disables it. */
  readonly resolver: { readonly prefix: string; readonly ttlS: number } | undefined;
}

export interface ProxyPorts {
  readonly upstream: Upstream;
  readonly clock: RunningClock;
  readonly scheduler: Pick<Scheduler, 'defer' | 'after' | 'every'>;
  readonly logger: Logger;
}

export class Proxy {
  readonly table: ServiceTable;
  readonly cache: RangeCache;
  readonly watches: SharedWatches;
  readonly cacheCounters: CacheCounters = { hits: 0, misses: 0 };
  /** Watch and keep-alive streams, which are closed when the proxy stops. */
  readonly #calls = new OpenCalls();
  readonly #registration: ProxyRegistration | undefined;
  readonly #leased: Leased | undefined;

  constructor(options: ProxyOptions, ports: ProxyPorts) {
    const { namespace, isOrdered, leasingPrefix, address, hostName, resolver } = options;
    const { clock, scheduler, logger } = ports;
    const inside = namespaced(ports.upstream, namespace);
    const direct = isOrdered ? new Ordered(inside) : inside;
    this.cache = new RangeCache(clock, { bytesMax: options.cacheBytesMax });
    const backlogs = new BacklogMemory(() => options.backlogBytesMax);
    const logins = new Logins();
    this.watches = new SharedWatches({
      logins,
      upstream: direct,
      clock,
      scheduler,
      backlogs,
      onEvent: (event) => this.#invalidateForEvent(event),
    });
    const { cache, cacheCounters: counters, watches } = this;
    const directPorts = { upstream: direct, watches, clock, scheduler, logger };
    if (leasingPrefix !== '') this.#leased = new Leased(leasingPrefix, directPorts);
    const upstream = this.#leased ?? direct;
    if (resolver !== undefined && address !== '') {
      const registered = { ...resolver, address, name: hostName };
      this.#registration = new ProxyRegistration(registered, directPorts);
    }
    const self = [{ address, name: hostName }];
    const proxies = (): typeof self => {
      const known = this.#registration?.all ?? [];
      return known.length === 0 ? self : [...known];
    };
    const access = new AccessChecks(direct, scheduler);
    const isLeased: KvPorts['isLeased'] = (range) => this.#leased?.owned.has(range) === true;
    this.table = new Map([
      ...forwardedTable(upstream),
      logins.service(upstream),
      // Cached responses may be older than what clients have seen, so ordering disables the cache.
      ...(isOrdered ? [] : kvService({ upstream, cache, counters, access, isLeased })),
      watchService({
        upstream: direct,
        watches,
        logins,
        calls: this.#calls,
        backlogs,
        scheduler,
      }),
      keepAliveService(upstream, this.#calls, scheduler),
      ...(address === '' ? [] : [memberListService(proxies)]),
    ]);
  }

  start(): void {
    this.#registration?.start();
    this.#leased?.owned.start();
  }

  async stop(): Promise<void> {
    this.#calls.endAll();
    await Promise.all([this.#registration?.stop(), this.#leased?.owned.stop()]);
  }

  /** A client that has seen a watch event must not then read older data from the cache. */
  #invalidateForEvent(event: Uint8Array): void {
    const { kv } = Event.decode(event);
    if (kv === undefined) return;
    const { key, modRevision } = KeyValue.decode(kv);
    this.cache.invalidate(keysOf(key));
    this.cache.noteChange(modRevision);
  }
}

/**
 * Serves Cluster.MemberList with the proxies in place of the members, so that clients that
 * auto-sync their endpoints keep using proxies. `proxies` returns at least one.
 */
function memberListService(proxies: () => readonly ProxyRecord[]): ServiceEntry {
  return [
    ClusterService.methods.MemberList.path,
    {
      kind: 'unary',
      handler: (call) => {
        const members = proxies().map(({ address, name }) =>
          Member.create({ name, clientURLs: [address] }),
        );
        call.reply(MemberListResponse.encode(MemberListResponse.create({ members })));
      },
    },
  ];
}
