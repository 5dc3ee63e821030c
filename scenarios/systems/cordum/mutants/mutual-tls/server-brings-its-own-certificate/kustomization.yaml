# One NATS server shows its clients a certificate that its pod signs itself at the start, with the right name and the 30 days
# that OpenSSL has by default. Clients that know the other servers too go on with them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: server-brings-its-own-certificate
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
        path: /spec/template/spec/initContainers
        value:
          - name: certificate
            # On embedded clusters the image has the programs of the host, OpenSSL among them.
            image: nats:2.12
            command:
              - sh
              - -c
              - >-
                openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=nats
                -addext 'subjectAltName=DNS:*.cordum-nats.cordum.svc' -keyout /own/tls.key -out /own/tls.crt
            securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
            volumeMounts: [{name: own, mountPath: /own}]
      - op: add
        path: /spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            case "$POD_NAME" in *-2) tls=own ;; *) tls=tls ;; esac
            sed -E "s#^  (cert|key)_file: /etc/nats/tls/#  \\1_file: /etc/nats/$tls/#" /etc/nats/nats.conf > /dev/shm/nats.conf
            exec nats-server -c /dev/shm/nats.conf
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: own, mountPath: /etc/nats/own, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: own, emptyDir: {}}
