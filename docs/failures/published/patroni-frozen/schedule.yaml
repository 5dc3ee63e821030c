name: patroni-is-frozen
steps:
  - faults:
      - {pause: {of: {primary: postgres}, process: patroni}, for: 35s}
