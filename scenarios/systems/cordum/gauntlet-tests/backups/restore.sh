#!/bin/sh
# Usage: restore.sh CRONJOB [FILE]
# Restores the only backup on the PVC, and exits as run-job.sh does. Meanwhile the second half of FILE is missing.
# TIME in FILE stands for the time of the backup.
set -eu
files() { kubectl exec backup-files -- "$@"; }
time=$(files ls /backup | grep -o '[0-9]\{8\}T[0-9]\{6\}Z' | sort -u)
if [ $# -gt 1 ]; then
  file=/backup/$(echo "$2" | sed "s/TIME/$time/")
  files cp "$file" /backup/.whole
  trap 'files mv /backup/.whole "$file"' EXIT
  files truncate --size $(($(files stat -c %s "$file") / 2)) "$file"
fi
# The PVC can be mounted on one node at a time.
node=$(kubectl get pod backup-files -o jsonpath='{.spec.nodeName}')
sh scripts/run-job.sh "$1" --patch="
spec:
  template:
    spec:
      nodeName: $node
      containers: [{name: restore, env: [{name: BACKUP, value: $time}]}]"
