#!/bin/sh
# Usage: rerun-init.sh [PATCH]
# Replaces the init Job of Redis with a new one. A patch that changes its name makes a copy instead.
set -eu
generated='{controller-uid: null, job-name: null,
  batch.kubernetes.io/controller-uid: null, batch.kubernetes.io/job-name: null}'
edit() { kubectl patch --local -f - -o yaml --type=merge --patch="$1"; }
kubectl get job cordum-redis-cluster-init -o yaml |
  edit "spec: {selector: null, template: {metadata: {labels: $generated}}}" |
  edit "${1:-status: null}" |
  kubectl replace --force --cascade=foreground -f -
