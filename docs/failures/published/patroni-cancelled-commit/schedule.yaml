name: primary-crashes-after-cancelled-commits
steps:
  - faults:
      - {id: partition, partition-from-peers: {primary: postgres}, until: {ended: crash}}
      - {id: crash, crash: {same-pod: partition}, after: {began: partition}, plus: 5s, until: {new-primary: postgres}}
