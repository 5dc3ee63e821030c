# The pod `backup-files`, which has the PVC of the backups at /backup.
apiVersion: v1
kind: Pod
metadata:
  name: backup-files
  # The backup Jobs follow this label to the node that has mounted the PVC.
  labels: {cordum.io/mounts: backups}
spec:
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
  containers:
    - name: main
      image: redis:7.2
      command: [sleep, "3600"]
      volumeMounts:
        - {name: backups, mountPath: /backup}
  volumes:
    - {name: backups, persistentVolumeClaim: {claimName: cordum-backups}}
