# One NATS server shows its peers the certificate of Redis. They refuse it, and the cluster forms over the routes that it opens itself.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: route-with-the-name-of-another
  annotations:
    gauntlet.test/breaks: nats.cluster
    gauntlet.test/check: mutual-tls/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-nats
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            case "$POD_NAME" in *-2) tls=other ;; *) tls=tls ;; esac
            sed -E "s#^    (cert|key)_file: /etc/nats/tls/#    \\1_file: /etc/nats/$tls/#" /etc/nats/nats.conf > /dev/shm/nats.conf
            exec nats-server -c /dev/shm/nats.conf
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: other, mountPath: /etc/nats/other, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: other, secret: {secretName: cordum-redis-server-tls, defaultMode: 0440}}
