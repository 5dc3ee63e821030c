# The context engine's list of Redis nodes lacks the last one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: context-engine-knows-five-nodes
  annotations:
    gauntlet.test/breaks: redis.clients
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Deployment, name: cordum-context-engine}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-context-engine}
      spec:
        template:
          spec:
            containers:
              - name: context-engine
                env:
                  - name: REDIS_CLUSTER_ADDRESSES
                    value: cordum-redis-0.cordum-redis.cordum.svc:6379,cordum-redis-1.cordum-redis.cordum.svc:6379,cordum-redis-2.cordum-redis.cordum.svc:6379,cordum-redis-3.cordum-redis.cordum.svc:6379,cordum-redis-4.cordum-redis.cordum.svc:6379
