{{- if eq .Values.tls.source "cert-manager" }}
{{- $name := include "etcd-ts.fullname" . }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "etcd-ts.metadata" (list . "") | nindent 2 }}
spec:
  secretName: {{ $name }}-tls
  commonName: {{ $name }}
  dnsNames: {{ include "etcd-ts.dnsNames" . | splitList "," | toJson }}
  ipAddresses: [127.0.0.1]
  usages: [digital signature, key encipherment, server auth, client auth]
  issuerRef: {{ toJson .Values.tls.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "etcd-ts.metadata" (list . "-client") | nindent 2 }}
spec:
  secretName: {{ $name }}-client-tls
  commonName: {{ .Values.tls.clientCommonName | quote }}
  usages: [digital signature, key encipherment, client auth]
  issuerRef: {{ toJson .Values.tls.issuerRef }}
{{- end }}
