/** The flags of `etcd-ts grpc-proxy start`, with etcd's names and defaults. */
import type { CommandFlag } from '../../../cli/cobra/flag.ts';

const PORT_FLAGS: readonly CommandFlag[] = [
  text('listen-addr', 'host:port on which to listen for clients', '127.0.0.1:23790'),
  text('metrics-addr', 'Additional URL on which to serve only metrics and health'),
  text('cert-file', 'Path to the TLS certificate (PEM) that the proxy presents to clients'),
  text('key-file', 'Path to the private key (PEM) of the certificate presented to clients'),
  text(
    'trusted-ca-file',
    'Path to the CA bundle (PEM) used to verify client certificates. If set, clients must present one',
  ),
  text('client-crl-file', 'Path to a certificate revocation list (CRL) for client certificates'),
  {
    name: 'auto-tls',
    type: 'bool',
    about: 'Generate a self-signed certificate to present to clients',
  },
  {
    name: 'self-signed-cert-validity',
    type: 'uint',
    about: 'Validity of the generated certificate, in years',
    defaultText: '1',
  },
  {
    name: 'listen-cipher-suites',
    type: 'strings',
    about: 'TLS 1.2 cipher suites allowed for clients, comma-separated',
  },
  text('tls-min-version', 'Minimum TLS version for clients: TLS1.2 or TLS1.3', 'TLS1.2'),
  text('tls-max-version', 'Maximum TLS version for clients: TLS1.2 or TLS1.3'),
  duration(
    'grpc-keepalive-min-time',
    "Minimum interval between a client's keepalive pings. Clients that ping more often are disconnected",
    '5s',
  ),
  duration(
    'grpc-keepalive-interval',
    'Idle time after which the proxy sends a keepalive ping to a client. 0 means the default',
    '2h0m0s',
  ),
  duration(
    'grpc-keepalive-timeout',
    'How long the proxy waits for a client to acknowledge a keepalive ping',
    '20s',
  ),
  {
    name: 'max-concurrent-streams',
    type: 'uint32',
    about: 'Maximum number of concurrent gRPC streams on one client connection',
    defaultText: '4294967295',
  },
  text('data-dir', 'Directory in which the generated certificate is stored', 'default.proxy'),
];

const CLUSTER_FLAGS: readonly CommandFlag[] = [
  {
    name: 'endpoints',
    type: 'strings',
    about: 'Cluster to forward to, as comma-separated client endpoints',
    defaultText: '127.0.0.1:2379',
  },
  duration(
    'endpoints-auto-sync-interval',
    "Interval at which the endpoints are refreshed from the cluster's member list. 0 disables",
  ),
  text('discovery-srv', "Domain whose DNS SRV records list the cluster's client endpoints"),
  text(
    'discovery-srv-name',
    'Suffix for the SRV service names, to tell apart clusters in one domain',
  ),
  {
    name: 'insecure-discovery',
    type: 'bool',
    about:
      'Use discovered endpoints without checking that their TLS certificates are valid for the domain',
  },
  text(
    'cert',
    'Path to the client certificate (PEM) that the proxy presents to members. It must have no common name (CN)',
  ),
  text('key', 'Path to the private key (PEM) of the certificate presented to members'),
  text('cacert', "Path to the CA bundle (PEM) used to verify the members' certificates"),
  {
    name: 'insecure-skip-tls-verify',
    type: 'bool',
    about: "Do not verify the members' certificates. For testing only",
  },
  duration(
    'dial-keepalive-time',
    'Idle time after which the proxy sends a keepalive ping to a member. 0 disables',
  ),
  duration(
    'dial-keepalive-timeout',
    'How long the proxy waits for a member to acknowledge a keepalive ping',
    '20s',
  ),
  {
    name: 'permit-without-stream',
    type: 'bool',
    about: 'Send keepalive pings to members even when no request is in flight',
  },
  {
    name: 'max-send-bytes',
    type: 'int',
    about: 'Maximum size of a request to a member, in bytes',
    defaultText: '1572864',
  },
  {
    name: 'max-recv-bytes',
    type: 'int',
    about: 'Maximum size of a response from a member, in bytes',
    defaultText: '2147483647',
  },
];

const PROXY_FLAGS: readonly CommandFlag[] = [
  text(
    'namespace',
    'Prefix that is added to all keys of clients, which then see only that part of the keyspace',
  ),
  text(
    'advertise-client-url',
    'Address of this proxy in the member list that clients receive',
    '127.0.0.1:23790',
  ),
  text(
    'resolver-prefix',
    'Key prefix under which proxies register, so that each lists all of them as members',
  ),
  {
    name: 'resolver-ttl',
    type: 'int',
    about: "TTL of this proxy's registration under the resolver prefix, in seconds",
  },
  {
    name: 'experimental-serializable-ordering',
    type: 'bool',
    about: 'Never serve a serializable read from an older revision than clients have already seen',
  },
  text(
    'experimental-leasing-prefix',
    'Key prefix under which the proxy records its ownership of keys, to serve linearizable reads of them from its cache. All writers must use the same prefix',
  ),
  {
    name: 'experimental-enable-grpc-logging',
    type: 'bool',
    about: 'No effect: logging of gRPC requests is not implemented in the proxy',
  },
  {
    name: 'enable-pprof',
    type: 'bool',
    about: 'No effect: profiling is not implemented in the proxy',
  },
  { name: 'debug', type: 'bool', about: 'Log at debug level' },
];

export const START_FLAGS: readonly CommandFlag[] = [
  ...PORT_FLAGS,
  ...CLUSTER_FLAGS,
  ...PROXY_FLAGS,
];

function text(name: string, about: string, defaultText?: string): CommandFlag {
  return { name, type: 'string', about, ...(defaultText === undefined ? {} : { defaultText }) };
}

function duration(name: string, about: string, defaultText?: string): CommandFlag {
  return { ...text(name, about, defaultText), type: 'duration' };
}
