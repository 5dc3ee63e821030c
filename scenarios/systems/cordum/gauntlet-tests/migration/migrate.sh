#!/bin/sh
# The steps of deploy/k8s/migrate/README.md.
set -eu
cd ../deploy/k8s
build() { kubectl kustomize --load-restrictor LoadRestrictionsNone "$1" | kubectl apply --server-side --force-conflicts -f -; }
# Unlike `kubectl wait`, it also ends when the Job fails.
run() { sh ../../gauntlet-tests/scripts/run-job.sh "cordum-migrate-$1"; }

kubectl apply --server-side -f migrate/claim.yaml
# A mutant has deployed its own version of these CronJobs.
kubectl get configmap cordum-migrate-scripts > /dev/null 2>&1 || kubectl apply --server-side -f migrate/copy.yaml

kubectl delete deployment --cascade=foreground cordum-api-gateway cordum-dashboard cordum-scheduler \
  cordum-workflow-engine cordum-safety-kernel cordum-context-engine

run save-redis
run save-nats

kubectl delete deployment --cascade=foreground redis nats

build migrate/stores
kubectl rollout status statefulset/cordum-nats
kubectl rollout status statefulset/cordum-redis
kubectl wait --for=condition=complete job/cordum-redis-cluster-init --timeout=5m

run load-redis
run load-nats

build "$MANIFESTS"
