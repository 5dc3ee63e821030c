name: store-restart
description: Every pod of a store is killed. Their replacements serve again, with every acknowledged write.
forEach: {store: {}}
steps:
  - faults:
      - kill: {all: $store}
    meanwhile:
      - await-steady
    checks:
      - served-again
