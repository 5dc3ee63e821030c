name: dependency-delay
description: >-
  The calls of each workload to each other one are delayed. Requests end, and afterwards are as fast and as
  successful as before.
promise: http.bounds-requests
# The timeout is longer than those that programs commonly have, of up to 30 s.
clients: {pause: 200ms, timeout: 35s}
steps:
  - faults:
      - calls: {from: $all, to: $each, are: {delayed: 100ms}}
    meanwhile:
      - wait: 10s
    checks:
      - speed-returns
  - faults:
      - calls: {from: $all, to: $each, are: {delayed: 1s}}
    meanwhile:
      - wait: 10s
    checks:
      - speed-returns
  # Only a timeout of the caller ends such a request before its client gives up.
  - faults:
      - calls: {from: $all, to: $each, are: {delayed: 60s}}
    checks:
      - requests-end
      - speed-returns
