# Alert rules for the metrics that etcd-ts adds. Use them together with your rules for etcd.
# docs/monitoring.md explains each alert. Rules for features that are not enabled never fire.
groups:
  - name: etcd-ts-backup
    rules:
      - alert: EtcdTsBackupLagging
        expr: etcd_ts_backup_unsaved_seconds > 300
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Recent writes are not in the backup.
          description: On {{ $labels.instance }}, a write has waited {{ $value | humanizeDuration }} for the backup.
      # Every member with --backup-url exports the first metric; only the leader exports the second.
      - alert: EtcdTsBackupNotRunning
        expr: >-
          count by (job, namespace) (etcd_ts_backup_failures_total) unless count by (job, namespace)
          (etcd_ts_backup_unsaved_seconds)
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: No member is writing the backup.
          description: Cluster {{ $labels.job }} has no leader, or its leader does not run etcd-ts with --backup-url.
      # Twice the default --backup-interval; the chart inserts its own. The timestamp is 0 until the first snapshot is complete.
      - alert: EtcdTsBackupSnapshotOld
        expr: time() - etcd_ts_backup_snapshot_timestamp_seconds > 2 * 6 * 3600
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The backup has no recent snapshot.
          description: The backup that {{ $labels.instance }} writes has no snapshot from the last two backup intervals.
      - alert: EtcdTsBackupFailed
        expr: increase(etcd_ts_backup_failures_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: A backup step has failed.
          description: On {{ $labels.instance }}, the backup step "{{ $labels.part }}" failed in the last hour.

  - name: etcd-ts-data
    rules:
      # No time window: the data stays corrupt until the member is repaired or replaced.
      - alert: EtcdTsScrubFailed
        expr: etcd_ts_scrub_passes_total{result="failed"} > 0
        labels:
          severity: critical
        annotations:
          summary: The scrub found corrupt or unreadable data.
          description: Member {{ $labels.instance }} will exit when it needs that data. Check its disk and replace it.
      - alert: EtcdTsMemberOutvoted
        expr: etcd_ts_state_diverged == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: A member rejects clients because its data differs from that of a quorum.
          description: Keep a copy of the data directory of {{ $labels.instance }}, and replace the member.
      - alert: EtcdTsMembersDiffer
        expr: etcd_ts_state_differing_peers > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Members have different data.
          description: The data of {{ $labels.instance }} differs from that of {{ $value }} other members. Its log has the details.
      - alert: EtcdTsDiffersFromEtcd
        expr: etcd_ts_etcd_differing_peers > 0
        labels:
          severity: critical
        annotations:
          summary: A member's data differs from that of etcd.
          description: The data of {{ $labels.instance }} differs from that of {{ $value }} etcd members. Either side may be wrong. Its log has the revision.
      - alert: EtcdTsComparisonStopped
        expr: etcd_ts_etcd_comparison_overdue_seconds > 3 * 3600
        labels:
          severity: warning
        annotations:
          summary: A member's data is no longer compared with that of etcd.
          description: "{{ $labels.instance }} has compared none of the writes of the last three hours. Its page /trial has the cause."
      - alert: EtcdTsMemberDiverged
        expr: etcd_ts_state_repairing == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: A member rejects clients because its KV hash differs from that of its peers.
          description: Automatic repair of {{ $labels.instance }} has not completed. Its /readyz gives the reason.
      - alert: EtcdTsInternalError
        expr: increase(etcd_ts_contained_errors_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: A member has met a bug, and keeps serving.
          description: The log of {{ $labels.instance }} has the stack, in the line "contained an internal error". Please report it.
      - alert: EtcdTsMemberRepaired
        expr: increase(etcd_ts_state_repairs_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: A diverged member was repaired.
          description: The data of {{ $labels.instance }} was replaced with the leader's. Check its disk and memory.

  - name: etcd-ts-members
    rules:
      # One or two voters never have one to spare.
      - alert: EtcdTsNoSpareVoter
        expr: etcd_ts_spare_voters < 1 and etcd_ts_voters > 2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The cluster cannot lose another voter.
          description: According to {{ $labels.instance }}, too many voters are down or not synced. Stop no healthy member.
      - alert: EtcdTsLearnerLagging
        expr: etcd_ts_learner_lag_seconds > 30
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: A learner lags behind its cluster.
          description: A failover to {{ $labels.instance }} could lose the writes of the last {{ $value | humanizeDuration }}.
      - alert: EtcdTsMemberStalled
        expr: etcd_ts_health_condition{condition="stall"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: A member is stalled; its disk may hang.
          description: Member {{ $labels.instance }} does not count towards the quorum, although its clients may not notice.
      - alert: EtcdTsMemberRedirecting
        expr: etcd_ts_health_condition{condition="redirect"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: A member is redirecting clients to other members.
          description: Member {{ $labels.instance }} is cut off, lags, or waits for its disk. Its /readyz gives the reason.
      - alert: EtcdTsMemberAbsent
        expr: etcd_ts_member_absent_seconds > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: A member is disconnected, or was added and never started.
          description: Member {{ $labels.id }} has not been connected to {{ $labels.instance }} for {{ $value | humanizeDuration }}.
      - alert: EtcdTsDiskSlow
        expr: etcd_ts_disk_slow == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: WAL fsync latency is above --slow-disk-threshold.
          description: Clients of {{ $labels.instance }} wait for its disk.
      - alert: EtcdTsRollbackNearQuota
        expr: etcd_ts_rollback_db_size_bytes / etcd_server_quota_backend_bytes > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: After a rollback to etcd, the database would be near its quota or above it.
          description: On etcd, {{ $labels.instance }} would use {{ $value | humanizePercentage }} of the quota. Compact, delete keys, or raise the quota.
      - alert: EtcdTsKeyIndexLarge
        expr: >-
          etcd_ts_memory_used_bytes{consumer="key_index"} / ignoring (consumer) etcd_ts_memory_budget_bytes > 0.4
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The key index takes much of the memory budget.
          description: On {{ $labels.instance }}, the index takes {{ $value | humanizePercentage }}. Compact, delete keys or add memory.
      # The second metric excludes other Node.js programs, which export the first one too.
      - alert: EtcdTsEventLoopLagging
        expr: nodejs_eventloop_lag_p99_seconds > 0.1 and etcd_ts_memory_budget_bytes
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The main thread is overloaded.
          description: On {{ $labels.instance }}, the p99 event loop lag is {{ $value | humanizeDuration }}.

  - name: etcd-ts-configuration
    rules:
      - alert: EtcdTsClientsRateLimited
        expr: rate(etcd_ts_limit_refusals_total[5m]) > 0
        for: 15m
        labels:
          severity: info
        annotations:
          summary: A quota, rate limit or cap keeps rejecting requests.
          description: On {{ $labels.instance }}, the rule "{{ $labels.limit }}" rejects {{ $value | humanize }} requests per second.
      - alert: EtcdTsPrefixQuotaNearlyFull
        expr: etcd_ts_limit_used{measure=~"max-bytes|max-keys"} / etcd_ts_limit_maximum >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A prefix has used 80% of its quota.
          description: On {{ $labels.instance }}, the rule "{{ $labels.limit }}" is at {{ $value | humanizePercentage }} of its {{ $labels.measure }}. Delete keys, compact, or raise it.
      # The second metric postpones the alert for a short-lived certificate.
      - alert: EtcdTsCertificateExpiring
        expr: >-
          etcd_ts_certificate_expiry_timestamp_seconds - time() < 30 * 86400
          unless etcd_ts_certificate_warning_timestamp_seconds > time()
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: A certificate expires soon, or has expired.
          description: On {{ $labels.instance }}, {{ $labels.subject }} in {{ $labels.file }} has {{ $value | humanizeDuration }} left.
      - alert: EtcdTsReloadFailed
        expr: increase(etcd_ts_reloads_total{result="failed"}[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: A configuration reload has failed.
          description: Member {{ $labels.instance }} keeps its previous settings, and may fail at its next start.
      - alert: EtcdTsRestartNeeded
        expr: etcd_ts_settings_needing_restart > 0
        for: 1h
        labels:
          severity: info
        annotations:
          summary: Changed settings need a restart.
          description: On {{ $labels.instance }}, {{ $value }} changed settings are not in effect yet.
