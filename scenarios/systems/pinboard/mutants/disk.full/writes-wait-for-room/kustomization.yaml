# A write is repeated for a minute, so that clients get no answer.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: writes-wait-for-room
  annotations:
    gauntlet.test/breaks: store.survives-full-volume
    gauntlet.test/check: disk.full/writes-fail-with-error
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
        tries=0
        until ./redis HSET notes "$id" "$text"; do
          [ $((tries += 1)) -lt 20 ] || exec printf 'Status: 503\r\n\r\n'
          sleep 3
        done
        printf 'Status: 201\r\n\r\n%s\n' "$id"
