# Known differences between the embedded cluster and the recordings, with reasons. `at` lists prefixes of the differences that
# the replay reports. Entries that match again must be removed; everything unlisted must match. `races` are responses that
# depend on controller progress since the previous request: the recording shows one of several valid responses.
- file: pod-termination
  reason: >-
    The container ends within a tenth of a second of the first deletion; when it does so before the second one arrives,
    its end is seen with the first one's grace period.
  races:
    - "step 13 (exit code 5 is seen before the object goes): /events/1: not seen in order"
- file: pod-crashloop
  reason: On a busy machine a node skips a state that has waited for a second.
  races:
    - "step 2 (container states): /events/6: not seen in order"
- file: pod-completion
  reason: On a busy machine a node skips a state that has waited for a second.
  races:
    - "step 2 (phases): /events/4: not seen in order"
- file: pod-exec
  reason: The message of a failed command does not repeat the command, as that of containerd does. Clients read the cause.
  at:
    - "step 6 (protocol v4): /error/message"
