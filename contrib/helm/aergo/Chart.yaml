apiVersion: v2
name: aergo
description: Version control for shared ledgers, as one host, stateless hosts over an object store, or a network of delegates
type: application
version: 0.7.0
appVersion: "0.7"
kubeVersion: ">=1.27.0-0"
