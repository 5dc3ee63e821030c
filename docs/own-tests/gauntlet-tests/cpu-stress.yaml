# yaml-language-server: $schema=../../../scenarios/experiments/test.schema.json
description: An existing smoke test passes while the web servers are at their CPU limit.
steps:
  - faults:
      - stress-cpu: {of: {all: web}, workers: 2}
    meanwhile:
      # The script runs on this machine, so the run needs --allow-run.
      - run: {command: [sh, scripts/smoke.sh], throughout: 10s}
