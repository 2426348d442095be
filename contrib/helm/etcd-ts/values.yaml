# Members of the cluster: 1, 3 or 5. To lower it, see "Scale" in README.md.
replicas: 3
# Confirms one upgrade that puts the quorum at risk, such as a scale-down. The rejection prints the value.
confirmRevision: 0
# Creates the cluster, as `helm install` does by itself. Tools that run `helm template`, such as Argo CD,
# need it for the first install. Remove it once the members are ready.
bootstrap: false
# Creates an empty cluster even if backup.url holds keys, or cannot be listed. Remove it once the members are ready.
confirmEmpty: false
# Has the API server reject deletions of pods that would cost the quorum. It needs the permission to create a
# ValidatingAdmissionPolicy, which is cluster-wide; without that, set false.
#   auto: guards rollouts from Kubernetes 1.37 on, where a bad upgrade could otherwise reach all pods
#   true: guards rollouts and all other deletions, from Kubernetes 1.30 on
quorumGuard: auto

image:
  # No image is published: build the Dockerfile, and push it to your registry.
  repository: etcd-ts
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Replaces the name of all resources, which is derived from the release's.
fullnameOverride: ""
clusterDomain: cluster.local

persistence:
  # Twice the quota, plus space for the WAL and for copies of the database.
  size: 10Gi
  # Empty uses the default class. Use SSDs.
  storageClassName: ""

# A member sizes its caches from the memory limit. A CPU limit would delay heartbeats.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 1Gi

quotaBackendBytes: 2147483648
logLevel: info

# Quotas and rate limits: the rules of docs/rate-limits.md. A change restarts no member.
#   - { name: reports, prefix: /reports/, max-bytes: 200MiB }
#   - { name: each user, user: "*", requests-per-second: 2000 }
limits: []

tls:
  # Mutual TLS for clients and peers, with certificates from one of:
  #   generated     Helm, at the first install. Not for tools that run `helm template`, such as Argo CD.
  #   secret        tls.secretName
  #   cert-manager  tls.issuerRef
  #   none          no TLS
  source: generated
  # A Secret with ca.crt, tls.crt and tls.key. README.md lists the names that the certificate needs.
  secretName: ""
  # An issuer that fills in ca.crt, such as a CA or Vault issuer: {name: my-ca, kind: ClusterIssuer}.
  issuerRef: {}
  # Of the certificate in the Secret <name>-client-tls. With auth, this is the client's user.
  clientCommonName: client

auth:
  # Enables authentication before the first client is served.
  enabled: false
  # The Secret and key with the password of root.
  secretName: ""
  secretKey: password

backup:
  # s3://bucket/prefix, optionally with ?endpoint=https://host&region=name. Empty disables backups.
  url: ""
  interval: 6h
  retention: 168h
  # Public keys (age1...) to which the backup is encrypted.
  ageRecipients: []
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, also used by a restore. Without one,
  # give the service account a role.
  credentialsSecret: ""

# Creates the cluster from a backup. See recovery.md.
restore:
  url: ""
  # Chooses among the backups of several clusters at that URL. A failed restore lists their names.
  series: ""
  # At most one of these; the default is the newest state. Times look like 2026-03-01T09:30:00Z.
  toRevision: 0
  toTime: ""
  # Added to the revision, which is marked as compacted, so that running watchers resync. 0 disables.
  bumpRevision: 1000000000
  # For an encrypted backup: a Secret with the private key under the key "identity".
  ageIdentitySecret: ""

console:
  # Serves the web console on each pod's loopback address, for kubectl port-forward. Requires auth.
  enabled: false

monitoring:
  # Both need the Prometheus Operator. The rules need the ServiceMonitor.
  serviceMonitor: false
  rules: false
  # The labels by which your Prometheus selects them.
  labels: {}

networkPolicy:
  # Lets only members reach the peer port.
  enabled: true
  # Who may reach the client port, as NetworkPolicy peers. Empty allows all.
  clients: []

# `required` needs one node for each member. `preferred` lets members share a node, and its failure.
podAntiAffinity: required
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}

serviceAccount:
  annotations: {}

# Set the IDs to null where the platform assigns them, as OpenShift does.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# Further flags of the server, such as --auto-compaction-retention=24h. They override the chart's.
extraArgs: []
# These also apply to the restore container.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
