# After a second without an answer, the note is sent again under a new id.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: second-attempt-with-new-id
  annotations:
    gauntlet.test/breaks: notes
    gauntlet.test/check: dependency.slow/records-once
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
        timeout 1 ./redis HSET notes "$id" "$text" ||
          { read -r id < /proc/sys/kernel/random/uuid; ./redis HSET notes "$id" "$text"; } || exec printf 'Status: 503\r\n\r\n'
        printf 'Status: 201\r\n\r\n%s\n' "$id"
