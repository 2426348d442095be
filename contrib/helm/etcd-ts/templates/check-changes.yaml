{{- /* Rejects changes that would cost the quorum or mix two clusters. `helm template` finds no objects. */ -}}
{{- $name := include "etcd-ts.fullname" . -}}
{{- $namespace := .Release.Namespace -}}
{{- $replicas := int .Values.replicas -}}
{{- $running := lookup "apps/v1" "StatefulSet" $namespace $name -}}
{{- $before := dig "spec" "replicas" 0 $running | int -}}
{{- $isConfirmed := eq (int .Values.confirmRevision) .Release.Revision -}}

{{- /* By pod name: whether it has a claim, and whether it is ready. */ -}}
{{- $claims := dict -}}
{{- $ready := dict -}}
{{- range until 5 }}
  {{- $pod := print $name "-" . }}
  {{- if lookup "v1" "PersistentVolumeClaim" $namespace (print "data-" $pod) }}
    {{- $_ := set $claims $pod true }}
  {{- end }}
  {{- range dig "status" "containerStatuses" (list) (lookup "v1" "Pod" $namespace $pod) }}
    {{- if and (eq .name "etcd") .ready }}{{ $_ := set $ready $pod true }}{{ end }}
  {{- end }}
{{- end }}

{{- range (lookup "apps/v1" "StatefulSet" $namespace "").items }}
  {{- if and (eq (toJson .spec.selector.matchLabels) (include "etcd-ts.selector" $ | fromYaml | toJson)) (ne .metadata.name $name) }}
    {{- fail (printf "this release runs as %s, and another name would start an empty cluster; set fullnameOverride=%s" .metadata.name .metadata.name) }}
  {{- end }}
{{- end }}

{{- /* Peer URLs are part of the membership, so pods with other URLs could not reach each other. */ -}}
{{- $settings := lookup "v1" "ConfigMap" $namespace $name }}
{{- $url := include "etcd-ts.peerUrl" (list . 0) }}
{{- $mayBeUnused := and (not $ready) (or $isConfirmed (include "etcd-ts.isBootstrapping" .)) }}
{{- if and $claims $settings (not $mayBeUnused) (not (contains $url (dig "data" "ETCD_INITIAL_CLUSTER" $url $settings))) }}
  {{- fail (printf "the peer URLs of an existing cluster cannot be changed (to %s); keep TLS on or off, and keep clusterDomain, or restore a backup into a new release. If no pod was ever ready, add --set confirmRevision=%d" $url .Release.Revision) }}
{{- end }}

{{- $persistence := toJson .Values.persistence }}
{{- if ne $persistence (dig "metadata" "annotations" "etcd-ts/persistence" $persistence $running) }}
  {{- fail (printf "Kubernetes cannot change the volumes of a StatefulSet. To change persistence, run `kubectl --namespace %s delete statefulset %s --cascade=orphan`, which leaves the pods running, and repeat this upgrade. Existing claims stay as they are; see \"Volumes\" in the chart's README" $namespace $name) }}
{{- end }}

{{- $restoring := dig "metadata" "annotations" "etcd-ts/restore" "" $running }}
{{- if .Values.restore.url }}
  {{- if and $claims (not $restoring) }}
    {{- fail (printf "restore.url needs new volumes, but the claim data-%s exists; install under another release name" (keys $claims | sortAlpha | first)) }}
  {{- end }}
  {{- /* A restore that fails may be corrected. One that has completed is not repeated. */ -}}
  {{- if and $ready (ne $restoring (include "etcd-ts.restoreTarget" .)) }}
    {{- fail (printf "the restore has completed, so a new target would be ignored; to restore again, uninstall the release and delete the claim data-%s-0" $name) }}
  {{- end }}
{{- else if and $restoring (not $ready) (not $isConfirmed) }}
  {{- fail (printf "%s-0 is not ready, and without restore.url its restore would be abandoned if it has not completed; wait for it, or read its log. If the restore has completed, add --set confirmRevision=%d" $name .Release.Revision) }}
{{- end }}

{{- if not $running }}
  {{- range untilStep $replicas 5 1 }}
    {{- if hasKey $claims (print $name "-" .) }}
      {{- fail (printf "the claim data-%s-%d belongs to a larger cluster; install with its number of replicas" $name .) }}
    {{- end }}
  {{- end }}

{{- else if lt $replicas $before }}
  {{- $leaving := list }}
  {{- range untilStep $replicas $before 1 }}{{ $leaving = append $leaving (print $name "-" .) }}{{ end }}
  {{- if not $isConfirmed }}
    {{- $etcdctl := include "etcd-ts.etcdctl" . }}
    {{- fail (join "\n" (list
      (printf "scaling down from %d to %d members was rejected, since stopped members would still count towards the quorum." $before $replicas)
      (printf "To keep all members, add --set replicas=%d. To scale down:" $before)
      (printf "  1. Check that all members are healthy: %s endpoint health --cluster" $etcdctl)
      (printf "  2. Find the IDs of %s: %s member list" (join ", " $leaving) $etcdctl)
      (printf "  3. Remove them, one at a time: %s member remove <ID>" $etcdctl)
      "     If the error is \"unhealthy cluster\", repeat the command after a few seconds."
      (printf "  4. Repeat this upgrade with --set confirmRevision=%d" .Release.Revision)
      (printf "  5. Delete their volumes: kubectl --namespace %s delete pvc data-%s" $namespace (join " data-" $leaving))
    )) }}
  {{- end }}
  {{- /* The pod of a removed member exits. */ -}}
  {{- range $leaving }}
    {{- if hasKey $ready . }}{{ fail (printf "%s is still a member; remove it first" .) }}{{ end }}
  {{- end }}

{{- else if and $ready (not $isConfirmed) }}
  {{- /* Kubernetes replaces the last pod first, even while another is down. */ -}}
  {{- $last := print $name "-" (sub $before 1) }}
  {{- if and (gt $before 1) (hasKey $ready $last) (le (len $ready) (div $before 2 | add1)) }}
    {{- fail (printf "only %d of %d members are ready, so restarting %s would lose the quorum; wait for the others. If this upgrade restarts no pod, or to accept an outage, add --set confirmRevision=%d" (len $ready) $before $last .Release.Revision) }}
  {{- end }}
{{- end }}
