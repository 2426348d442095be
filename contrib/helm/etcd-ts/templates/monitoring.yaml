{{- if .Values.monitoring.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "etcd-ts.metadata" (list . "") | nindent 2 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "etcd-ts.selector" . | nindent 6 }}
      app.kubernetes.io/component: members
  endpoints:
    - port: metrics
{{- end }}

{{- if .Values.monitoring.rules }}
{{- /* Each metric is limited to this release, so that two releases raise no duplicate alerts. */ -}}
{{- $job := print (include "etcd-ts.fullname" .) "-headless" }}
{{- $scope := printf `job="%s",namespace="%s"` $job .Release.Namespace }}
{{- $intervalSeconds := 0.0 }}
{{- range regexFindAll `[0-9.]+[a-z]+` .Values.backup.interval -1 }}
  {{- $unit := get (dict "h" 3600 "m" 60 "s" 1 "ms" 0.001) (regexFind `[a-z]+` .) }}
  {{- $intervalSeconds = addf $intervalSeconds (mulf (regexFind `[0-9.]+` .) $unit) }}
{{- end }}
{{- $groups := concat (.Files.Get "files/cluster-alerts.yaml" | fromYaml).groups (.Files.Get "files/alerts.yaml" | fromYaml).groups }}
{{- range $groups }}
  {{- range .rules }}
    {{- $scoped := regexReplaceAll `\b(up\b|(?:etcd|nodejs)_\w+)` .expr (printf "${1}{%s}" $scope) }}
    {{- $_ := set . "expr" ($scoped | replace "}{" "," | replace "2 * 6 * 3600" (printf "2 * %.0f" (ceil $intervalSeconds))) }}
    {{- /* Alertmanager routes by these, and absent() returns no labels. */}}
    {{- $_ := merge .labels (dict "job" $job "namespace" $.Release.Namespace) }}
  {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "etcd-ts.metadata" (list . "") | nindent 2 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
