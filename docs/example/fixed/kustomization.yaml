# Gives the program a volume to write to.
resources: [../broken]
patches:
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: visits}
      spec:
        template:
          spec:
            volumes: [{name: data, emptyDir: {}}]
            containers:
              - name: visits
                volumeMounts: [{name: data, mountPath: /data}]
