#!/bin/sh
# Usage: patch-volume.sh PVC PATCH
# Patches the PersistentVolume that has or had this PVC. Its name is not known in advance.
set -eu
volume=$(kubectl get pv --output "jsonpath={.items[?(@.spec.claimRef.name=='$1')].metadata.name}")
kubectl patch pv "$volume" --type merge --patch "$2"
