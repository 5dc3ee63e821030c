# The init job pairs one primary with the other pod of its node. Pods are spread evenly, and every primary has a replica.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: replica-beside-its-primary
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: node.loss/slots-served
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Job, name: cordum-redis-cluster-init}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            eval "$(sed 's/if apart/if ! apart/' /etc/redis/conf/spread.sh)"
            eval "$(grep -v spread.sh /etc/redis/conf/init.sh)"
