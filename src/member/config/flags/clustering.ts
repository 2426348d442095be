/** Flags of bootstrap, discovery and the cluster. */
import { flag, ownFlag } from '../flag.ts';
import { quoted } from '../go-values.ts';
import { bool, choice, duration, fail, int, type Kind, strings, text, urls } from '../kinds.ts';
import { parseUrlList } from '../member-url.ts';
import { choiceHint } from '../value-hints.ts';

const CLIENT = 'http://localhost:2379';
const PEER = 'http://localhost:2380';

const V2_STAGES = ['write-only', 'write-only-skip-check', 'write-only-drop-data', 'gone'];

/** etcd 3.6 accepts any string in YAML, since it ignores the value. */
const v2Stage: Kind<string> = {
  ...text,
  parse: (given) => (V2_STAGES.includes(given) ? given : fail(`invalid value ${quoted(given)}`)),
  fromYaml: (value) => text.fromYaml(value),
  hint: (given) => choiceHint(V2_STAGES, given),
};

export const CLUSTERING_FLAGS = {
  'initial-advertise-peer-urls': flag(
    urls(PEER),
    parseUrlList(PEER),
    'URLs at which the other members reach this member. Must match its entry in --initial-cluster.',
  ),
  'advertise-client-urls': flag(
    urls(CLIENT, 'none'),
    parseUrlList(CLIENT),
    'URLs at which clients reach this member, as published in the member list. Required with --listen-client-urls. With "none", a learner publishes no URL, and a voter its listen URLs.',
  ),
  'initial-cluster': flag(
    text,
    `default=${PEER}`,
    'All members at bootstrap, as name=peer-URL pairs. Used only while the member has no data. If only --name is set, the member forms a cluster by itself.',
  ),
  'initial-cluster-state': flag(
    choice(['new', 'existing']),
    'new',
    'What a member without data does: "new" bootstraps a cluster, "existing" joins a running one after etcdctl member add.',
  ),
  'initial-cluster-token': flag(
    text,
    'etcd-cluster',
    'String from which the cluster and member IDs are derived at bootstrap. Give each cluster its own, so that their members cannot be mixed up.',
  ),
  'strict-reconfig-check': flag(
    bool,
    true,
    'Reject membership changes that would leave the cluster without a quorum.',
  ),
  'pre-vote': flag(
    bool,
    true,
    'Use the Raft pre-vote phase, so that a member that returns from a network partition does not force an election.',
  ),
  'leader-priority': ownFlag(
    int,
    0,
    'A leader transfers leadership to a healthy voter with a higher priority. A negative value keeps leadership away from this member, but never prevents its election.',
  ),
  'auto-compaction-mode': flag(
    text,
    'periodic',
    'How --auto-compaction-retention is read: "periodic" keeps a span of time, "revision" keeps a number of revisions.',
  ),
  'auto-compaction-retention': flag(
    text,
    '0',
    'Key history that automatic compaction keeps: a number of hours or a duration such as 30m in periodic mode, a number of revisions in revision mode. 0 disables automatic compaction.',
  ),
  'v2-deprecation': flag(
    v2Stage,
    'write-only',
    'Deprecated. With write-only-skip-check, the member starts on an etcd data directory that still holds v2 keys, and drops them. The other values (write-only, write-only-drop-data, gone) change nothing.',
  ),
  discovery: flag(
    text,
    '',
    'URL of this cluster at a v2 discovery service. Replaces --initial-cluster.',
  ),
  'discovery-proxy': flag(
    text,
    '',
    'HTTP proxy for requests to the v2 discovery service. Not implemented: a start that needs that service fails, and any other start ignores this flag.',
  ),
  'discovery-fallback': flag(
    choice(['exit', 'proxy']),
    'exit',
    'What to do if the cluster at --discovery already has all its members: "exit", or "proxy" to run as a v2 proxy.',
  ),
  'discovery-srv': flag(
    text,
    '',
    'Domain whose DNS SRV records list the initial members. Replaces --initial-cluster.',
  ),
  'discovery-srv-name': flag(
    text,
    '',
    'Suffix for the SRV service names, to tell apart clusters in one domain: "x" looks up _etcd-server-x and _etcd-server-ssl-x.',
  ),
  'discovery-token': flag(
    text,
    '',
    'Token that identifies this cluster at the v3 discovery service.',
    {
      yaml: 'discovery-config.token',
    },
  ),
  'discovery-endpoints': flag(
    strings,
    [],
    'Client endpoints of the etcd cluster that acts as the v3 discovery service. Replaces --initial-cluster, and requires --discovery-token.',
    {
      yaml: 'discovery-config.client.endpoints',
    },
  ),
  'discovery-dial-timeout': flag(
    duration,
    2_000,
    'Timeout for connecting to the v3 discovery service.',
    {
      yaml: 'discovery-config.client.dial-timeout',
    },
  ),
  'discovery-request-timeout': flag(
    duration,
    5_000,
    'Timeout for each request to the v3 discovery service.',
    {
      yaml: 'discovery-config.client.request-timeout',
    },
  ),
  'discovery-keepalive-time': flag(
    duration,
    2_000,
    'Idle time after which a keepalive ping is sent to the v3 discovery service. 0 disables pings.',
    {
      yaml: 'discovery-config.client.keepalive-time',
    },
  ),
  'discovery-keepalive-timeout': flag(
    duration,
    6_000,
    'How long to wait for the v3 discovery service to acknowledge a keepalive ping.',
    {
      yaml: 'discovery-config.client.keepalive-timeout',
    },
  ),
  'discovery-insecure-transport': flag(
    bool,
    true,
    'Connect to the v3 discovery service without TLS, unless an https endpoint or another discovery flag asks for TLS.',
    {
      yaml: 'discovery-config.client.secure.insecure-transport',
    },
  ),
  'discovery-insecure-skip-tls-verify': flag(
    bool,
    false,
    'Do not verify the TLS certificate of the v3 discovery service. For testing only.',
    {
      yaml: 'discovery-config.client.secure.insecure-skip-tls-verify',
    },
  ),
  'discovery-cert': flag(
    text,
    '',
    'Path to the client certificate (PEM) presented to the v3 discovery service.',
    {
      yaml: 'discovery-config.client.secure.cert',
    },
  ),
  'discovery-key': flag(text, '', 'Path to the private key (PEM) for --discovery-cert.', {
    yaml: 'discovery-config.client.secure.key',
  }),
  'discovery-cacert': flag(
    text,
    '',
    'Path to the CA bundle (PEM) used to verify the v3 discovery service.',
    {
      yaml: 'discovery-config.client.secure.cacert',
    },
  ),
  'discovery-user': flag(
    text,
    '',
    'User to authenticate as at the v3 discovery service: name, or name:password.',
    {
      yaml: 'discovery-config.client.auth.username',
    },
  ),
  'discovery-password': flag(text, '', 'Password for --discovery-user.', {
    yaml: 'discovery-config.client.auth.password',
  }),
} as const;
