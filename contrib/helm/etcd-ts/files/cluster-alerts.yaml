# Rules for the metrics that etcd has too. They rely on the chart to limit each metric to one cluster.
groups:
  - name: etcd-ts-cluster
    rules:
      - alert: EtcdTsMemberDown
        expr: up == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A member is down.
          description: Prometheus cannot reach {{ $labels.pod }}. If the pod is running, its log says what it waits for.
      - alert: EtcdTsClusterDown
        expr: absent(up == 1)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: No member is up.
          description: Prometheus reaches no member of the cluster.
      - alert: EtcdTsNoLeader
        expr: etcd_server_has_leader == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: A member has no leader.
          description: Member {{ $labels.pod }} cannot serve writes or linearizable reads.
      - alert: EtcdTsFrequentElections
        expr: increase(etcd_server_leader_changes_seen_total[15m]) > 5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The leader changes often.
          description: Member {{ $labels.pod }} saw {{ $value | humanize }} leader changes in 15 minutes. Check disks, CPU and network.
      - alert: EtcdTsQuotaNearlyFull
        expr: etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes > 0.9
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: The database is near its quota, at which writes are rejected.
          description: On {{ $labels.pod }}, it takes {{ $value | humanizePercentage }} of the quota. Delete keys, or raise quotaBackendBytes.
