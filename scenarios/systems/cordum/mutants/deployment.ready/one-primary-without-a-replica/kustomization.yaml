# The init job leaves out the last replica. Six pods are ready, and two primaries of three have a replica.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-primary-without-a-replica
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: deployment.ready/replicas-per-primary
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
            set -e
            sh /etc/redis/conf/init.sh
            . /etc/redis/conf/cli.sh
            for i in 5 4 3 2 1; do
              last=cordum-redis-$i.cordum-redis.cordum.svc
              if cli -h $last INFO replication | grep -q ^role:slave; then break; fi
            done
            cli --cluster del-node cordum-redis-0.cordum-redis.cordum.svc:6379 "$(cli -h $last CLUSTER MYID)"
