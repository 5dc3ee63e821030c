# Without Redis, the answer is a success with an apology as the note.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: apology-in-place-of-the-note
  annotations:
    gauntlet.test/breaks: notes
    gauntlet.test/check: dependency.outage/records-intact
resources:
  - ../../../notes
configMapGenerator:
  - name: scripts
    namespace: pinboard
    behavior: merge
    literals:
      - |
        get=#!/bin/busybox sh
        text=$(./redis HGET notes "$QUERY_STRING") || text='Please try again later'
        [ -n "$text" ] || exec printf 'Status: 404\r\n\r\n'
        printf 'Status: 200\r\n\r\n%s\n' "$text"
