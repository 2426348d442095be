apiVersion: v2
name: etcd-ts
description: An etcd-compatible cluster that replaces lost members by itself
type: application
version: 0.13.0
appVersion: "0.13.0"
kubeVersion: ">=1.27.0-0"
keywords: [etcd, key-value, raft]
