name: peer-loss
description: >-
  Each server of a broker that stores nothing is killed in turn and kept down. Messages may be lost meanwhile.
  Once it has returned, each server passes messages on to each other one again.
forEach: {store: {has: [routes]}}
steps:
  - faults:
      - {crash: {each: $store}, for: 5s}
