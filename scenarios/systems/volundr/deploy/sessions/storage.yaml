# The checklist requires a class with ReadWriteMany volumes; the provisioner is up to the cluster.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: shared-files
provisioner: nfs.csi.k8s.io
parameters:
  server: files.example.com
  share: /volundr
reclaimPolicy: Delete
volumeBindingMode: Immediate
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: home-ada
  namespace: volundr
spec:
  accessModes: [ReadWriteMany]
  storageClassName: shared-files
  resources: {requests: {storage: 1Gi}}
