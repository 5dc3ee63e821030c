name: all-pods-are-replaced
steps:
  - faults: [{kill: {all: redis}}]
