# yaml-language-server: $schema=../../../experiments/test.schema.json
# A test ends at its first failed step. So a command that is known to fail comes last, after its corrected form.
# `kubectl apply` leaves out the StatefulSets: the run has added its label to their immutable `volumeClaimTemplates`.
name: updates
description: The commands of the guide update, roll back, restart and reload, while the services keep serving.
promise: updates
overlays: [production]
needs: {cluster: [map-images]}
clients: {pause: 200ms}
impact: zero-downtime
steps:
  - assert:
      resource: &old-pod {kind: Pod, spec: {containers: [{image: {$matches: '^cordum-.*:v0\.9\.7$'}}]}}

  # Rolling Updates, which begin with other image tags in the overlay
  - run:
      command:
        - sh
        - -c
        - >-
          kubectl kustomize --load-restrictor LoadRestrictionsNone "$MANIFESTS"
          | sed 's/:v0\.9\.7$/:v0.9.8/' | kubectl apply -f - -l 'app notin (nats, redis)'
      timeout: 1m
  - run: {command: [kubectl, rollout, status, deployment/cordum-api-gateway, -n, cordum], timeout: 3m}
  - error: {resource: *old-pod, timeout: 3m}
  - await-steady

  # Rollback
  - run: {command: [kubectl, rollout, undo, deployment/cordum-api-gateway, -n, cordum]}
  - run: {command: [kubectl, rollout, undo, deployment/cordum-scheduler, -n, cordum]}
  - run: {command: [kubectl, rollout, undo, deployment/cordum-safety-kernel, -n, cordum]}
  - run: {command: [kubectl, rollout, undo, deployment/cordum-workflow-engine, -n, cordum]}
  - run: {command: [kubectl, rollout, undo, deployment/cordum-context-engine, -n, cordum]}
  - run: {command: [kubectl, rollout, undo, deployment/cordum-dashboard, -n, cordum]}
  - error:
      resource: {kind: Pod, spec: {containers: [{image: {$contains: ":v0.9.8"}}]}}
      timeout: 3m
  - await-steady

  # As printed (finding 14)
  - run: {command: [kubectl, apply, -k, ../deploy/k8s/production]}
---
name: init-job
description: The init job of Redis can be run again on a cluster that exists.
promise: redis.init
overlays: [production]
needs: {cluster: [map-images]}
clients: {pause: 200ms}
impact: zero-downtime
steps:
  - run: {command: [kubectl, delete, job, cordum-redis-cluster-init, -n, cordum]}
  - error: {resource: {kind: Job, metadata: {name: cordum-redis-cluster-init}}}
  - run:
      command:
        - sh
        - -c
        - >-
          kubectl kustomize --load-restrictor LoadRestrictionsNone "$MANIFESTS"
          | kubectl apply -f - -l 'app notin (nats, redis)'
      timeout: 1m
  - assert:
      resource: {kind: Job, metadata: {name: cordum-redis-cluster-init}, status: {succeeded: 1}}
      timeout: 2m

  # As printed (finding 14)
  - run: {command: [kubectl, apply, -k, ../deploy/k8s/production]}
---
name: reload
description: The gateway caches its configuration again once that is deleted.
promise: settings.reload
overlays: [production]
clients: {pause: 200ms}
impact: zero-downtime
steps:
  # Corrected: in a pod that has redis-cli, with TLS and the password. The reply 1 means that the key was there.
  - exec:
      in: {pod: cordum-redis-0}
      container: redis
      command: [sh, -c, ". /etc/redis/conf/cli.sh; cli -c -e DEL cfg:system:default"]
      expect: {stdout: 1}
  - exec:
      in: {pod: cordum-redis-0}
      container: redis
      command: [sh, -c, ". /etc/redis/conf/cli.sh; cli -c -e EXISTS cfg:system:default"]
      expect: {stdout: 1}
      retry: true
      timeout: 1m

  # As printed (finding 20)
  - run:
      command:
        - sh
        - -c
        - kubectl exec -n cordum deployment/cordum-api-gateway -- redis-cli -h redis -p 6379 DEL cfg:system:default
---
name: certificate-rotation
description: The last step of a certificate rotation replaces the pods of all Deployments.
promise: certificates.rotation
overlays: [production]
clients: {pause: 200ms}
impact: zero-downtime
steps:
  - assert:
      resource: &not-restarted
        kind: Pod
        metadata:
          ownerReferences: [{kind: ReplicaSet}]
          annotations: {kubectl.kubernetes.io/restartedAt: null}
  # The guide prints no complete command to replace the Secret, and restarts no store (finding 48).
  - run: {command: [kubectl, rollout, restart, deployment, -n, cordum]}
  - error: {resource: *not-restarted, timeout: 3m}
  - await-steady
