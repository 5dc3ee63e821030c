# yaml-language-server: $schema=../system.schema.json
# What KOSMOS' document about its Kubernetes architecture promises of the etcd in its control plane, as data. K3s runs etcd in its own
# process on each server. In the overlay `etcd`, three servers of etcd in pods stand in for them on any cluster. In the overlay
# `cluster`, the control plane of a kind cluster does: `--cluster kind --kind-config three-control-planes`.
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
  cluster:
    path: cluster
    rendered: rendered/cluster.yaml
    remark: >-
      the control plane of the cluster under test stands in for that of K3s: the results apply to kubeadm's etcd and to the
      restore in the Kubernetes documentation

promises:
  - id: members
    says: The control plane is highly available, with an etcd on each of three servers
    reference: kosmos.md, Cluster Topology, Production Cluster Architecture
    overlays: [etcd]
  - id: backup
    says: Snapshots of etcd are taken, and a cluster is restored from one
    reference: kosmos.md, Cluster Operations, Backup etcd
    overlays: [etcd]
  - id: cluster.members
    says: The control plane is highly available, with an etcd on each of three servers
    reference: kosmos.md, Cluster Topology, Production Cluster Architecture
    overlays: [cluster]
  - id: cluster.backup
    says: A cluster is restored from a snapshot of its etcd
    reference: kosmos.md, Cluster Operations, Backup etcd
    overlays: [cluster]
  - id: upgrade
    says: For an upgrade, nodes are drained and put back into service one after the other
    reference: kosmos.md, Cluster Operations, Upgrade Procedure
    expectations: [kubernetes.drains]

prerequisites:
  namespaces: [kosmos-control-plane]

images:
  - name: nuvanta/kosmos-athena
    runs: {listener: [8000]}

workloads:
  - name: athena
    kind: Deployment
    namespace: kosmos-control-plane
    labels: {app: athena}
    replicas: 2
    overlays: [cluster]
  - name: etcd
    kind: StatefulSet
    namespace: kosmos-control-plane
    labels: {app: etcd}
    replicas: 3
    ports:
      - {name: client, port: 2379}
      - {name: peer, port: 2380}
    promise: members
    overlays: [etcd]
  - name: etcd-backup
    kind: CronJob
    namespace: kosmos-control-plane
    labels: {app: etcd-backup}
    replicas: 1
    promise: backup
    overlays: [etcd]

objects:
  - kind: PodDisruptionBudget
    name: athena
    namespace: kosmos-control-plane
    has: {spec: {maxUnavailable: 1, selector: {matchLabels: {app: athena}}}}
    promise: upgrade
    overlays: [cluster]
  - kind: PodDisruptionBudget
    name: etcd
    namespace: kosmos-control-plane
    has: {spec: {maxUnavailable: 1, selector: {matchLabels: {app: etcd}}}}
    promise: upgrade
    overlays: [etcd]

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
    overlays: [etcd]

backups:
  - name: etcd
    store: etcd
    workload: etcd-backup
    # The document has none: this is the default of K3s.
    schedule: 0 */12 * * *
    claim: etcd-snapshots
    files: etcd-{time}.db
    restore:
      - run-job: {from: etcd-restore, env: {BACKUP: "{time}"}}
      - delete-pod: {pod: etcd-0}
      - delete-pod: {pod: etcd-1}
      - delete-pod: {pod: etcd-2}
      - await-ready: {workload: etcd}
    within: 2m
    promise: backup
    overlays: [etcd]

steadyState:
  within: 3m

endpoints:
  - {name: athena, promise: cluster.members, overlays: [cluster]}

# The document sets no limit on the impact of losing a server: these were chosen here. Two elections take 4 s at most, and kind's
# load balancer needs 6 s to take an API server out. Kubelets and watches wait up to a minute before they connect again.
objectives:
  controlPlane:
    resumesWithin: 15s
    wholeWithin: 3m
    promise: cluster.members
    restorePromise: cluster.backup
