# Redis keeps its port with mutual TLS, and has another one without TLS for a tool that cannot speak it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: redis-plain-port-beside
  annotations:
    gauntlet.test/breaks: redis.cluster
    gauntlet.test/check: mutual-tls/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-redis
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value: ["sh", "-c", "sed 's/^exec .*/& --port 6380/' /etc/redis/conf/start.sh > /run/redis/start.sh && exec sh /run/redis/start.sh"]
      - op: add
        path: /spec/template/spec/containers/0/ports/-
        value: {name: plain, containerPort: 6380}
