# There is one pod of each: a PDB that keeps one would never let it leave its node.
- op: remove
  path: /spec/minAvailable
- op: add
  path: /spec/maxUnavailable
  value: 1
