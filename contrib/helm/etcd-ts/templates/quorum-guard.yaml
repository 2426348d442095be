{{- /* A PodDisruptionBudget limits only evictions. The StatefulSet controller deletes pods. */ -}}
{{- if .Values.quorumGuard }}
{{- $name := include "etcd-ts.fullname" . }}
{{- $policy := printf "%s.%s.etcd-ts" $name .Release.Namespace -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels:
    {{- include "etcd-ts.labels" . | nindent 4 }}
spec:
  # A fault of the policy must not keep pods from being deleted.
  failurePolicy: Ignore
  paramKind: { apiVersion: apps/v1, kind: StatefulSet }
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE] }
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}
    objectSelector:
      matchLabels:
        {{- include "etcd-ts.selector" . | nindent 8 }}
  variables:
    - name: isServing
      expression: >-
        !has(oldObject.metadata.deletionTimestamp) &&
        oldObject.?status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
    # False when the StatefulSet is scaled down or deleted, and for a single member.
    - name: isWanted
      expression: >-
        !has(params.metadata.deletionTimestamp) && params.spec.replicas > 1 &&
        [0, 1, 2, 3, 4].exists(n, n < params.spec.replicas && oldObject.metadata.name == '{{ $name }}-' + string(n))
  validations:
    - expression: >-
        !variables.isServing || !variables.isWanted ||
        params.?status.?readyReplicas.orValue(0) > params.spec.replicas / 2 + 1
      message: deleting this pod would lose the quorum of {{ $name }}; first repair or delete the pods that are not ready
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
  labels:
    {{- include "etcd-ts.labels" . | nindent 4 }}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
  paramRef:
    name: {{ $name }}
    namespace: {{ .Release.Namespace | quote }}
    parameterNotFoundAction: Allow
{{- end }}
