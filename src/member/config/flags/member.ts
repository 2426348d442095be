/** Flags of the member itself: identity, storage, limits, listeners. */
import { flag, ownFlag } from '../flag.ts';
import {
  bool,
  duration,
  durationWithUnit,
  int,
  inUnit,
  text,
  uint,
  uint32,
  urls,
} from '../kinds.ts';
import { parseUrlList } from '../member-url.ts';

const CLIENT = 'http://localhost:2379';
const PEER = 'http://localhost:2380';

const NO_BBOLT = 'the backend is LevelDB';
const FIXED_TIMEOUTS = 'peer connections have fixed timeouts of 5s';

export const MEMBER_FLAGS = {
  name: flag(text, 'default', 'Name of this member. Must be unique in the cluster.'),
  'data-dir': flag(
    text,
    '',
    'Path to the data directory. If empty, <name>.etcd in the working directory.',
  ),
  'wal-dir': flag(
    text,
    '',
    'Path to a separate directory for the write-ahead log (WAL), for example on a faster disk. If empty, member/wal in the data directory.',
  ),
  'snapshot-count': flag(
    uint,
    10_000,
    'Number of applied Raft entries after which a snapshot is taken and the Raft log is truncated. Large entries cause a snapshot sooner.',
  ),
  'snapshot-catchup-entries': flag(
    uint,
    5_000,
    'If set, a follower that lags by more Raft entries than this before the last snapshot receives a snapshot. If unset, it catches up from the WAL where that is cheaper.',
  ),
  'heartbeat-interval': flag(
    inUnit('milliseconds'),
    100,
    "Interval between the leader's heartbeats, in milliseconds.",
  ),
  'election-timeout': flag(
    inUnit('milliseconds'),
    1_000,
    'How long a follower waits without a heartbeat before it starts an election, in milliseconds. At least 5 times --heartbeat-interval, and at most 50000.',
  ),
  'initial-election-tick-advance': flag(
    bool,
    true,
    'Shorten the first election timeout after startup, so that a restarted cluster elects a leader sooner.',
  ),
  'listen-peer-urls': flag(
    urls(PEER),
    parseUrlList(PEER),
    'URLs on which to listen for other members.',
  ),
  'listen-client-urls': flag(
    urls(CLIENT),
    parseUrlList(CLIENT),
    'URLs on which to listen for clients, both gRPC and HTTP. The host is an IP address or localhost; 0.0.0.0 means all addresses.',
  ),
  'listen-client-http-urls': flag(
    urls(''),
    [],
    'URLs on which to listen for HTTP clients. If set, --listen-client-urls serves only gRPC.',
  ),
  'max-snapshots': flag(uint, 5, 'Deprecated. Number of .snap files to keep. 0 keeps all.'),
  'max-wals': flag(
    uint,
    5,
    'Number of WAL segment files to keep; those needed for recovery always stay. A follower that was away catches up from them. 0 keeps all.',
  ),
  'quota-backend-bytes': flag(
    inUnit('bytes', int),
    0,
    'Database size in bytes at which the NOSPACE alarm is raised and puts are rejected. 0 means 2 GiB; a negative value disables the quota.',
  ),
  'backend-bbolt-freelist-type': flag(text, 'map', "Freelist type of etcd's bbolt backend.", {
    ignored: NO_BBOLT,
  }),
  'backend-batch-interval': flag(
    duration,
    0,
    'Maximum time before applied writes are committed to the backend. They are already durable in the WAL. 0 means 1s, or 100ms with --wal-dir.',
  ),
  'backend-batch-limit': flag(
    int,
    0,
    'Number of buffered operations at which they are committed to the backend. 0 means 10000.',
  ),
  'write-db-at-stop-timeout': ownFlag(
    durationWithUnit(),
    7_000,
    'Time allowed at shutdown for writing member/snap/db, the database file that lets etcd start on this data directory. 0 skips the file.',
  ),
  'write-db-interval': ownFlag(
    durationWithUnit(),
    0,
    'Interval at which a running member rewrites member/snap/db, for backup scripts that copy that file. 0 disables.',
  ),
  'max-txn-ops': flag(uint, 128, 'Maximum number of operations in one transaction.'),
  'max-request-bytes': flag(
    inUnit('bytes'),
    1_572_864,
    'Maximum size of a client request, in bytes. A gRPC message is also limited to 256 MiB.',
  ),
  'max-concurrent-streams': flag(
    uint32,
    4_294_967_295,
    'Maximum number of concurrent gRPC streams on one client connection.',
  ),
  'grpc-keepalive-min-time': flag(
    duration,
    5_000,
    "Minimum interval between a client's keepalive pings. Clients that ping more often are disconnected. 0 means 5m.",
  ),
  'grpc-keepalive-interval': flag(
    duration,
    7_200_000,
    'Idle time after which the server sends a keepalive ping to a client. If this or --grpc-keepalive-timeout is 0, both use their defaults.',
  ),
  'grpc-keepalive-timeout': flag(
    duration,
    20_000,
    'How long the server waits for a client to acknowledge a keepalive ping before it closes the connection.',
  ),
  'socket-reuse-port': flag(
    bool,
    false,
    'Set SO_REUSEPORT on listeners, so that other processes can bind the same ports.',
    {
      yaml: 'socket-options.reuse-port',
    },
  ),
  'socket-reuse-address': flag(
    bool,
    false,
    'Set SO_REUSEADDR on listeners. Node.js always sets it, with or without this flag.',
    {
      yaml: 'socket-options.reuse-address',
    },
  ),
  'enable-grpc-gateway': flag(
    bool,
    true,
    'Also serve the v3 API as JSON over HTTP, at /v3/ (the gRPC gateway).',
  ),
  'raft-read-timeout': flag(duration, 5_000, 'Read timeout of peer connections.', {
    ignored: FIXED_TIMEOUTS,
    yaml: false,
  }),
  'raft-write-timeout': flag(duration, 5_000, 'Write timeout of peer connections.', {
    ignored: FIXED_TIMEOUTS,
    yaml: false,
  }),
} as const;
