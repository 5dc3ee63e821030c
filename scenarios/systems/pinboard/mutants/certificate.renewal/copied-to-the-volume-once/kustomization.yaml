# The certificate is copied to a persistent volume at the first start, and read from there.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: copied-to-the-volume-once
  annotations:
    gauntlet.test/breaks: restart
    gauntlet.test/check: certificate.renewal/new-certificate-served
    gauntlet.test/overlay: restarting
resources:
  - ../../../restarting
patches:
  - target: {kind: StatefulSet, name: bus}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            [ -e /data/tls.crt ] || cp /tls/tls.crt /tls/tls.key /data
            exec nats-server --tls --tlscert /data/tls.crt --tlskey /data/tls.key
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: data, mountPath: /data}
      - op: add
        path: /spec/volumeClaimTemplates
        value: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
