# The public address meant for the guestbook is on the Redis leader instead.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: address-of-the-wrong-service
  annotations:
    gauntlet.test/breaks: inside
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Service, name: redis-leader}
    patch: |
      - op: add
        path: /spec/type
        value: LoadBalancer
