# The NATS server reloads its certificate when the file changes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../restarting
patches:
  - target: {kind: StatefulSet, name: bus}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            echo 'tls {cert_file: /tls/tls.crt, key_file: /tls/tls.key}' > /tmp/nats.conf
            nats-server --config /tmp/nats.conf &
            trap 'exit 0' TERM
            cp /tls/tls.crt /tmp/served.crt
            while sleep 2 && kill -0 $!; do
              cmp -s /tls/tls.crt /tmp/served.crt || { cp /tls/tls.crt /tmp/served.crt; kill -HUP $!; }
            done
