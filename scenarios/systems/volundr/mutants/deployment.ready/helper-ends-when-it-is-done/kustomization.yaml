# A helper copies something into a session and ends. It is no init container, so it is started again and again.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: helper-ends-when-it-is-done
  annotations:
    gauntlet.test/check: deployment.ready/stays-ready
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: session-b}
    patch: |
      - op: add
        path: /spec/template/spec/containers/-
        value:
          name: templates
          image: busybox:1.36
          command: [sh, -c, sleep 8; echo copied]
