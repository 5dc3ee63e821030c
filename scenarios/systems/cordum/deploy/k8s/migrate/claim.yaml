# Holds the data during the migration. Production keeps its backups on the same PVC: its quota has no room for another.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: cordum-backups
  namespace: cordum
spec:
  accessModes: ["ReadWriteOnce"]
  resources:
    requests:
      storage: 20Gi
