{{- /* The checks of src/member/config/limits-file.ts that the schema lacks. A running member would keep its previous rules, but fail at its next start. */ -}}
{{- if and .Values.limits (regexMatch "(?i)limits[-_]file" (toJson (list .Values.extraArgs .Values.extraEnv))) }}
  {{- fail "set limits or --limits-file, not both" }}
{{- end }}
{{- $names := dict }}
{{- range $rule := .Values.limits }}
  {{- $label := printf "limits: %q" .name }}
  {{- $amounts := omit . "name" "user" "common-name" "prefix" "mode" "applies-to" }}
  {{- $quotas := pick . "max-bytes" "max-keys" }}
  {{- if hasKey $names .name }}
    {{- fail (print $label " is the name of two rules") }}
  {{- else if not $amounts }}
    {{- fail (print $label " has no rate or maximum, such as requests-per-second or max-bytes") }}
  {{- else if and $quotas (not (hasKey . "prefix")) }}
    {{- fail (print $label " has a quota, which needs a prefix") }}
  {{- else if and $quotas (or (eq (get . "user") "*") (hasKey . "common-name")) }}
    {{- fail (print $label " has a quota, which counts the keys of all callers; move it to a rule without common-name or user: \"*\"") }}
  {{- else if and (hasKey . "prefix") (pick . "max-watchers" "max-leases" "logins-per-second") }}
    {{- fail (print $label " limits watchers, leases or logins; move that to a rule without a prefix") }}
  {{- else if and (hasKey . "applies-to") (not (pick . "requests-per-second" "bytes-per-second" "range-keys-per-second")) }}
    {{- fail (print $label " has applies-to, which needs a rate of requests, bytes or range keys") }}
  {{- end }}
  {{- range $key, $amount := $amounts }}
    {{- if regexMatch `^[1-9][0-9]{0,2}\.[0-9]{3} ?B?$` (toString $amount) }}
      {{- fail (printf "%s: %s is ambiguous: the point in %v may separate thousands" $label $key $amount) }}
    {{- end }}
  {{- end }}
  {{- $_ := set $names .name true }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etcd-ts.metadata" (list . "-limits") | nindent 2 }}
data:
  {{- /* As JSON, since toYaml folds a long text into lines, which a member rejects. */}}
  limits.yaml: |
    limits:{{ if not .Values.limits }} []{{ end }}
    {{- range .Values.limits }}
      - {{ toJson . }}
    {{- end }}
