name: primary-crashes-after-cancelled-commits
steps:
  - faults:
      - {id: cut, cut-from-peers: {primary: postgres}, until: {ended: crash}}
      - {id: crash, hold: {same-pod: cut}, after: {began: cut}, plus: 5s, until: {new-primary: postgres}}
