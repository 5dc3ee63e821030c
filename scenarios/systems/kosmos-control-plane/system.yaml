# What KOSMOS' document about its Kubernetes architecture promises of the etcd in its control plane, as data. K3s runs etcd in its own
# process on each server, beside which no cluster here has another one: three servers of etcd in pods stand in for them.
name: kosmos-control-plane
title: KOSMOS control plane, with three etcd servers in its place
document: kosmos.md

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
  - id: upgrade
    says: Nodes are drained, upgraded and brought back one after the other
    reference: kosmos.md, Cluster Operations, Upgrade Procedure
    expectations: [kubernetes.drains]

prerequisites:
  namespaces: [kosmos-control-plane]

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

budgets:
  - name: etcd
    workload: etcd
    allows: {maxUnavailable: 1}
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

steadyState:
  within: 3m

# The document sets no limit on the impact of losing a server.
objectives: {}
