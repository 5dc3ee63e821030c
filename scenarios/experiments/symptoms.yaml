name: symptoms
description: >-
  Each cause in `troubleshooting` of the contract produces its symptom, which clears once the cause is corrected.
  Requests may fail meanwhile. Afterwards all clients are served again, and their data is intact.
promise: kubernetes.replaces-pods
clients: {pause: 500ms}
steps:
  - faults:
      - cause-of: $each
    checks:
      - symptom-follows-cause
