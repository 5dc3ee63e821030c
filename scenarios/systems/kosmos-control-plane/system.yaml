# yaml-language-server: $schema=../system.schema.json
# What KOSMOS' document about its Kubernetes architecture promises of the etcd in its control plane, as data. K3s runs etcd in its own
# process on each server. Here three etcd servers in pods stand in for them.
name: kosmos-control-plane
title: KOSMOS control plane, with other etcd servers in place of those of K3s
document: kosmos.md
packagedPrograms: true

overlays:
  etcd:
    path: deploy
    rendered: rendered/etcd.yaml
    default: true
    remark: >-
      three etcd servers in pods stand in for those in the control plane: the results apply to etcd and to this procedure,
      not to K3s

promises:
  - id: members
    says: The control plane is highly available, with an etcd on each of three servers
    reference: kosmos.md, Cluster Topology, Production Cluster Architecture
  - id: backup
    says: Snapshots of etcd are taken, and a cluster is restored from one
    reference: kosmos.md, Cluster Operations, Backup etcd
  # These two are about K3s itself, which does not run here. They are reported as skipped.
  - id: cluster.members
    says: The cluster keeps working when one of its three K3s servers is lost
    reference: kosmos.md, Cluster Topology, Production Cluster Architecture
    enforcedBy: rancher/k3s
  - id: cluster.backup
    says: K3s restores a cluster from a snapshot of its etcd
    reference: kosmos.md, Cluster Operations, Backup etcd
    enforcedBy: rancher/k3s
  - id: upgrade
    says: For an upgrade, nodes are drained and put back into service one after the other
    reference: kosmos.md, Cluster Operations, Upgrade Procedure
    builtInChecks: [kubernetes.drains]

prerequisites:
  namespaces: [kosmos-control-plane]

# No manifest has this image. It is listed so that promises can name it.
images:
  - name: rancher/k3s
    runs: {listener: []}

workloads:
  - name: etcd
    kind: StatefulSet
    namespace: kosmos-control-plane
    labels: {app: etcd}
    replicas: 3
    ports:
      - {name: client, port: 2379}
      - {name: peer, port: 2380}
    promise: members
  - name: etcd-backup
    kind: CronJob
    namespace: kosmos-control-plane
    labels: {app: etcd-backup}
    replicas: 1
    promise: backup

objects:
  - kind: PodDisruptionBudget
    name: etcd
    namespace: kosmos-control-plane
    has: {spec: {maxUnavailable: 1, selector: {matchLabels: {app: etcd}}}}
    promise: upgrade

stores:
  - name: etcd
    kind: etcd
    workload: etcd
    port: 2379
    endpoints:
      - etcd-0.etcd.kosmos-control-plane.svc:2379
      - etcd-1.etcd.kosmos-control-plane.svc:2379
      - etcd-2.etcd.kosmos-control-plane.svc:2379
    cli: [etcdctl]
    promise: members

backups:
  - name: etcd
    store: etcd
    workload: etcd-backup
    # The document has none: this is the default of K3s.
    schedule: 0 */12 * * *
    pvc: etcd-snapshots
    files: etcd-{time}.db
    restore:
      - run-job: {from: etcd-restore, env: {BACKUP: "{time}"}}
      - delete-pod: {pod: etcd-0}
      - delete-pod: {pod: etcd-1}
      - delete-pod: {pod: etcd-2}
      - await-ready: {workload: etcd}
    within: 2m
    promise: backup

steadyState:
  within: 3m
