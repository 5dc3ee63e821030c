# The gateway has a sidecar that requests 400m. Two gateways fit in the quota of requests; the autoscaler's ten do not.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: sidecar-fills-the-quota
  annotations:
    gauntlet.test/breaks: scaling
    gauntlet.test/check: deployment.conformance/quota-at-maximum
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Deployment, name: cordum-api-gateway}
    patch: |
      - op: add
        path: /spec/template/spec/containers/-
        value:
          name: log-shipper
          image: busybox:1.36
          command: [sleep, 1d]
          resources: {requests: {cpu: 400m}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
