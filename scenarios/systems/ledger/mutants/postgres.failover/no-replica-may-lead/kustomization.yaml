# Only the first server may ever be the primary.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: failover
    gauntlet.test/check: postgres.failover/replica-takeover
resources:
  - ../../../deploy
patches:
  - target:
      kind: StatefulSet
      name: postgres
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args
        value:
          - |
            python3 /etc/patroni/role.py on_start replica || exit 1
            cp /etc/patroni/patroni.yml /tmp/patroni.yml
            [ "$POD_NAME" = postgres-0 ] || echo 'tags: {nofailover: true}' >> /tmp/patroni.yml
            patroni /tmp/patroni.yml &
            trap 'kill $!; wait $!; exit $?' TERM
            wait $!
