# The scheduler may reach every address but the metadata service, as templates on the internet have it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: world-but-metadata
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: NetworkPolicy
      name: cordum-scheduler-egress
    patch: |
      - op: add
        path: /spec/egress/-
        value:
          to:
            - ipBlock:
                cidr: 0.0.0.0/0
                except: [169.254.169.254/32]
