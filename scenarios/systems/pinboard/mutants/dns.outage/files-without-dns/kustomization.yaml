# While the name of Redis does not resolve, a pod keeps notes in its own files.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: files-without-dns
  annotations:
    gauntlet.test/breaks: notes
    gauntlet.test/check: dns.outage/records-kept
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
        if nc redis 6379 < /dev/null 2>&1 | grep -q 'bad address'; then
          echo "$text" > "/www/$id"
        else
          ./redis HSET notes "$id" "$text" || exec printf 'Status: 503\r\n\r\n'
        fi
        printf 'Status: 201\r\n\r\n%s\n' "$id"
