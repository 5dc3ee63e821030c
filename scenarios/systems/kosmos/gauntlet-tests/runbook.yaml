# yaml-language-server: $schema=../../../experiments/test.schema.json
# Step 3 of the procedure pipes the installation script of K3s into a shell on the node. That restarts K3s, so the node is
# stopped and started in its place. It is uncordoned while it starts: pods with a volume on it cannot recover before.
description: The upgrade procedure drains, restarts and uncordons one node after the other, while the services keep serving.
promise: upgrade
overlays: [production, printed, canary]
clients: {pause: 200ms}
impact: zero-downtime
steps:
  - run: {command: [kubectl, cordon, node-1]}
  - run: {command: [kubectl, drain, node-1, --ignore-daemonsets, --delete-emptydir-data], timeout: 2m}
  - error: {resource: {kind: Pod, metadata: {namespace: kosmos-core}, spec: {nodeName: node-1}}}
  - faults: [{stop-node-of: {node: node-1}, for: 1s}]
    meanwhile:
      - run: {command: [kubectl, get, nodes]}
      - run: {command: [kubectl, uncordon, node-1]}
  - assert:
      resource:
        kind: Node
        metadata: {name: node-1}
        spec: {unschedulable: null}
        status: {conditions: {$contains: {type: Ready, status: "True"}}}

  - run: {command: [kubectl, cordon, node-2]}
  - run: {command: [kubectl, drain, node-2, --ignore-daemonsets, --delete-emptydir-data], timeout: 2m}
  - error: {resource: {kind: Pod, metadata: {namespace: kosmos-core}, spec: {nodeName: node-2}}}
  - faults: [{stop-node-of: {node: node-2}, for: 1s}]
    meanwhile:
      - run: {command: [kubectl, get, nodes]}
      - run: {command: [kubectl, uncordon, node-2]}
  - assert:
      resource:
        kind: Node
        metadata: {name: node-2}
        spec: {unschedulable: null}
        status: {conditions: {$contains: {type: Ready, status: "True"}}}

  - run: {command: [kubectl, cordon, node-3]}
  - run: {command: [kubectl, drain, node-3, --ignore-daemonsets, --delete-emptydir-data], timeout: 2m}
  - error: {resource: {kind: Pod, metadata: {namespace: kosmos-core}, spec: {nodeName: node-3}}}
  - faults: [{stop-node-of: {node: node-3}, for: 1s}]
    meanwhile:
      - run: {command: [kubectl, get, nodes]}
      - run: {command: [kubectl, uncordon, node-3]}
  - assert:
      resource:
        kind: Node
        metadata: {name: node-3}
        spec: {unschedulable: null}
        status: {conditions: {$contains: {type: Ready, status: "True"}}}
