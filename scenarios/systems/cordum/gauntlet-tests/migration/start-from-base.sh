#!/bin/sh
# Replaces production and its data by base.yaml. The Secrets of production stay, which the migration needs.
set -eu
kinds=deployments,statefulsets,jobs,services,horizontalpodautoscalers,poddisruptionbudgets,networkpolicies,ingresses
kubectl delete "$kinds" --all --cascade=foreground
kubectl delete cronjob cordum-redis-backup cordum-redis-restore cordum-nats-backup cordum-nats-restore
kubectl delete persistentvolumeclaims --all
kubectl apply --server-side --force-conflicts -f ../deploy/k8s/base.yaml
kubectl wait --for=condition=available deployments --all --timeout=3m
