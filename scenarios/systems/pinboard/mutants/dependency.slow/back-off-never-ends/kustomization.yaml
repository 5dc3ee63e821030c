# After one slow answer, every write pauses first, for as long as the pod lives.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: back-off-never-ends
  annotations:
    gauntlet.test/breaks: http.bounds-requests
    gauntlet.test/check: dependency.slow/speed-returns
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
        [ ! -e /www/back-off ] || sleep 1
        began=$(date +%s)
        ./redis HSET notes "$id" "$text" || exec printf 'Status: 503\r\n\r\n'
        [ $(($(date +%s) - began)) -lt 2 ] || touch /www/back-off
        printf 'Status: 201\r\n\r\n%s\n' "$id"
