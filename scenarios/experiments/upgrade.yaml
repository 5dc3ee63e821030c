name: upgrade
description: >-
  The deployment is rolled out over the release that --from names, while clients use what both releases have. It
  comes up, and nothing of the previous release stays in effect.
promise: kubernetes.upgrades
before:
  - release-accepted
steps:
  - faults:
      - upgrade
    checks:
      - release-in-effect
