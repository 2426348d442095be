{{- /* A PodDisruptionBudget limits only evictions. The StatefulSet controller deletes pods. */ -}}
{{- $guard := toString .Values.quorumGuard }}
{{- /* From 1.37 on, the controller does not wait for an updated pod before it replaces the unavailable ones. */ -}}
{{- if or (eq $guard "true") (and (eq $guard "auto") (semverCompare ">=1.37.0-0" .Capabilities.KubeVersion.Version)) }}
{{- $name := include "etcd-ts.fullname" . }}
{{- $policy := printf "%s.%s.etcd-ts" $name .Release.Namespace -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels:
    {{- include "etcd-ts.labels" . | nindent 4 }}
  # For the last binding below. Without the first one, the policy rejects nothing.
  annotations:
    helm.sh/resource-policy: keep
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
        oldObject.?status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
    # False for a single member, a pod that is ending or has ended, and when the StatefulSet is scaled down or deleted.
    # A namespace's pods are deleted before its StatefulSets.
    - name: isWanted
      expression: >-
        !has(namespaceObject.metadata.deletionTimestamp) && !has(params.metadata.deletionTimestamp) &&
        !has(oldObject.metadata.deletionTimestamp) && !(oldObject.?status.?phase.orValue('') in ['Failed', 'Succeeded']) &&
        params.spec.replicas > 1 &&
        [0, 1, 2, 3, 4].exists(n, n < params.spec.replicas && oldObject.metadata.name == '{{ $name }}-' + string(n))
    - name: isRollout
      expression: request.userInfo.username == 'system:serviceaccount:kube-system:statefulset-controller'
    # Whether the pod has the last revision that ran on all pods. Unready pods of others may go, as in a rollback.
    - name: isProven
      expression: >-
        oldObject.metadata.labels[?'controller-revision-hash'] == params.?status.?currentRevision
    - name: ready
      expression: params.?status.?readyReplicas.orValue(0)
  # The controller deletes a pod before it updates the status, so the counts may lack the event that it reacts to.
  validations:
    # The pod that was updated last may not be counted as available yet.
    - expression: >-
        !variables.isRollout || !variables.isWanted || !variables.isServing ||
        variables.ready >= params.spec.replicas && params.status.?availableReplicas.orValue(0) >= params.spec.replicas - 1
      message: the rollout of {{ $name }} waits until all pods are available; repair or delete the pods that are not ready
    # An unready pod is replaced only as the first step: beside a quorum, or else only the last pod.
    - expression: >-
        !variables.isRollout || !variables.isWanted || variables.isServing || !variables.isProven ||
        params.status.?currentReplicas.orValue(0) >= params.spec.replicas &&
        (variables.ready > params.spec.replicas / 2 || oldObject.metadata.name == '{{ $name }}-' + string(params.spec.replicas - 1))
      message: the rollout of {{ $name }} keeps this unready pod on its revision; roll back, or delete the pod if the new revision repairs it
    {{- if eq $guard "true" }}
    - expression: >-
        !variables.isServing || !variables.isWanted || variables.ready > params.spec.replicas / 2 + 1
      message: deleting this pod would lose the quorum of {{ $name }}; first repair or delete the pods that are not ready
    {{- end }}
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
---
# Once no bound policy reads StatefulSets, an API server stops updating its copy of them until it restarts. A later
# guard would then judge by old counts, and could block every rollout. So this binding, which matches no pod, stays.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}.idle
  labels:
    {{- include "etcd-ts.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  policyName: {{ $policy }}
  validationActions: [Audit]
  matchResources:
    objectSelector:
      matchExpressions:
        - { key: app.kubernetes.io/name, operator: DoesNotExist }
  paramRef:
    name: {{ $name }}
    namespace: {{ .Release.Namespace | quote }}
    parameterNotFoundAction: Allow
{{- end }}
