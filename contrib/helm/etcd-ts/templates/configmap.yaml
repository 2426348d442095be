{{- /* Outside of the pod template, so that scaling restarts no member. Only empty members read it. */ -}}
{{- $members := list }}
{{- range until (int .Values.replicas) }}
  {{- $members = append $members (printf "%s-%d=%s" (include "etcd-ts.fullname" $) . (include "etcd-ts.peerUrl" (list $ .))) }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etcd-ts.metadata" (list . "") | nindent 2 }}
data:
  ETCD_INITIAL_CLUSTER: {{ join "," $members | quote }}
