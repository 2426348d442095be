import type { Config } from '../../member/config/config.ts';
import type { ListenPoint } from '../../member/config/listen-points.ts';
import type { DialTlsConfig } from '../../member/config/tls/peer-tls-config.ts';
import type { TlsConfig } from '../../member/config/tls/tls-config.ts';
import type { ClientDiscovery } from '../../server/client/discover-endpoints.ts';
import type { KeepAliveRules } from '../../server/client/keep-alive.ts';
import type { ProxyOptions } from './proxy.ts';

/** The configuration of `etcd-ts grpc-proxy start`. */
export interface ProxyConfig extends Http2Limits {
  /** Ports to listen on: for clients first, then the one for monitoring, if there is one. */
  readonly points: readonly ListenPoint[];
  readonly tls: TlsConfig | undefined;
  readonly cluster: ClusterConfig;
  readonly proxy: Omit<ProxyOptions, 'hostName'>;
}

/** Limits for the connections of clients. */
type Http2Limits = Pick<
  Config,
  | 'maxConcurrentStreams'
  | 'grpcKeepaliveMinTimeMs'
  | 'grpcKeepaliveIntervalMs'
  | 'grpcKeepaliveTimeoutMs'
>;

/** How the proxy reaches its cluster. */
export interface ClusterConfig {
  readonly endpoints: readonly string[];
  /** The domain whose SRV records name the endpoints; `endpoints` are used when it has none. */
  readonly discovery: ClientDiscovery | undefined;
  /** Interval at which endpoints are synced from the member list; 0 disables. */
  readonly syncIntervalMs: number;
  readonly tls: DialTlsConfig | undefined;
  readonly keepAlive: KeepAliveRules | undefined;
  /** The memory for calls that wait for a connection. */
  readonly waitingBytesMax: number;
  /** Largest message to a member. */
  readonly maxRequestBytes: number;
  /** Largest message from a member. */
  readonly responseBytesMax: number;
}
