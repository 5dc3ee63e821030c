# The Redis exporter listens on loopback only, and has lost the probe that would show it. Its port is still declared.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: exporter-on-loopback
  annotations:
    gauntlet.test/breaks: redis.cluster
    gauntlet.test/check: deployment.ready/service-answers
resources:
  - ../../../deploy/k8s/production
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: cordum-redis, namespace: cordum}
      spec:
        template:
          spec:
            containers:
              - name: redis
              - name: exporter
                readinessProbe: null
                env:
                  - {name: REDIS_EXPORTER_WEB_LISTEN_ADDRESS, value: "127.0.0.1:9121"}
