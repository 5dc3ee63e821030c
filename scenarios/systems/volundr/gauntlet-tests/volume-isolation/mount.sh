#!/bin/sh
# Usage: mount.sh PVC SESSION USER
# Evaluates the deployed policy for a pod of this session and user that mounts the PVC. Exits with 1 if it is refused.
set -eu
policy=$(mktemp --suffix .yaml)
trap 'rm "$policy"' EXIT
kubectl get clusterpolicy volundr-claims --output yaml > "$policy"
# A rule that only audits refuses nothing: --audit-warn reports it as a warning.
kyverno apply "$policy" --audit-warn --resource - <<POD
apiVersion: v1
kind: Pod
metadata:
  name: session
  namespace: volundr
  labels: {app: session, session: $2, user: $3}
spec:
  containers: [{name: skuld, image: volundr-skuld}]
  volumes: [{name: files, persistentVolumeClaim: {claimName: $1}}]
POD
