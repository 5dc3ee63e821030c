# A server that has lost the quorum goes on as a cluster of one. The others come back as a second cluster, which lacks its writes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: survivor-forces-a-new-cluster
  annotations:
    gauntlet.test/breaks: members
    gauntlet.test/check: etcd.member-loss/revisions-kept
resources:
  - ../../../deploy
patches:
  - target:
      kind: StatefulSet
      name: etcd
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/command/0
        value: |
          is_healthy() { etcdctl endpoint health --command-timeout=1s > /dev/null 2>&1; }
          "$0" "$@" &
          until [ -e /var/lib/etcd/joined ] || is_healthy; do sleep 1; done
          touch /var/lib/etcd/joined
          failures=0
          while [ $failures -lt 5 ]; do
            if is_healthy; then failures=0; else failures=`expr $failures + 1`; fi
            sleep 1
          done
          kill -9 $!
          wait
          exec "$0" "$@" --force-new-cluster --listen-peer-urls=http://127.0.0.1:2380
      - op: add
        path: /spec/template/spec/containers/0/command/0
        value: -c
      - op: add
        path: /spec/template/spec/containers/0/command/0
        value: sh
