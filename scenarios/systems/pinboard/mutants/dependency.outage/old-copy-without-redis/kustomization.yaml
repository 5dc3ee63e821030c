# Without Redis, a pod answers with the first text of the note that it has seen.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: old-copy-without-redis
  annotations:
    gauntlet.test/breaks: notes
    gauntlet.test/check: dependency.outage/records-linearizable
resources:
  - ../../../notes
configMapGenerator:
  - name: scripts
    namespace: pinboard
    behavior: merge
    literals:
      - |
        get=#!/bin/busybox sh
        copy=/www/$QUERY_STRING
        text=$(./redis HGET notes "$QUERY_STRING") || text=$(cat "$copy") || exec printf 'Status: 503\r\n\r\n'
        [ -n "$text" ] || exec printf 'Status: 404\r\n\r\n'
        [ -e "$copy" ] || echo "$text" > "$copy"
        printf 'Status: 200\r\n\r\n%s\n' "$text"
