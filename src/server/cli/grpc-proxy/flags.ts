/** The flags of `etcd-ts grpc-proxy start`, with etcd's names and defaults. */
import type { CommandFlag } from '../cobra/flag.ts';

const PORT_FLAGS: readonly CommandFlag[] = [
  text('listen-addr', 'address that clients connect to', '127.0.0.1:23790'),
  text('metrics-addr', 'URL of one more port, for health and metrics only'),
  text('cert-file', 'certificate of the proxy'),
  text('key-file', 'key of that certificate'),
  text('trusted-ca-file', 'authorities that certificates of clients must come from'),
  text('client-crl-file', 'certificates of clients that are revoked'),
  { name: 'auto-tls', type: 'bool', about: 'make a certificate for the proxy' },
  {
    name: 'self-signed-cert-validity',
    type: 'uint',
    about: 'years that it is valid',
    defaultText: '1',
  },
  {
    name: 'listen-cipher-suites',
    type: 'strings',
    about: 'cipher suites between clients and proxy',
  },
  text('tls-min-version', 'lowest TLS version of clients: TLS1.2 or TLS1.3', 'TLS1.2'),
  text('tls-max-version', 'highest TLS version of clients: TLS1.2 or TLS1.3'),
  duration('grpc-keepalive-min-time', 'least time between pings of a client', '5s'),
  duration('grpc-keepalive-interval', 'silence of a client until it is pinged; 0: never', '2h0m0s'),
  duration('grpc-keepalive-timeout', 'time that a client has to answer that', '20s'),
  {
    name: 'max-concurrent-streams',
    type: 'uint32',
    about: 'calls of a client at a time',
    defaultText: '4294967295',
  },
  text('data-dir', 'where certificates that are made here are kept', 'default.proxy'),
];

const CLUSTER_FLAGS: readonly CommandFlag[] = [
  {
    name: 'endpoints',
    type: 'strings',
    about: 'members of the cluster, separated by commas',
    defaultText: '127.0.0.1:2379',
  },
  duration('endpoints-auto-sync-interval', 'how often members are asked for others; 0: never'),
  text('discovery-srv', 'domain whose SRV records name the members'),
  text('discovery-srv-name', 'what follows the names of these records'),
  {
    name: 'insecure-discovery',
    type: 'bool',
    about: 'take members from there that do not prove by TLS to belong to it',
  },
  text('cert', 'certificate that is shown to members; without a common name'),
  text('key', 'key of that certificate'),
  text('cacert', 'authorities that certificates of members must come from'),
  {
    name: 'insecure-skip-tls-verify',
    type: 'bool',
    about: 'take any certificate of members: for tests only',
  },
  duration('dial-keepalive-time', 'silence of a member until it is pinged; 0: never'),
  duration('dial-keepalive-timeout', 'time that a member has to answer that', '20s'),
  { name: 'permit-without-stream', type: 'bool', about: 'ping members without calls, too' },
  {
    name: 'max-send-bytes',
    type: 'int',
    about: 'bytes of a request to a member',
    defaultText: '1572864',
  },
  {
    name: 'max-recv-bytes',
    type: 'int',
    about: 'bytes of an answer of a member',
    defaultText: '2147483647',
  },
];

const PROXY_FLAGS: readonly CommandFlag[] = [
  text('namespace', 'what the keys of clients begin with in the cluster'),
  text(
    'advertise-client-url',
    'address that clients are told, in place of those of members',
    '127.0.0.1:23790',
  ),
  text('resolver-prefix', 'where proxies of the same cluster register'),
  { name: 'resolver-ttl', type: 'int', about: 'seconds until a proxy that is gone is forgotten' },
  {
    name: 'experimental-serializable-ordering',
    type: 'bool',
    about: 'no serializable read is older than what clients have seen',
  },
  text(
    'experimental-leasing-prefix',
    'claim keys below this prefix, to answer linearizable reads from memory',
  ),
  { name: 'experimental-enable-grpc-logging', type: 'bool', about: 'not built: ignored' },
  { name: 'enable-pprof', type: 'bool', about: 'not built: ignored' },
  { name: 'debug', type: 'bool', about: 'log more' },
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
