#!/bin/sh
# Usage: max-pods.sh DEPLOYMENT
# Prints the most pods that a Deployment can have: the maxReplicas of its HPA, and the maxSurge of a rollout.
set -eu
replicas=$(kubectl get hpa --output "jsonpath={.items[?(@.spec.scaleTargetRef.name=='$1')].spec.maxReplicas}")
if [ -z "$replicas" ]; then
  replicas=$(kubectl get deployment "$1" --output 'jsonpath={.spec.replicas}')
fi
surge=$(kubectl get deployment "$1" --output 'jsonpath={.spec.strategy.rollingUpdate.maxSurge}')
case $surge in
  # Kubernetes rounds a percentage up.
  *%) surge=$(((replicas * ${surge%\%} + 99) / 100)) ;;
esac
echo $((replicas + ${surge:-0}))
