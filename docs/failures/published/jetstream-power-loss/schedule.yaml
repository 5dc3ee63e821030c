name: all-nodes-lose-power
steps:
  # After 30 s the kernel has written the new stream to disk, so only its last messages are lost.
  - faults: [{stop-node-of: {all: nats}, plus: 50s, for: 0s}]
