# yaml-language-server: $schema=../../../experiments/test.schema.json
name: retained
description: The volumes of PostgreSQL and MinIO outlive their PVCs, and each is on one node.
promise: storage
# Only an embedded cluster has `map-images`. On an existing cluster, a command may not change PersistentVolumes.
needs: {cluster: [map-images]}
impact: data-loss
steps:
  # A PVC of the same StorageClass is deleted, and a new PVC gets its volume and its data.
  - apply: {file: storage/retained-writer.yaml}
  - exec: {in: {pod: writer}, command: [sh, -c, echo retained > /data/note], timeout: 90s}
  - delete: {resource: {kind: Pod, metadata: {name: writer, namespace: kosmos-db}}}
  - delete: {resource: {kind: PersistentVolumeClaim, metadata: {name: original, namespace: kosmos-db}}}
  - assert:
      resource:
        kind: PersistentVolume
        spec: {claimRef: {name: original}, persistentVolumeReclaimPolicy: Retain}
        status: {phase: Released}
  - run:
      command: [sh, storage/patch-volume.sh, original, 'spec: {claimRef: {name: successor, uid: null, resourceVersion: null}}']
  - assert: {resource: {kind: PersistentVolume, spec: {claimRef: {name: successor}}, status: {phase: Available}}}
  - apply: {file: storage/retained-reader.yaml}
  - exec: {in: {pod: reader}, command: [cat, /data/note], expect: {stdout: retained}, timeout: 90s}
  # The test leaves no volume behind.
  - run: {command: [sh, storage/patch-volume.sh, successor, 'spec: {persistentVolumeReclaimPolicy: Delete}']}

  # The volumes of PostgreSQL and MinIO are like that one.
  - assert:
      resource:
        - kind: PersistentVolume
          spec: {claimRef: {name: postgres-data}, storageClassName: local-path-retain, persistentVolumeReclaimPolicy: Retain}
          status: {phase: Bound}
        - kind: PersistentVolume
          spec: {claimRef: {name: minio-data}, storageClassName: local-path-retain, persistentVolumeReclaimPolicy: Retain}
          status: {phase: Bound}
---
name: local
description: A volume of their StorageClass keeps a pod from all other nodes.
promise: storage.local
overlays: [production, printed, canary]
impact: data-loss
steps:
  - apply: {file: storage/local-first.yaml}
  - exec: {in: {pod: first}, command: [sh, -c, echo local > /data/note], timeout: 90s}
  - apply: {file: storage/local-second.yaml}
  - assert:
      resource:
        kind: Pod
        metadata: {name: second, namespace: kosmos-db}
        status:
          conditions:
            $contains:
              type: PodScheduled
              reason: Unschedulable
              message: {$matches: "volume node affinity conflict|PersistentVolume's node affinity"}

  # The control: it runs, and finds the data, once it may use the node of the volume.
  - delete: {resource: {kind: Pod, metadata: {name: first, namespace: kosmos-db}}}
  - exec: {in: {pod: second}, command: [cat, /data/note], expect: {stdout: local}, timeout: 90s}

  # The volumes of PostgreSQL and MinIO require a node, and not only a zone.
  - assert:
      resource:
        - kind: PersistentVolume
          spec:
            claimRef: {name: postgres-data}
            nodeAffinity: &one-node
              required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname}]}]}
          status: {phase: Bound}
        - kind: PersistentVolume
          spec: {claimRef: {name: minio-data}, nodeAffinity: *one-node}
          status: {phase: Bound}
