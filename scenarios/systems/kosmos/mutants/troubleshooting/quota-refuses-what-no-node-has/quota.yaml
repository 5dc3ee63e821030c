apiVersion: v1
kind: ResourceQuota
metadata:
  name: no-gpu
  namespace: kosmos-core
spec:
  hard: {requests.nvidia.com/gpu: "0"}
