image: board-operator:1
replicas: 2
# Whether the admission webhook sees every pod of the cluster, and not only those of boards.
guardAllPods: false
# Of the PDB that each board gets.
maxUnavailable: 1
# Of the operator: Deployment or StatefulSet.
kind: Deployment
