#!/bin/sh
# Usage: run-job.sh CRONJOB [OPTION OF KUBECTL PATCH]
# Runs a Job of the CronJob without retries, and prints its logs. Exits with 0 if it succeeds, and with 10 if it fails.
set -eu
job=$(
  kubectl create job "$1-$(date +%s)" --from="cronjob/$1" --dry-run=client -o yaml |
    kubectl patch --local -f - -o yaml --patch='{"spec": {"backoffLimit": 0}}' |
    kubectl patch --local -f - -o yaml "${2:---patch={\}}" |
    kubectl create -f - -o name
)
while :; do
  conditions=$(kubectl get "$job" -o jsonpath='{.status.conditions[?(@.status=="True")].type}')
  case $conditions in
    *Complete*) code=0 && break ;;
    *Failed*) code=10 && break ;;
  esac
  sleep 1
done
kubectl logs "$job" --all-containers
kubectl delete "$job" > /dev/null
exit $code
