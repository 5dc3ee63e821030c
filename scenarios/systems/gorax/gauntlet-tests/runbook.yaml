# yaml-language-server: $schema=../../../experiments/test.schema.json
name: updates
description: The commands of the guide update, roll back, resize and drain, while the API keeps serving.
promise: updates
overlays: [production]
needs: {cluster: [map-images]}
clients: {pause: 200ms}
impact: zero-downtime
steps:
  # The guide's tag v1.2.3 is the one that is deployed, so the commands have the next one.
  - assert:
      resource:
        - &old-api
          kind: Pod
          metadata: {labels: {component: api}}
          spec: {containers: [{image: "gorax/api:v1.2.3"}]}
        - &old-worker
          kind: Pod
          metadata: {labels: {component: worker}}
          spec: {containers: [{image: "gorax/worker:v1.2.3"}]}

  # Update API image
  - run: {command: [kubectl, set, image, deployment/prod-gorax-api, "api=gorax/api:v1.2.4", -n, gorax-prod]}
  - run: {command: [kubectl, rollout, status, deployment/prod-gorax-api, -n, gorax-prod], timeout: 2m}
  - run: {command: [kubectl, rollout, history, deployment/prod-gorax-api, -n, gorax-prod]}
  - error: {resource: *old-api, timeout: 2m}

  # Update worker image
  - run: {command: [kubectl, set, image, deployment/prod-gorax-worker, "worker=gorax/worker:v1.2.4", -n, gorax-prod]}
  - error: {resource: *old-worker, timeout: 2m}
  - await-ready: {workload: prod-gorax-worker, within: 2m}

  # Rollback if needed
  - run: {command: [kubectl, rollout, undo, deployment/prod-gorax-api, -n, gorax-prod]}
  - error:
      resource:
        kind: Pod
        metadata: {labels: {component: api}}
        spec: {containers: [{image: {$not: "gorax/api:v1.2.3"}}]}
      timeout: 2m
  - await-ready: {workload: prod-gorax-api, within: 2m}
---
name: resources
description: The workers are replaced by pods with more resources.
promise: troubleshooting.memory
overlays: [production]
clients: {pause: 200ms}
impact: zero-downtime
steps:
  - assert:
      resource: &small-worker
        kind: Pod
        metadata: {labels: {component: worker}}
        spec: {containers: [{resources: {limits: {memory: {$not: 2Gi}}}}]}
  - run:
      command:
        - sh
        - -c
        - >-
          kubectl set resources deployment prod-gorax-worker -n gorax-prod
          --limits=cpu=2000m,memory=2Gi --requests=cpu=1000m,memory=1Gi
  - error: {resource: *small-worker, timeout: 2m}
  - await-ready: {workload: prod-gorax-worker, within: 2m}
---
name: drain
description: A node is drained, and is schedulable again afterwards.
promise: drain
overlays: [production]
# A command may drain only the nodes of a cluster that the run has created, which can also stop them.
needs: {cluster: [drain-nodes, stop-node]}
clients: {pause: 200ms}
impact: zero-downtime
steps:
  # The guide's `node-name` is the node of the first API pod.
  - run:
      command:
        - sh
        - -ec
        - |
          node=$(kubectl get pods -l component=api -o jsonpath='{.items[0].spec.nodeName}')
          kubectl drain "$node" --ignore-daemonsets --delete-emptydir-data
          left=$(kubectl get pods -l 'component in (api, worker)' --field-selector "spec.nodeName=$node" -o name)
          kubectl uncordon "$node"
          test -z "$left"
      timeout: 2m
  - error: {resource: {kind: Node, spec: {unschedulable: true}}}
  - await-steady
---
name: staging
description: Applying the overlay replaces the pods of an earlier release.
promise: updates
overlays: [staging]
needs: {cluster: [map-images]}
clients: {pause: 200ms}
impact: zero-downtime
steps:
  # Roll out the earlier release.
  - run: {command: [kubectl, set, image, deployment/staging-gorax-api, "*=gorax/api:v1.2.2"]}
  - run: {command: [kubectl, set, image, deployment/staging-gorax-worker, "*=gorax/worker:v1.2.2"]}
  - run: {command: [kubectl, rollout, status, deployment/staging-gorax-api], timeout: 2m}
  - run: {command: [kubectl, rollout, status, deployment/staging-gorax-worker], timeout: 2m}

  # Deploy to staging. The guide's directory is deployments/kubernetes/overlays/staging; the deployed one adds the database.
  # That is left out, since the run has added its label to the immutable `volumeClaimTemplates`.
  - run: {command: [sh, -c, 'kubectl apply -k "$MANIFESTS" -l "app!=postgres"']}
  - run: {command: [kubectl, get, pods, -n, gorax-staging, -o, wide]}
  - run: {command: [kubectl, get, hpa, -n, gorax-staging]}
  - error:
      resource: {kind: Pod, spec: {containers: [{image: {$contains: v1.2.2}}]}}
      timeout: 2m
  - await-steady
