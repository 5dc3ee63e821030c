# The init job ends as soon as the first node knows the cluster, however many nodes are lacking: it is never stuck.
# It waits for that node first: NetworkPolicies admit a new pod late, and a refused connection would run the intact script.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: init-job-asks-one-node
  annotations:
    gauntlet.test/breaks: troubleshooting.init-job
    gauntlet.test/check: troubleshooting/step-passes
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
          - >-
            . /etc/redis/conf/cli.sh;
            until [ "$(ask -h cordum-redis-0.cordum-redis.cordum.svc PING)" = PONG ]; do sleep 1; done;
            cli -h cordum-redis-0.cordum-redis.cordum.svc CLUSTER INFO | grep -q '^cluster_slots_assigned:16384'
            || exec sh /etc/redis/conf/init.sh
