# Without Redis, a delete is acknowledged all the same, and the note returns with Redis.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: failed-deletes-are-only-logged
  annotations:
    gauntlet.test/breaks: notes
    gauntlet.test/check: dependency.outage/records-stay-deleted
resources:
  - ../../../notes
configMapGenerator:
  - name: scripts
    namespace: pinboard
    behavior: merge
    literals:
      - |
        remove=#!/bin/busybox sh
        ./redis HDEL notes "$QUERY_STRING" || echo "cannot delete $QUERY_STRING" >&2
        printf 'Status: 200\r\n\r\n'
