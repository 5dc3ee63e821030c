# The init job takes the pods in the order of their nodes. No replica is beside its primary, but one node has two of three votes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: two-primaries-on-one-node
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
            eval "$(sed 's/set -- $firsts $others/set -- `printf "%s\\n" "$@" | sort`/' /etc/redis/conf/spread.sh)"
            eval "$(grep -v spread.sh /etc/redis/conf/init.sh)"
