#!/bin/sh
# Prints how many connections the pools of all pods of the API can have together.
set -eu
# A variable of the container overrides that of the ConfigMap.
variables=$(kubectl set env deployment/volundr --containers volundr --list --resolve)
pool=$(printf '%s\n' "$variables" | sed -n 's/^DATABASE_MAX_POOL_SIZE=//p')
if [ -z "$pool" ]; then
  pool=$(kubectl get configmap volundr --output 'jsonpath={.data.DATABASE_MAX_POOL_SIZE}')
fi
pods=$(sh connection-pools/max-pods.sh volundr)
echo $((pods * ${pool:?}))
