name: scale-down
description: >-
  Pods are under CPU load until their autoscalers have scaled up, and then the load ends. Each autoscaler removes
  the pods that it has added, and not too soon.
promise: kubernetes.scales-down
clients: {pause: 200ms}
steps:
  - faults:
      - moderate-cpu-load: $all
        until: settled
    checks:
      - scales-in
