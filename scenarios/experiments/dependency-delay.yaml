name: dependency-delay
description: >-
  Calls between workloads are delayed, one dependency at a time. No request hangs, and afterwards latency and
  error rate return to the baseline.
promise: http.bounds-requests
# The clients' timeout of 35 s is longer than the timeouts that programs commonly use, which are up to 30 s.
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
  # With a delay of 60 s, a request ends before the client gives up only if the calling program has its own timeout.
  - faults:
      - calls: {from: $all, to: $each, are: {delayed: 60s}}
        until: settled
    checks:
      - requests-end
      - speed-returns
