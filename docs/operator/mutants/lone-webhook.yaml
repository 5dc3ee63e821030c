# The webhook has one pod and must admit that pod's replacement: after a drain of its node no pod can be created.
replicas: 1
guardAllPods: true
