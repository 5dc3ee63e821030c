# Redis starts only if there is no lock from another instance. A graceful shutdown removes the lock; a lost pod cannot.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: redis-leaves-its-lock-behind
  annotations:
    gauntlet.test/breaks: kubernetes.replaces-pods
    gauntlet.test/check: node.loss/steady-state
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-redis
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value: [sh, -c, test ! -e /data/lock && touch /data/lock && exec sh /etc/redis/conf/start.sh]
      - op: add
        path: /spec/template/spec/containers/0/lifecycle
        value: {preStop: {exec: {command: [rm, /data/lock]}}}
