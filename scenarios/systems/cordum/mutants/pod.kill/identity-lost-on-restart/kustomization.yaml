# Data and nodes.conf lie in the container's own file system: a node that dies restarts with a new identity and never rejoins.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: identity-lost-on-restart
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: pod.kill/redundancy-returns
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-redis
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value: ["sh", "-c", "sed 's#^exec .*#& --dir /var/tmp --cluster-config-file /var/tmp/nodes.conf#' /etc/redis/conf/start.sh > /run/redis/start.sh && exec sh /run/redis/start.sh"]
      - op: replace
        path: /spec/template/spec/containers/0/securityContext/readOnlyRootFilesystem
        value: false
