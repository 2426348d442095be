{{- /* Rejects values that cannot work, and changes that would cost the quorum or mix two clusters. */ -}}
{{- $name := include "etcd-ts.fullname" . -}}
{{- $namespace := .Release.Namespace -}}
{{- $replicas := int .Values.replicas -}}
{{- $running := lookup "apps/v1" "StatefulSet" $namespace $name -}}

{{- if and (eq .Values.tls.source "secret") (not .Values.tls.secretName) }}
  {{- fail "tls.source=secret requires tls.secretName" }}
{{- end }}
{{- if and (eq .Values.tls.source "cert-manager") (not .Values.tls.issuerRef.name) }}
  {{- fail "tls.source=cert-manager requires tls.issuerRef.name" }}
{{- end }}
{{- if and (ne .Values.tls.source "secret") .Values.tls.secretName }}
  {{- fail "tls.secretName requires tls.source=secret" }}
{{- end }}
{{- if and (ne .Values.tls.source "cert-manager") .Values.tls.issuerRef }}
  {{- fail "tls.issuerRef requires tls.source=cert-manager" }}
{{- end }}
{{- if ne .Values.auth.enabled (not (empty .Values.auth.secretName)) }}
  {{- fail "auth.enabled and auth.secretName must be set together" }}
{{- end }}
{{- if and .Values.console.enabled (not .Values.auth.enabled) }}
  {{- fail "console.enabled requires auth.enabled, since the console would admit everybody who can forward a port" }}
{{- end }}
{{- if and .Values.monitoring.rules (not .Values.monitoring.serviceMonitor) }}
  {{- fail "monitoring.rules requires monitoring.serviceMonitor" }}
{{- end }}

{{- if regexMatch "(?i)force.new.cluster" (toJson (list .Values.extraArgs .Values.extraEnv)) }}
  {{- fail "--force-new-cluster would make each pod a cluster of its own; restore a backup instead" }}
{{- end }}
{{- range (lookup "apps/v1" "StatefulSet" $namespace "").items }}
  {{- if and (eq (toJson .spec.selector.matchLabels) (include "etcd-ts.selector" $ | fromYaml | toJson)) (ne .metadata.name $name) }}
    {{- fail (printf "this release runs as %s, and another name would start an empty cluster; set fullnameOverride=%s" .metadata.name .metadata.name) }}
  {{- end }}
{{- end }}
{{- if not $running }}
  {{- range untilStep $replicas 5 1 }}
    {{- if lookup "v1" "PersistentVolumeClaim" $namespace (print "data-" $name "-" .) }}
      {{- fail (printf "the claim data-%s-%d belongs to a larger cluster; install with its number of replicas" $name .) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if $running }}
  {{- /* The pod of a removed member exits. */ -}}
  {{- if eq (int .Values.scaleDownRevision) .Release.Revision }}
    {{- range untilStep $replicas (int $running.spec.replicas) 1 }}
      {{- $pod := print $name "-" . }}
      {{- range dig "status" "containerStatuses" (list) (lookup "v1" "Pod" $namespace $pod) }}
        {{- if .ready }}{{ fail (printf "%s is still a member; remove it first" $pod) }}{{ end }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- $before := int $running.spec.replicas }}
  {{- if and (lt $replicas $before) (ne (int .Values.scaleDownRevision) .Release.Revision) }}
    {{- $etcdctl := include "etcd-ts.etcdctl" . }}
    {{- $members := list }}
    {{- $claims := list }}
    {{- range untilStep $replicas $before 1 }}
      {{- $members = append $members (print $name "-" .) }}
      {{- $claims = append $claims (print "data-" $name "-" .) }}
    {{- end }}
    {{- fail (join "\n" (list
      (printf "scaling down from %d to %d members was rejected, since stopped members would still count towards the quorum." $before $replicas)
      (printf "To keep all members, add --set replicas=%d. To scale down:" $before)
      (printf "  1. Check that all members are healthy: %s endpoint health --cluster" $etcdctl)
      (printf "  2. Find the IDs of %s: %s member list" (join ", " $members) $etcdctl)
      (printf "  3. Remove them, one at a time: %s member remove <ID>" $etcdctl)
      (printf "  4. Repeat this upgrade with --set scaleDownRevision=%d" .Release.Revision)
      (printf "  5. Delete their volumes: kubectl --namespace %s delete pvc %s" $namespace (join " " $claims))
    )) }}
  {{- end }}
  {{- /* Peer URLs are part of the membership, so pods with other URLs could not reach each other. */ -}}
  {{- $settings := lookup "v1" "ConfigMap" $namespace $name }}
  {{- $url := include "etcd-ts.peerUrl" (list . 0) }}
  {{- if and $settings (not (contains $url $settings.data.ETCD_INITIAL_CLUSTER)) }}
    {{- fail (printf "the peer URLs of a running cluster cannot be changed (to %s); keep TLS on or off, and keep clusterDomain, or restore a backup into a new release" $url) }}
  {{- end }}
{{- end }}

{{- if .Values.restore.url }}
  {{- if ne $replicas 1 }}
    {{- fail "restore.url requires replicas=1; once that member is ready, upgrade with --set restore.url= --set replicas=3" }}
  {{- end }}
  {{- if and .Values.restore.toRevision .Values.restore.toTime }}
    {{- fail "set only one of restore.toRevision and restore.toTime" }}
  {{- end }}
  {{- /* A release that is already restoring may be upgraded, for example to correct the URL. */ -}}
  {{- if not (dig "spec" "template" "spec" "initContainers" nil $running) }}
    {{- range until 5 }}
      {{- $claim := print "data-" $name "-" . }}
      {{- if lookup "v1" "PersistentVolumeClaim" $namespace $claim }}
        {{- fail (printf "restore.url needs new volumes, but the claim %s exists; install under another release name" $claim) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
