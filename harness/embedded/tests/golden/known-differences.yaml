# Known differences between the embedded cluster and the recordings, with reasons. `at` lists prefixes of the differences that
# the replay reports. Entries that match again must be removed; everything unlisted must match. `races` are responses that
# depend on controller progress since the previous request: the recording shows one of several valid responses.
- file: deployment-create
  reason: The recording kept one template hash. Kubernetes computes it from its Go structures, we from JSON.
  at:
    - "step 9 (status with 0 replicas): /body/status/conditions/1/message"
- file: deployment-scale
  reason: >-
    Once an old pod has ended, a Recreate roll-out makes the new one while the kubelet lets the old one's object go. In
    the recording the new pod appeared first; either may.
  races:
    - "step 23 (the old pod is gone before the new one comes): /events/3"
- file: patch-merge
  reason: The recording was made before the Deployment controller counted the pod that the step before asked for.
  races:
    - "step 9 (status is ignored here): /body/status: unexpected"
- file: disruption-drain
  reason: The recording was made after the disruption controller saw the eviction of the step before.
  races:
    - "step 12 (evict web-0: refused while web-1 is away): /body/details/causes/0/message"
- file: disruption-eviction
  reason: The recording was made after the disruption controller saw the eviction of the step before.
  races:
    - "step 11 (evict web-1 at once: refused, the budget is used up): /body/details/causes/0/message"
- file: pod-termination
  reason: >-
    The container ends within a tenth of a second of the first deletion; when it does so before the second one arrives,
    its end is seen with the first one's grace period.
  races:
    - "step 13 (exit code 5 is seen before the object goes): /events/1: not seen in order"
