# Partitions each member from the others in turn, and so the primary at least once. Clients still reach it.
steps:
  - faults: [{partition-from-peers: {each: mongo}}]
    meanwhile: [{wait: 25s}]
