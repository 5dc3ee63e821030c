# The Service was copied from that of the result, with its selector. Voters get the wrong app.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: votes-go-to-the-result
  annotations:
    gauntlet.test/breaks: vote
    gauntlet.test/check: deployment.conformance/workload
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Service, name: vote}
    patch: |
      - op: replace
        path: /spec/selector/app
        value: result
