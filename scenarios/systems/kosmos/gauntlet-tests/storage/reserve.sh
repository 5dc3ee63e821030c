#!/bin/sh
# Usage: reserve.sh OLD_PVC NEW_PVC
# Reserves the PersistentVolume of a deleted PVC for a new one. It is deleted with the new one, so the test leaves none.
set -eu
volume=$(kubectl get pv --output "jsonpath={.items[?(@.spec.claimRef.name=='$1')].metadata.name}")
kubectl patch pv "$volume" --type merge --patch "
spec:
  claimRef: {name: $2, uid: null, resourceVersion: null}
  persistentVolumeReclaimPolicy: Delete"
