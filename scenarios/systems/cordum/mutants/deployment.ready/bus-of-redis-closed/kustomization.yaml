# The policy of Redis admits the port for clients alone. Its nodes never meet on the cluster bus, and the init job waits for
# them until the deployment times out.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: bus-of-redis-closed
  annotations:
    gauntlet.test/breaks: redis.init
    gauntlet.test/check: deployment.ready/job-ends
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: NetworkPolicy, name: cordum-redis-ingress}
    patch: |
      - op: test
        path: /spec/ingress/0/ports/1/port
        value: 16379
      - op: remove
        path: /spec/ingress/0/ports/1
