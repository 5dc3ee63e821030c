name: peer-loss
description: >-
  Each server of a broker that stores nothing is killed in turn and kept down. Messages may be lost meanwhile,
  but the application switches to another server.
  Once the server has returned, each server passes messages on to each other one again.
forEach: {store: {has: [routes]}}
steps:
  - faults:
      - crash: {each: $store}
    meanwhile:
      - await-settled
      - wait: 5s
    checks:
      - served-again
