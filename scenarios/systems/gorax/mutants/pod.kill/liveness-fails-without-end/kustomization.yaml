# The database's liveness probe targets a closed port, with a failure threshold so high that it only causes warnings.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: liveness-fails-without-end
  annotations:
    gauntlet.test/check: pod.kill/no-repeated-warnings
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: StatefulSet
      name: postgres
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/livenessProbe
        value:
          exec: {command: [pg_isready, -p, "1"]}
          periodSeconds: 2
          timeoutSeconds: 5
          failureThreshold: 100000
