# The scheduler mounts the certificate of NATS, which is valid for clients too: a new cordum-client-tls never reaches it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: scheduler-borrows-a-certificate
  annotations:
    gauntlet.test/breaks: certificates.rotation
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Deployment, name: cordum-scheduler}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-scheduler}
      spec:
        template:
          spec:
            volumes:
              - {name: client-tls, secret: {secretName: cordum-nats-server-tls}}
