# Replicas are ready only while the database answers: when its pod is replaced, all of them are taken out of the Service at once.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: replicas-ready-with-the-database
  annotations:
    gauntlet.test/check: pod.kill/unavailability
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: postgres}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/readinessProbe/initialDelaySeconds
        value: 12
  - target: {kind: Deployment, name: volundr}
    patch: |
      - op: add
        path: /spec/template/spec/containers/-
        value:
          name: database
          image: debian:12
          command: [sleep, infinity]
          readinessProbe:
            exec: {command: [bash, -c, "exec 3<>/dev/tcp/postgres/5432"]}
            periodSeconds: 1
            failureThreshold: 1
