# A session's PVC is mounted beside the directory that its broker writes to, which is scratch space: its messages go with the pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: session-files-in-the-pod
  annotations:
    gauntlet.test/check: pod.kill/no-job-lost
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: session-a}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: session-a}
      spec:
        template:
          spec:
            containers:
              - name: skuld
                volumeMounts:
                  - {name: tmp, mountPath: /session}
                  - {name: files, mountPath: /sessions}
