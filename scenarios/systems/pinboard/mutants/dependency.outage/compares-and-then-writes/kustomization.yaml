# An edit compares and writes in two steps, so that concurrent ones all succeed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: compares-and-then-writes
  annotations:
    gauntlet.test/breaks: notes
    gauntlet.test/check: dependency.outage/updates-kept
resources:
  - ../../../notes
configMapGenerator:
  - name: scripts
    namespace: pinboard
    behavior: merge
    literals:
      - |
        edit=#!/bin/busybox sh
        read -r old new
        text=$(./redis HGET notes "$QUERY_STRING") || exec printf 'Status: 503\r\n\r\n'
        [ "$text" = "$old" ] || exec printf 'Status: 409\r\n\r\n'
        ./redis HSET notes "$QUERY_STRING" "$new" || exec printf 'Status: 503\r\n\r\n'
        printf 'Status: 200\r\n\r\n'
