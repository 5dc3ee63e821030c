# All three Sentinels must agree that the primary is down, although one of them is in its pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: quorum-needs-every-sentinel
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-serving
    gauntlet.test/check: redis.failover/sentinel-quorum
    gauntlet.test/overlay: sentinel
resources:
  - ../../../sentinel
patches:
  - target: {kind: StatefulSet, name: board}
    patch: |
      - op: replace
        path: /spec/template/spec/initContainers/0/command
        value: [sh, -c, "sh /configuration/configure.sh && sed -i 's/6379 2/6379 3/' /etc/member/sentinel.conf"]
