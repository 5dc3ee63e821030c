# The files are mounted with `subPath`, so they never change.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mounted-with-sub-path
  annotations:
    gauntlet.test/breaks: reload
    gauntlet.test/check: certificate.renewal/new-certificate-served
    gauntlet.test/overlay: reloading
resources:
  - ../../../reloading
patches:
  - target: {kind: StatefulSet, name: bus}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/volumeMounts
        value:
          - {name: tls, mountPath: /tls/tls.crt, subPath: tls.crt}
          - {name: tls, mountPath: /tls/tls.key, subPath: tls.key}
