apiVersion: v2
name: artillery
description: Agents of artillery, with one chain of replicas or many
type: application
version: 0.6.0
kubeVersion: ">=1.25.0-0"
