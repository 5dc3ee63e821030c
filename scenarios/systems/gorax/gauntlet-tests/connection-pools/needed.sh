#!/bin/sh
# Usage: needed.sh NAME_PREFIX
# Prints how many connections the pools of all pods of the API and of the workers can have together.
set -eu
pool=$(kubectl get configmap "$1-gorax-config" --output 'jsonpath={.data.db-max-open-conns}')
api=$(sh connection-pools/max-pods.sh "$1-gorax-api")
workers=$(sh connection-pools/max-pods.sh "$1-gorax-worker")
echo $(((api + workers) * ${pool:?}))
