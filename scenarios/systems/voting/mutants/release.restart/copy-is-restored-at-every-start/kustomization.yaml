# Hooks copy all keys before Redis stops, and put them back at its start. What was deleted or overwritten in between returns.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: copy-is-restored-at-every-start
  annotations:
    gauntlet.test/breaks: queue
    gauntlet.test/check: release.restart/reads-current
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: redis}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env
        value:
          - name: COPY
            value: for _, key in ipairs(redis.call('KEYS', '*')) do redis.call('COPY', key, key, 'DB', ARGV[1], 'REPLACE') end
      - op: add
        path: /spec/template/spec/containers/0/lifecycle
        value:
          preStop:
            exec:
              command: [sh, -c, 'redis-cli EVAL "$COPY" 0 1; sleep 3']
          postStart:
            exec:
              command: [sh, -c, 'until redis-cli -e -n 1 EVAL "$COPY" 0 0; do sleep 0.2; done']
