# A note that Redis does not take is acknowledged all the same.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: failed-writes-are-only-logged
  annotations:
    gauntlet.test/breaks: notes
    gauntlet.test/check: disk.full/records-kept
resources:
  - ../../../notes
configMapGenerator:
  - name: scripts
    namespace: pinboard
    behavior: merge
    literals:
      - |
        add=#!/bin/busybox sh
        read -r text
        read -r id < /proc/sys/kernel/random/uuid
        ./redis HSET notes "$id" "$text" || echo "cannot store $id" >&2
        printf 'Status: 201\r\n\r\n%s\n' "$id"
