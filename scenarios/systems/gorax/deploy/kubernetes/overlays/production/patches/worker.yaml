# Memory and the spread over zones are the guide's; CPU and the spread over nodes were chosen here.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gorax-worker
spec:
  template:
    spec:
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: gorax, component: worker}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: gorax, component: worker}
      containers:
        - name: worker
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {cpu: 1000m, memory: 1Gi}
