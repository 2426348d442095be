{{- /* Not a hook: `helm install --wait` and Argo CD run those only after the pods are ready. */ -}}
{{- with include "etcd-ts.bootstrapSuffix" . }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "etcd-ts.metadata" (list $ .) | nindent 2 }}
spec:
  backoffLimit: 1000
  template:
    {{- include "etcd-ts.bootstrapPod" $ | nindent 4 }}
{{- end }}

{{- define "etcd-ts.bootstrapPod" -}}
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
        {{- if $hasTls }}
        - --cacert=/etc/etcd/tls/ca.crt
        - --cert=/etc/etcd/tls/tls.crt
        - --key=/etc/etcd/tls/tls.key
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
