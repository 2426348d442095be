{{- $name := include "etcd-ts.fullname" . }}
{{- $scheme := include "etcd-ts.scheme" . }}
{{- $hasTls := ne .Values.tls.source "none" }}
{{- $url := printf "%s://$(POD_NAME).%s" $scheme (include "etcd-ts.domain" .) }}
{{- /* The server rejects a setting that is given both as a flag and as a variable. */}}
{{- $overrides := toJson (list .Values.extraArgs .Values.extraEnv) }}
{{- $joinUrls := list }}
{{- range until 5 }}{{ $joinUrls = append $joinUrls (include "etcd-ts.peerUrl" (list $ .)) }}{{ end }}

{{- /* What the server and the restore have in common. It ends with `env`, which the server extends. */ -}}
{{- define "etcd-ts.container" -}}
{{ include "etcd-ts.image" . }}
resources: {{ toJson .Values.resources }}
envFrom:
  - configMapRef:
      name: {{ include "etcd-ts.fullname" . }}
  {{- with .Values.backup.credentialsSecret }}
  - secretRef:
      name: {{ quote . }}
  {{- end }}
env:
  - name: POD_NAME
    valueFrom:
      fieldRef:
        fieldPath: metadata.name
  {{- with .Values.extraEnv }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end -}}

apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "etcd-ts.metadata" (list . "") | nindent 2 }}
  # The next upgrade compares its values with these.
  annotations:
    etcd-ts/persistence: {{ toJson .Values.persistence | quote }}
    {{- if .Values.restore.url }}
    etcd-ts/restore: {{ include "etcd-ts.restoreTarget" . | quote }}
    {{- end }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-headless
  # No member is ready before a quorum has started. quorum-guard.yaml keeps updates to one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "etcd-ts.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "etcd-ts.selector" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "etcd-ts.podSpec" . | nindent 6 }}
      # The member transfers leadership, completes its requests and uploads its last writes.
      terminationGracePeriodSeconds: 60
      {{- $members := dict "matchLabels" (include "etcd-ts.selector" . | fromYaml) }}
      {{- $sameNode := dict "labelSelector" $members "topologyKey" "kubernetes.io/hostname" }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.podAntiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {{ toJson $sameNode }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{ toJson $sameNode }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {{ toJson $members }}
      {{- with .Values.restore }}
      {{- if .url }}
      initContainers:
        - name: restore
          command:
            - etcdutl
            - restore
            - --if-missing
            - {{ print "--backup-url=" .url | quote }}
            - --data-dir=/var/lib/etcd/data
            - --work-dir=/var/lib/restore
            - --name=$(POD_NAME)
            - --initial-cluster=$(ETCD_INITIAL_CLUSTER)
            - --initial-cluster-token={{ $name }}.{{ $.Release.Namespace }}
            - --initial-advertise-peer-urls={{ $url }}:2380
            {{- with .toRevision }}
            - --to-revision={{ int64 . }}
            {{- end }}
            {{- with .series }}
            - {{ print "--series=" . | quote }}
            {{- end }}
            {{- with .toTime }}
            - {{ print "--to-time=" . | quote }}
            {{- end }}
            {{- if hasKey . "bumpRevision" }}
            - --bump-revision={{ int64 .bumpRevision }}
            {{- end }}
            {{- if .bumpRevision }}
            - --mark-compacted
            {{- end }}
            {{- if .ageIdentitySecret }}
            - --age-identity=/etc/etcd/age/identity
            {{- end }}
          {{- include "etcd-ts.container" $ | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/etcd }
            - { name: restore, mountPath: /var/lib/restore }
            {{- if .ageIdentitySecret }}
            - { name: age, mountPath: /etc/etcd/age, readOnly: true }
            {{- end }}
            {{- with $.Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      {{- end }}
      {{- end }}
      containers:
        - name: etcd
          command:
            - etcd
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd/data
            - --initial-cluster-token={{ $name }}.{{ .Release.Namespace }}
            - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
            - --advertise-client-urls={{ $url }}:2379
            - --listen-peer-urls={{ $scheme }}://0.0.0.0:2380
            - --initial-advertise-peer-urls={{ $url }}:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --quota-backend-bytes={{ int64 .Values.quotaBackendBytes }}
            - --log-level={{ .Values.logLevel }}
            # A pod without data joins or waits. Only the Job in bootstrap.yaml creates a cluster.
            {{- if not (regexMatch "(?i)initial.cluster.state" $overrides) }}
            - --initial-cluster-state=existing
            {{- end }}
            - --auto-rejoin
            - --auto-join-urls={{ join "," $joinUrls }}
            - --auto-promote-learners
            {{- if not (regexMatch "(?i)auto.compaction" $overrides) }}
            - --auto-compaction-retention=1h
            {{- end }}
            {{- if not (regexMatch "(?i)auto.reclaim.space" $overrides) }}
            - --auto-reclaim-space
            {{- end }}
            {{- if not (regexMatch "(?i)audit.log.path|log.rotation.config" $overrides) }}
            - --audit-log-path=/var/lib/etcd/audit.log
            {{- if not (regexMatch "(?i)audit.log.scope" $overrides) }}
            - --audit-log-scope=changes
            {{- end }}
            - '--log-rotation-config-json={"maxsize":20,"maxbackups":10}'
            {{- end }}
            - --absent-member-time=5m
            # Also without rules, so that the first one needs no restart.
            {{- if not (regexMatch "(?i)limits[-_]file" $overrides) }}
            - --limits-file=/etc/etcd/chart-limits/limits.yaml
            {{- end }}
            {{- if $hasTls }}
            - --client-cert-auth
            - --trusted-ca-file=/etc/etcd/tls/ca.crt
            - --cert-file=/etc/etcd/tls/tls.crt
            - --key-file=/etc/etcd/tls/tls.key
            - --peer-client-cert-auth
            - --peer-trusted-ca-file=/etc/etcd/tls/ca.crt
            - --peer-cert-file=/etc/etcd/tls/tls.crt
            - --peer-key-file=/etc/etcd/tls/tls.key
            # Clients have certificates of the same CA, but not for this name.
            - --peer-cert-allowed-hostname={{ include "etcd-ts.host" (list . 0) }}
            {{- end }}
            {{- if .Values.auth.enabled }}
            - --root-password-file=/etc/etcd/auth/password
            {{- end }}
            {{- with .Values.backup }}
            {{- if .url }}
            - {{ print "--backup-url=" .url | quote }}
            - --backup-interval={{ .interval }}
            - --backup-retention={{ .retention }}
            {{- with .ageRecipients }}
            - {{ print "--backup-age-recipients=" (join "," .) | quote }}
            {{- end }}
            {{- end }}
            {{- end }}
            {{- if .Values.console.enabled }}
            - --listen-console-urls=http://127.0.0.1:2382
            {{- if not (regexMatch "(?i)console.access" $overrides) }}
            - --console-access=login
            {{- end }}
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          {{- include "etcd-ts.container" . | nindent 10 }}
            - { name: ETCDCTL_ENDPOINTS, value: "{{ $url }}:2379" }
            {{- if $hasTls }}
            - { name: ETCDCTL_CACERT, value: /etc/etcd/tls/ca.crt }
            - { name: ETCDCTL_CERT, value: /etc/etcd/tls/tls.crt }
            - { name: ETCDCTL_KEY, value: /etc/etcd/tls/tls.key }
            {{- end }}
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          # 30 minutes: a member does not respond while it loads its index.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          # A full quota affects all members, and clients must still be able to read and delete.
          # Exclude nothing else: the PodDisruptionBudget and the quorum guard must not count a stalled member.
          readinessProbe:
            httpGet: { path: "/readyz?exclude=space", port: metrics }
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 3
          volumeMounts:
            - { name: data, mountPath: /var/lib/etcd }
            - { name: chart-limits, mountPath: /etc/etcd/chart-limits, readOnly: true }
            {{- if $hasTls }}
            - { name: tls, mountPath: /etc/etcd/tls, readOnly: true }
            {{- end }}
            {{- if .Values.auth.enabled }}
            - { name: auth, mountPath: /etc/etcd/auth, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: chart-limits
          configMap: { name: {{ $name }}-limits }
        {{- if $hasTls }}
        - name: tls
          secret: { secretName: {{ include "etcd-ts.tlsSecret" . | quote }}, defaultMode: 288 } # 0440
        {{- end }}
        {{- if .Values.auth.enabled }}
        - name: auth
          secret:
            secretName: {{ quote .Values.auth.secretName }}
            defaultMode: 288
            items: [{ key: {{ quote .Values.auth.secretKey }}, path: password }]
        {{- end }}
        {{- if .Values.restore.url }}
        - { name: restore, emptyDir: {} }
        {{- with .Values.restore.ageIdentitySecret }}
        - name: age
          secret: { secretName: {{ quote . }}, defaultMode: 288 }
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClassName }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
