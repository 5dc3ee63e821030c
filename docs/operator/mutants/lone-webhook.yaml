# The webhook has one pod and must admit that pod's replacement: after a drain of its node no pod can be created. A
# StatefulSet asks for the replacement once the old pod is gone. A Deployment would ask while it still answers.
replicas: 1
guardAllPods: true
kind: StatefulSet
