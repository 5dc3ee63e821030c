name: upgrade
description: >-
  The deployment is upgraded from the release that --from names, while clients use what both releases offer. The
  new release becomes ready, and nothing of the previous release stays in effect.
promise: kubernetes.upgrades
before:
  - release-accepted
steps:
  - faults:
      - upgrade
    checks:
      - release-in-effect
