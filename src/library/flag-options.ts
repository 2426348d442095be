// Generated from src/member/config/flags/ by npm run generate. Do not edit.

export interface FlagOptions {
  /** `--name`: Name of this member. Must be unique in the cluster. */
  readonly name?: string | undefined;
  /** `--data-dir`: Path to the data directory. If empty, <name>.etcd in the working directory. */
  readonly dataDir?: string | undefined;
  /** `--wal-dir`: Path to a separate directory for the write-ahead log (WAL), for example on a faster disk. If empty, member/wal in the data directory. */
  readonly walDir?: string | undefined;
  /** `--snapshot-count`: Number of applied Raft entries after which a snapshot is taken and the Raft log is truncated. Large entries cause a snapshot sooner. */
  readonly snapshotCount?: number | undefined;
  /** `--snapshot-catchup-entries`: If set, a follower that lags by more Raft entries than this before the last snapshot receives a snapshot. If unset, it catches up from the WAL where that is cheaper. */
  readonly snapshotCatchupEntries?: number | undefined;
  /** `--heartbeat-interval`: Interval between the leader's heartbeats, in milliseconds. */
  readonly heartbeatInterval?: number | undefined;
  /** `--election-timeout`: How long a follower waits without a heartbeat before it starts an election, in milliseconds. At least 5 times --heartbeat-interval, and at most 50000. */
  readonly electionTimeout?: number | undefined;
  /** `--initial-election-tick-advance`: Shorten the first election timeout after startup, so that a restarted cluster elects a leader sooner. */
  readonly initialElectionTickAdvance?: boolean | undefined;
  /** `--listen-peer-urls`: URLs on which to listen for other members. */
  readonly listenPeerUrls?: string | readonly string[] | undefined;
  /** `--listen-client-urls`: URLs on which to listen for clients, both gRPC and HTTP. The host is an IP address or localhost; 0.0.0.0 means all addresses. */
  readonly listenClientUrls?: string | readonly string[] | undefined;
  /** `--listen-client-http-urls`: URLs on which to listen for HTTP clients. If set, --listen-client-urls serves only gRPC. */
  readonly listenClientHttpUrls?: string | readonly string[] | undefined;
  /** `--max-snapshots`: Deprecated. Number of .snap files to keep. 0 keeps all. */
  readonly maxSnapshots?: number | undefined;
  /** `--max-wals`: Number of WAL segment files to keep; those needed for recovery always stay. A follower that was away catches up from them. 0 keeps all. */
  readonly maxWals?: number | undefined;
  /** `--quota-backend-bytes`: Database size in bytes at which the NOSPACE alarm is raised and puts are rejected. 0 means 2 GiB; a negative value disables the quota. */
  readonly quotaBackendBytes?: number | undefined;
  /** `--backend-batch-interval`: Maximum time before applied writes are committed to the backend. They are already durable in the WAL. 0 means 1s, or 100ms with --wal-dir. */
  readonly backendBatchInterval?: string | undefined;
  /** `--backend-batch-limit`: Number of buffered operations at which they are committed to the backend. 0 means 10000. */
  readonly backendBatchLimit?: number | undefined;
  /** `--write-db-at-stop-timeout`: Time allowed at shutdown for writing member/snap/db, the database file that lets etcd start on this data directory. 0 skips the file. */
  readonly writeDbAtStopTimeout?: string | undefined;
  /** `--write-db-interval`: Interval at which a running member rewrites member/snap/db, for backup scripts that copy that file. 0 disables. */
  readonly writeDbInterval?: string | undefined;
  /** `--max-txn-ops`: Maximum number of operations in one transaction. */
  readonly maxTxnOps?: number | undefined;
  /** `--max-request-bytes`: Maximum size of a client request, in bytes. A gRPC message is also limited to 256 MiB. */
  readonly maxRequestBytes?: number | undefined;
  /** `--max-concurrent-streams`: Maximum number of concurrent gRPC streams on one client connection. */
  readonly maxConcurrentStreams?: number | undefined;
  /** `--grpc-keepalive-min-time`: Minimum interval between a client's keepalive pings. Clients that ping more often are disconnected. 0 means 5m. */
  readonly grpcKeepaliveMinTime?: string | undefined;
  /** `--grpc-keepalive-interval`: Idle time after which the server sends a keepalive ping to a client. If this or --grpc-keepalive-timeout is 0, both use their defaults. */
  readonly grpcKeepaliveInterval?: string | undefined;
  /** `--grpc-keepalive-timeout`: How long the server waits for a client to acknowledge a keepalive ping before it closes the connection. */
  readonly grpcKeepaliveTimeout?: string | undefined;
  /** `--socket-reuse-port`: Set SO_REUSEPORT on listeners, so that other processes can bind the same ports. */
  readonly socketReusePort?: boolean | undefined;
  /** `--socket-reuse-address`: Set SO_REUSEADDR on listeners. Node.js always sets it, with or without this flag. */
  readonly socketReuseAddress?: boolean | undefined;
  /** `--enable-grpc-gateway`: Also serve the v3 API as JSON over HTTP, at /v3/ (the gRPC gateway). */
  readonly enableGrpcGateway?: boolean | undefined;
  /** `--initial-advertise-peer-urls`: URLs at which the other members reach this member. Must match its entry in --initial-cluster. */
  readonly initialAdvertisePeerUrls?: string | readonly string[] | undefined;
  /** `--advertise-client-urls`: URLs at which clients reach this member, as published in the member list. Required with --listen-client-urls. With "none", a learner publishes no URL, and a voter its listen URLs. */
  readonly advertiseClientUrls?: string | readonly string[] | undefined;
  /** `--initial-cluster`: All members at bootstrap, as name=peer-URL pairs. Used only while the member has no data. If only --name is set, the member forms a cluster by itself. */
  readonly initialCluster?: string | undefined;
  /** `--initial-cluster-state`: What a member without data does: "new" bootstraps a cluster, "existing" joins a running one after etcdctl member add. */
  readonly initialClusterState?: 'new' | 'existing' | undefined;
  /** `--initial-cluster-token`: String from which the cluster and member IDs are derived at bootstrap. Give each cluster its own, so that their members cannot be mixed up. */
  readonly initialClusterToken?: string | undefined;
  /** `--strict-reconfig-check`: Reject membership changes that would leave the cluster without a quorum. */
  readonly strictReconfigCheck?: boolean | undefined;
  /** `--pre-vote`: Use the Raft pre-vote phase, so that a member that returns from a network partition does not force an election. */
  readonly preVote?: boolean | undefined;
  /** `--leader-priority`: A leader transfers leadership to a healthy voter with a higher priority. A negative value keeps leadership away from this member, but never prevents its election. */
  readonly leaderPriority?: number | undefined;
  /** `--auto-compaction-mode`: How --auto-compaction-retention is read: "periodic" keeps a span of time, "revision" keeps a number of revisions. */
  readonly autoCompactionMode?: string | undefined;
  /** `--auto-compaction-retention`: Key history that automatic compaction keeps: a number of hours or a duration such as 30m in periodic mode, a number of revisions in revision mode. 0 disables automatic compaction. */
  readonly autoCompactionRetention?: string | undefined;
  /** `--v2-deprecation`: Deprecated. With write-only-skip-check, the member starts on an etcd data directory that still holds v2 keys, and drops them. The other values (write-only, write-only-drop-data, gone) change nothing. */
  readonly v2Deprecation?: string | undefined;
  /** `--discovery`: URL of this cluster at a v2 discovery service. Replaces --initial-cluster. */
  readonly discovery?: string | undefined;
  /** `--discovery-srv`: Domain whose DNS SRV records list the initial members. Replaces --initial-cluster. */
  readonly discoverySrv?: string | undefined;
  /** `--discovery-srv-name`: Suffix for the SRV service names, to tell apart clusters in one domain: "x" looks up _etcd-server-x and _etcd-server-ssl-x. */
  readonly discoverySrvName?: string | undefined;
  /** `--discovery-token`: Token that identifies this cluster at the v3 discovery service. */
  readonly discoveryToken?: string | undefined;
  /** `--discovery-endpoints`: Client endpoints of the etcd cluster that acts as the v3 discovery service. Replaces --initial-cluster, and requires --discovery-token. */
  readonly discoveryEndpoints?: string | readonly string[] | undefined;
  /** `--discovery-dial-timeout`: Timeout for connecting to the v3 discovery service. */
  readonly discoveryDialTimeout?: string | undefined;
  /** `--discovery-request-timeout`: Timeout for each request to the v3 discovery service. */
  readonly discoveryRequestTimeout?: string | undefined;
  /** `--discovery-keepalive-time`: Idle time after which a keepalive ping is sent to the v3 discovery service. 0 disables pings. */
  readonly discoveryKeepaliveTime?: string | undefined;
  /** `--discovery-keepalive-timeout`: How long to wait for the v3 discovery service to acknowledge a keepalive ping. */
  readonly discoveryKeepaliveTimeout?: string | undefined;
  /** `--discovery-insecure-transport`: Connect to the v3 discovery service without TLS, unless an https endpoint or another discovery flag asks for TLS. */
  readonly discoveryInsecureTransport?: boolean | undefined;
  /** `--discovery-insecure-skip-tls-verify`: Do not verify the TLS certificate of the v3 discovery service. For testing only. */
  readonly discoveryInsecureSkipTlsVerify?: boolean | undefined;
  /** `--discovery-cert`: Path to the client certificate (PEM) presented to the v3 discovery service. */
  readonly discoveryCert?: string | undefined;
  /** `--discovery-key`: Path to the private key (PEM) for --discovery-cert. */
  readonly discoveryKey?: string | undefined;
  /** `--discovery-cacert`: Path to the CA bundle (PEM) used to verify the v3 discovery service. */
  readonly discoveryCacert?: string | undefined;
  /** `--discovery-user`: User to authenticate as at the v3 discovery service: name, or name:password. */
  readonly discoveryUser?: string | undefined;
  /** `--discovery-password`: Password for --discovery-user. */
  readonly discoveryPassword?: string | undefined;
  /** `--cert-file`: Path to the TLS certificate (PEM) that the server presents to clients. */
  readonly certFile?: string | undefined;
  /** `--key-file`: Path to the private key (PEM) for --cert-file. */
  readonly keyFile?: string | undefined;
  /** `--client-cert-auth`: Require clients to present a certificate signed by --trusted-ca-file (mutual TLS, mTLS). With auth enabled, its common name (CN) is the user name. */
  readonly clientCertAuth?: boolean | undefined;
  /** `--client-crl-file`: Path to a certificate revocation list (CRL) for client certificates. */
  readonly clientCrlFile?: string | undefined;
  /** `--client-cert-allowed-cn`: Accept only client certificates that have one of these common names (CN). etcd has only the YAML key. */
  readonly clientCertAllowedCn?: string | readonly string[] | undefined;
  /** `--client-cert-allowed-hostname`: Accept only client certificates that are valid for one of these host names. Cannot be combined with --client-cert-allowed-cn. */
  readonly clientCertAllowedHostname?: string | readonly string[] | undefined;
  /** `--trusted-ca-file`: Path to the CA bundle (PEM) used to verify client certificates. If set, clients must present one. */
  readonly trustedCaFile?: string | undefined;
  /** `--auto-tls`: Generate a self-signed certificate for the client URLs, unless --cert-file is set. */
  readonly autoTls?: boolean | undefined;
  /** `--peer-cert-file`: Path to the TLS certificate (PEM) that this member presents to its peers. */
  readonly peerCertFile?: string | undefined;
  /** `--peer-key-file`: Path to the private key (PEM) for --peer-cert-file. */
  readonly peerKeyFile?: string | undefined;
  /** `--peer-client-cert-file`: Path to a separate certificate (PEM) for outgoing peer connections. If empty, --peer-cert-file is used. */
  readonly peerClientCertFile?: string | undefined;
  /** `--peer-client-key-file`: Path to the private key (PEM) for --peer-client-cert-file. */
  readonly peerClientKeyFile?: string | undefined;
  /** `--peer-client-cert-auth`: Require connecting peers to present a certificate signed by --peer-trusted-ca-file (mutual TLS, mTLS). */
  readonly peerClientCertAuth?: boolean | undefined;
  /** `--peer-trusted-ca-file`: Path to the CA bundle (PEM) used to verify peer certificates. If set, connecting peers must present one. */
  readonly peerTrustedCaFile?: string | undefined;
  /** `--peer-crl-file`: Path to a certificate revocation list (CRL) for the certificates of connecting peers. */
  readonly peerCrlFile?: string | undefined;
  /** `--peer-cert-allowed-cn`: Accept only peer certificates that have one of these common names (CN). */
  readonly peerCertAllowedCn?: string | readonly string[] | undefined;
  /** `--peer-cert-allowed-hostname`: Accept only peer certificates that are valid for one of these host names. Cannot be combined with --peer-cert-allowed-cn. */
  readonly peerCertAllowedHostname?: string | readonly string[] | undefined;
  /** `--peer-auto-tls`: Generate a self-signed certificate for the peer URLs, unless --peer-cert-file is set. Peer traffic is then encrypted, but peers are not authenticated. */
  readonly peerAutoTls?: boolean | undefined;
  /** `--peer-skip-client-san-verification`: Do not check a connecting peer's address against the subject alternative names (SAN) of its certificate. */
  readonly peerSkipClientSanVerification?: boolean | undefined;
  /** `--self-signed-cert-validity`: Validity in years of the certificates that --auto-tls and --peer-auto-tls generate. */
  readonly selfSignedCertValidity?: number | undefined;
  /** `--cipher-suites`: TLS 1.2 cipher suites allowed for clients and peers, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256. If empty, a default list is used. */
  readonly cipherSuites?: string | readonly string[] | undefined;
  /** `--tls-min-version`: Minimum TLS version: TLS1.2 or TLS1.3. */
  readonly tlsMinVersion?: string | undefined;
  /** `--tls-max-version`: Maximum TLS version: TLS1.2 or TLS1.3. If empty, TLS1.3. */
  readonly tlsMaxVersion?: string | undefined;
  /** `--cors`: Origins whose web pages may read HTTP responses (CORS). * allows all. */
  readonly cors?: string | undefined;
  /** `--host-whitelist`: Host header values accepted in HTTP requests without TLS, as protection against DNS rebinding. * accepts all. */
  readonly hostWhitelist?: string | readonly string[] | undefined;
  /** `--auth-token`: Type of auth token: "simple", or "jwt" with options, such as jwt,sign-method=RS256,priv-key=key.pem,pub-key=pub.pem,ttl=10m. */
  readonly authToken?: string | undefined;
  /** `--root-password-file`: Path to a file with the password of the user root. If authentication is disabled when the member starts, it gives root that password and enables authentication before it serves clients. */
  readonly rootPasswordFile?: string | undefined;
  /** `--bcrypt-cost`: bcrypt cost factor for hashing passwords, from 4 to 31. Any other value means 10. */
  readonly bcryptCost?: number | undefined;
  /** `--auth-token-ttl`: Time in seconds after its last use at which a simple token expires. */
  readonly authTokenTtl?: number | undefined;
  /** `--enable-pprof`: Serve runtime profiles at /debug/pprof/ on the client URLs. --log-level=debug also enables them. */
  readonly enablePprof?: boolean | undefined;
  /** `--metrics`: Level of detail of /metrics: "basic", or "extensive" to add gRPC latency histograms. */
  readonly metrics?: string | undefined;
  /** `--listen-metrics-urls`: Additional URLs on which to serve only /metrics and the health endpoints. */
  readonly listenMetricsUrls?: string | readonly string[] | undefined;
  /** `--console`: Serve the web console at http://localhost:2382, unless --listen-console-urls sets other URLs. */
  readonly console?: boolean | undefined;
  /** `--listen-console-urls`: URLs on which to serve the web console. https URLs use the TLS settings of the client URLs. */
  readonly listenConsoleUrls?: string | readonly string[] | undefined;
  /** `--console-access`: Who may use the console. "auto": visitors with the certificate or unix socket that the client URLs require; while auth is disabled, only local ones, or those with a certificate. "login": anyone who logs in, and so no one while auth is disabled. "read-only" or "full": anyone who can connect, with a login while auth is enabled. "read-only" rejects changes, and offers no snapshot without a login. */
  readonly consoleAccess?: 'auto' | 'login' | 'read-only' | 'full' | undefined;
  /** `--console-label`: Label shown on every console page, such as "staging". It is red if it begins with "prod". */
  readonly consoleLabel?: string | undefined;
  /** `--console-origins`: Origins at which browsers open the console through a reverse proxy, or by a host name without TLS, such as https://ops.example.com. */
  readonly consoleOrigins?: string | undefined;
  /** `--backup-url`: Location of the continuous backup, for point-in-time restore: a directory that all members share, or s3://bucket/prefix. Empty disables backups. */
  readonly backupUrl?: string | undefined;
  /** `--backup-interval`: Interval between full snapshots in the backup. */
  readonly backupInterval?: string | undefined;
  /** `--backup-log-interval`: Interval between uploads of new Raft log entries to the backup. If all members are lost, so are the writes of this interval and of one upload (the RPO). */
  readonly backupLogInterval?: string | undefined;
  /** `--backup-retention`: How far back a point-in-time restore can go. Older backup files are deleted. 0 keeps all. */
  readonly backupRetention?: string | undefined;
  /** `--backup-age-recipients`: Public keys (age1...) to which backups are encrypted with age. If empty, backups are not encrypted. */
  readonly backupAgeRecipients?: string | readonly string[] | undefined;
  /** `--auto-reclaim-space`: Compact and defragment when the database reaches 80% of its quota, and clear the NOSPACE alarm once it is below 90%. */
  readonly autoReclaimSpace?: boolean | undefined;
  /** `--auto-reclaim-retention`: Age of the oldest key history that --auto-reclaim-space keeps when it compacts. */
  readonly autoReclaimRetention?: string | undefined;
  /** `--auto-promote-learners`: Promote learners to voting members once they have caught up with the leader. */
  readonly autoPromoteLearners?: boolean | undefined;
  /** `--auto-rejoin`: Have a member whose data is lost or corrupt replaced by a new one, and bootstrap only if every initial member responds that it has no data. */
  readonly autoRejoin?: boolean | undefined;
  /** `--auto-join-urls`: Peer URLs of members that may add themselves to the running cluster as learners, when they start without data. Requires --auto-rejoin. */
  readonly autoJoinUrls?: string | readonly string[] | undefined;
  /** `--absent-member-time`: Report a member in /health and in metrics once it has been unreachable, or has not started, for this long. It is not removed. 0 disables. */
  readonly absentMemberTime?: string | undefined;
  /** `--auto-repair-interval`: Interval between KV hash comparisons with the other members. A member that has diverged is restored from the leader. Implies --auto-rejoin. 0 disables. */
  readonly autoRepairInterval?: string | undefined;
  /** `--slow-disk-threshold`: WAL fsync latency at which a leader transfers leadership to a member with a faster disk. Also enables a short disk benchmark at startup. 0 disables both. */
  readonly slowDiskThreshold?: string | undefined;
  /** `--limits-file`: Path to a YAML file of quotas and rate limits by user, certificate common name or key prefix. It is reloaded when it changes. */
  readonly limitsFile?: string | undefined;
  /** `--auto-reload`: Reload --config-file and the JWT keys when they change, and on SIGHUP. Settings that need a restart are logged. */
  readonly autoReload?: boolean | undefined;
  /** `--log-level`: Minimum level that is logged: debug, info, warn, error, dpanic, panic or fatal. */
  readonly logLevel?: string | undefined;
  /** `--log-format`: Format of the server log: "json", or "console" for tab-separated text. */
  readonly logFormat?: string | undefined;
  /** `--audit-log-path`: Path to the audit log, which has one JSON line for each client request. It is rotated as --log-rotation-config-json specifies. Empty disables. */
  readonly auditLogPath?: string | undefined;
  /** `--audit-log-scope`: What the audit log records. "changes" leaves out reads and watches, unless they are denied. */
  readonly auditLogScope?: 'all' | 'changes' | undefined;
  /** `--log-rotation-config-json`: Log rotation settings as JSON: maxsize (MiB per file), maxage (days to keep old files), maxbackups (number of old files), localtime (in file names) and compress (gzip). A maxage or maxbackups of 0 means no limit. */
  readonly logRotationConfigJson?: string | undefined;
  /** `--memory-budget`: Memory for which caches, buffers and threads are sized, such as 512MiB; at least 128MiB. 0 means the lower of the cgroup limit and GOMEMLIMIT, or 2GiB if neither is set. */
  readonly memoryBudget?: number | string | undefined;
  /** `--bootstrap-defrag-threshold-megabytes`: Defragment at startup if that frees at least this many megabytes. 0 disables. */
  readonly bootstrapDefragThresholdMegabytes?: number | undefined;
  /** `--max-learners`: Maximum number of learners in the cluster. */
  readonly maxLearners?: number | undefined;
  /** `--compaction-batch-limit`: Maximum number of revisions deleted in one compaction batch. 0 means 1000. */
  readonly compactionBatchLimit?: number | undefined;
  /** `--compaction-sleep-interval`: Pause between compaction batches. 0 means 10ms. */
  readonly compactionSleepInterval?: string | undefined;
  /** `--watch-progress-notify-interval`: Interval between progress notifications for idle watches that request them. 0 means 10m; the minimum is 100ms. */
  readonly watchProgressNotifyInterval?: string | undefined;
  /** `--max-cluster-version`: Keep the cluster and storage version from rising above this one, 3.5 or 3.6, so that members can go back to that etcd. Also applies beside --config-file. */
  readonly maxClusterVersion?: '3.5' | '3.6' | '3.7' | undefined;
  /** `--downgrade-check-time`: Interval between checks whether a cluster downgrade has finished. 0 disables. */
  readonly downgradeCheckTime?: string | undefined;
  /** `--corrupt-check-time`: Interval at which the leader compares the members' KV hashes, and raises the CORRUPT alarm if they differ. 0 disables. */
  readonly corruptCheckTime?: string | undefined;
  /** `--compact-hash-check-time`: Interval at which the leader compares the hashes that members compute during compaction. Requires the CompactHashCheck feature gate. */
  readonly compactHashCheckTime?: string | undefined;
  /** `--scrub-interval`: Pause between background passes that verify the checksums of all stored values. 0 disables. */
  readonly scrubInterval?: string | undefined;
  /** `--warning-apply-duration`: Log a warning when applying a request takes longer than this. */
  readonly warningApplyDuration?: string | undefined;
  /** `--warning-unary-request-duration`: Log a warning when a unary gRPC request takes longer than this. */
  readonly warningUnaryRequestDuration?: string | undefined;
  /** `--enable-distributed-tracing`: Export OpenTelemetry traces of gRPC requests. */
  readonly enableDistributedTracing?: boolean | undefined;
  /** `--distributed-tracing-address`: host:port of the OpenTelemetry collector (OTLP over gRPC, without TLS). */
  readonly distributedTracingAddress?: string | undefined;
  /** `--distributed-tracing-service-name`: Service name in exported traces. */
  readonly distributedTracingServiceName?: string | undefined;
  /** `--distributed-tracing-instance-id`: Service instance ID in exported traces. Give each member its own. */
  readonly distributedTracingInstanceId?: string | undefined;
  /** `--distributed-tracing-sampling-rate`: Number of requests per million that start a trace. With 0, only requests that belong to a client's sampled trace are traced. */
  readonly distributedTracingSamplingRate?: number | undefined;
  /** `--feature-gates`: Features to enable or disable, as Gate=true or Gate=false pairs: AllAlpha=true|false (ALPHA - default=false), AllBeta=true|false (BETA - default=false), CompactHashCheck=true|false (ALPHA - default=false), DivergenceCheck=true|false (BETA - default=true), FastLeaderConfirmation=true|false (BETA - default=true), FastLeaseKeepAlive=true|false (BETA - default=true), InitialCorruptCheck=true|false (ALPHA - default=false), LeaseCheckpoint=true|false (ALPHA - default=false), LeaseCheckpointPersist=true|false (ALPHA - default=false), PriorityRequest=true|false (ALPHA - default=false), RedirectClients=true|false (BETA - default=true), SetMemberLocalAddr=true|false (ALPHA - default=false), StopGRPCServiceOnDefrag=true|false (ALPHA - default=false), TxnModeWriteWithSharedBuffer=true|false (BETA - default=true). */
  readonly featureGates?: string | undefined;
  /** `--enable-v2`: Serve the v2 API at /v2/. Its keys are stored in the v3 keyspace. */
  readonly enableV2?: boolean | undefined;
  /** `--force-new-cluster`: Remove all other members, and start a one-member cluster from this member's data. As in etcd, the revisions of lost writes are reused; to recover from a lost quorum, prefer a snapshot restore that bumps the revision. */
  readonly forceNewCluster?: boolean | undefined;
  /** `--unsafe-no-fsync`: Never fsync. An operating system crash or power failure then loses acknowledged writes, and may corrupt the data. For testing only. */
  readonly unsafeNoFsync?: boolean | undefined;
}
