name: damaged-server-leads
steps:
  - faults:
      - {id: damage, damage-files: {of: {pod: nats-0}, named: 'streams/*/msgs/*.blk'}}
      - {stop: {same-pod: damage}}
  # nats-1 falls behind, and returns while nats-2 is down. So only nats-0 can be elected.
  - faults:
      - {id: behind, crash: {pod: nats-1}, for: 15s}
      - {crash: {pod: nats-2}, after: {began: behind}, plus: 13s, for: 20s}
