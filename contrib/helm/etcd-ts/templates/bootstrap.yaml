{{- /* Not a hook: `helm install --wait` and Argo CD run those only after the pods are ready. */ -}}
{{- with include "etcd-ts.bootstrapSuffix" . }}
{{- $marker := "" }}
{{- if lookup "apps/v1" "StatefulSet" $.Release.Namespace "" }}
{{- /* Random, since a hook outlives its release, and must not disable the Job of a later install. */}}
{{- $suffix := print "-rollback-" (randAlphaNum 8 | lower) }}
{{- $marker = print (include "etcd-ts.fullname" $) $suffix }}
# A rollback to this revision creates the Job again. This disables it, since the pods may be empty by then.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etcd-ts.metadata" (list $ $suffix) | nindent 2 }}
  annotations:
    helm.sh/hook: pre-rollback
data:
  IS_ROLLBACK: "true"
---
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "etcd-ts.metadata" (list $ .) | nindent 2 }}
spec:
  backoffLimit: 1000
  template:
    {{- include "etcd-ts.bootstrapPod" (list $ $marker) | nindent 4 }}
{{- end }}

{{- define "etcd-ts.bootstrapPod" -}}
{{- $marker := last . -}}
{{- $ := first . -}}
{{- $hasTls := ne $.Values.tls.source "none" -}}
metadata:
  labels:
    {{- include "etcd-ts.bootstrapSelector" $ | nindent 4 }}
  {{- with $.Values.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "etcd-ts.podSpec" $ | nindent 2 }}
  restartPolicy: OnFailure
  containers:
    - name: bootstrap
      command:
        - etcdutl
        - bootstrap
        - --endpoints={{ include "etcd-ts.scheme" $ }}://{{ include "etcd-ts.host" (list $ 0) }}:2379
        {{- if $.Values.confirmEmpty }}
        - --confirm-empty
        {{- end }}
        {{- if $hasTls }}
        - --cacert=/etc/etcd/tls/ca.crt
        - --cert=/etc/etcd/tls/tls.crt
        - --key=/etc/etcd/tls/tls.key
        {{- end }}
      {{- if $marker }}
        - --help=$(IS_ROLLBACK)
      envFrom:
        - configMapRef: { name: {{ include "etcd-ts.fullname" $ }} }
        - configMapRef: { name: {{ $marker }}, optional: true }
      {{- end }}
      {{- include "etcd-ts.image" $ | nindent 6 }}
      resources:
        requests: { cpu: 50m, memory: 128Mi }
        limits: { cpu: 500m, memory: 256Mi }
  {{- if $hasTls }}
      volumeMounts:
        - { name: tls, mountPath: /etc/etcd/tls, readOnly: true }
  volumes:
    - name: tls
      secret: { secretName: {{ include "etcd-ts.tlsSecret" $ | quote }}, defaultMode: 288 } # 0440
  {{- end }}
{{- end }}
