apiVersion: v1
kind: Service
metadata:
  {{- include "etcd-ts.metadata" (list . "-headless") | nindent 2 }}
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  # Members must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "etcd-ts.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 2379, targetPort: client }
    - { name: peer, port: 2380, targetPort: peer }
    - { name: metrics, port: 2381, targetPort: metrics }
---
apiVersion: v1
kind: Service
metadata:
  {{- include "etcd-ts.metadata" (list . "") | nindent 2 }}
spec:
  selector:
    {{- include "etcd-ts.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 2379, targetPort: client }
