# A note that cannot be read is said not to exist.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: errors-are-not-found
  annotations:
    gauntlet.test/breaks: notes
    gauntlet.test/check: dependency.outage/records-current
resources:
  - ../../../notes
configMapGenerator:
  - name: scripts
    namespace: pinboard
    behavior: merge
    literals:
      - |
        get=#!/bin/busybox sh
        text=$(./redis HGET notes "$QUERY_STRING")
        [ -n "$text" ] || exec printf 'Status: 404\r\n\r\n'
        printf 'Status: 200\r\n\r\n%s\n' "$text"
