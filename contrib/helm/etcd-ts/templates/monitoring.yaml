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
{{- $scope := printf `job="%s-headless",namespace="%s"` (include "etcd-ts.fullname" .) .Release.Namespace }}
{{- $groups := concat (.Files.Get "files/cluster-alerts.yaml" | fromYaml).groups (.Files.Get "files/alerts.yaml" | fromYaml).groups }}
{{- range $groups }}
  {{- range .rules }}
    {{- $scoped := regexReplaceAll `\b(up\b|(?:etcd|nodejs)_\w+)` .expr (printf "${1}{%s}" $scope) }}
    {{- $_ := set . "expr" (replace "}{" "," $scoped) }}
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
