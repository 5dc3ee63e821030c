# yaml-language-server: $schema=../../../experiments/test.schema.json
description: Pods on two nodes write to the volumes of a session and of a home, and each reads what the other wrote.
promise: storage.shared
impact: data-loss
steps:
  - apply: {file: storage/pods.yaml}
  - exec: {in: {pod: left}, command: [sh, -c, echo left | tee /session/.left /home/user/.left], timeout: 90s}
  - exec: {in: {pod: right}, command: [sh, -c, echo right | tee /session/.right /home/user/.right], timeout: 90s}
  # A network file system may cache for a while that a file does not exist.
  - exec:
      in: {pod: left}
      command: [cat, /session/.right, /home/user/.right]
      expect: {stdout: "right\nright"}
      retry: true
      timeout: 1m
  - exec:
      in: {pod: right}
      command: [cat, /session/.left, /home/user/.left]
      expect: {stdout: "left\nleft"}
      retry: true
      timeout: 1m

  # All other sessions and homes have such volumes too. Not every driver enforces the access mode.
  - error:
      resource:
        - kind: PersistentVolumeClaim
          metadata: {name: {$matches: ^(session|home)-}}
          spec: {accessModes: {$not: {$contains: ReadWriteMany}}}
        - kind: PersistentVolumeClaim
          metadata: {name: {$matches: ^(session|home)-}}
          spec: {storageClassName: {$not: shared-files}}
      throughout: 1s
