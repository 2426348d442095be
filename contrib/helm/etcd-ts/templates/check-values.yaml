{{- /* Rejects values that cannot work together. */ -}}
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
  {{- fail "--force-new-cluster would make each pod a cluster of its own; see the chart's recovery.md" }}
{{- end }}

{{- if .Values.restore.url }}
  {{- if ne (int .Values.replicas) 1 }}
    {{- fail "restore.url requires replicas=1; once that member is ready, upgrade with --set restore.url= --set replicas=3" }}
  {{- end }}
  {{- if and .Values.restore.toRevision .Values.restore.toTime }}
    {{- fail "set only one of restore.toRevision and restore.toTime" }}
  {{- end }}
{{- end }}
