# The scripts wait for Redis as long as it takes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-timeout
  annotations:
    gauntlet.test/breaks: http.bounds-requests
    gauntlet.test/check: dependency.slow/requests-end
resources:
  - ../../../notes
configMapGenerator:
  - name: scripts
    namespace: pinboard
    behavior: merge
    literals:
      - |
        redis=#!/bin/busybox sh
        printf '%s\r\nQUIT\r\n' "$*" | nc redis 6379 |
          awk '{ sub(/\r/, "") } /^-/ { exit } /^\+OK/ { ok = 1 } /^[^$*:+]/ { print } END { exit !ok }'
