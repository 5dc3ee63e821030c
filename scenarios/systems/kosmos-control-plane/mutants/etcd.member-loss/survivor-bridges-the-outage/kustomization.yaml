# A server that has lost the quorum serves from a copy of its data for a while, as a cluster of one. Then it joins the others again,
# and what it has acknowledged meanwhile is gone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: survivor-bridges-the-outage
  annotations:
    gauntlet.test/breaks: members
    gauntlet.test/check: etcd.member-loss/writes-need-quorum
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
          cp -r /var/lib/etcd/data /var/lib/etcd/copy
          timeout -s KILL 12 "$0" "$@" --data-dir=/var/lib/etcd/copy --force-new-cluster
          exec "$0" "$@"
      - op: add
        path: /spec/template/spec/containers/0/command/0
        value: -c
      - op: add
        path: /spec/template/spec/containers/0/command/0
        value: sh
