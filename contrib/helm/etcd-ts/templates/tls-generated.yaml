{{- if eq .Values.tls.source "generated" }}
{{- /* A certificate is reused until its names change. To renew it, delete its Secret and upgrade. */ -}}
{{- $name := include "etcd-ts.fullname" . }}
{{- $days := 3650 }}
{{- $subjects := dict
  "-tls" (list $name (list "127.0.0.1") (include "etcd-ts.dnsNames" . | splitList "," | concat (list)))
  "-client-tls" (list .Values.tls.clientCommonName (list) (list)) }}
{{- $secrets := dict }}
{{- range list "-ca" "-tls" "-client-tls" }}
  {{- with lookup "v1" "Secret" $.Release.Namespace (print $name .) }}
    {{- $suffix := trimPrefix $name .metadata.name }}
    {{- $names := get $subjects $suffix | toJson | sha256sum }}
    {{- if eq (dig "metadata" "annotations" "etcd-ts/names" $names .) $names }}
      {{- $_ := set $secrets $suffix .data }}
    {{- end }}
  {{- end }}
{{- end }}

{{- $ca := "" }}
{{- with get $secrets "-ca" }}
  {{- $ca = buildCustomCert (get . "tls.crt") (get . "tls.key") }}
{{- else }}
  {{- if $secrets }}
    {{- fail (printf "the Secret %s-ca is missing, and a new CA would not match the existing certificates; restore it, or set tls.source=secret and tls.secretName=%s-tls" $name $name) }}
  {{- end }}
  {{- $ca = genCA (print $name "-ca") $days }}
  {{- $_ := set $secrets "-ca" (dict "tls.crt" (b64enc $ca.Cert) "tls.key" (b64enc $ca.Key)) }}
{{- end }}

{{- range $suffix, $subject := $subjects }}
  {{- if not (hasKey $secrets $suffix) }}
    {{- $pair := genSignedCert (index $subject 0) (index $subject 1) (index $subject 2) $days $ca }}
    {{- $_ := set $secrets $suffix (dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $pair.Cert) "tls.key" (b64enc $pair.Key)) }}
  {{- end }}
{{- end }}

{{- range $suffix, $data := $secrets }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "etcd-ts.metadata" (list $ $suffix) | nindent 2 }}
  annotations:
    # The volumes outlive the release, and so must the certificates that its clients hold.
    helm.sh/resource-policy: keep
    etcd-ts/names: {{ get $subjects $suffix | toJson | sha256sum | quote }}
type: kubernetes.io/tls
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
