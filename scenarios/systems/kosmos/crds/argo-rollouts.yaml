# The kind that the canary overlay uses, with only the schema that it relies on: how weights are passed to Traefik.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rollouts.argoproj.io
spec:
  group: argoproj.io
  scope: Namespaced
  names: {kind: Rollout, listKind: RolloutList, plural: rollouts, singular: rollout}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                strategy:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    canary:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        trafficRouting:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            traefik:
                              type: object
                              required: [weightedTraefikServiceName]
                              properties:
                                weightedTraefikServiceName: {type: string}
