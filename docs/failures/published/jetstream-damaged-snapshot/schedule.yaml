name: damaged-server-leads
steps:
  # A server that stops writes a snapshot of the metadata. With a later entry in its log, it does not miss that.
  - faults: [{stop: {pod: nats-0}}]
    meanwhile:
      - await-ready: {workload: nats, within: 1m}
      # Adds an entry to the log of the metadata.
      - exec: &create-stream
          in: {pod: nats-2}
          command:
            - sh
            - -c
            - |
              name=OTHER_$RANDOM
              body="{\"name\": \"$name\"}"
              request() {
                printf '%s\r\n' 'CONNECT {}' 'SUB reply 1' "PUB \$JS.API.STREAM.CREATE.$name reply ${#body}" "$body"
                sleep 1
              }
              request | timeout 2 nc nats-0.nats.store.svc 4222 | grep '"created"'
          retry: true
          timeout: 90s
  - faults:
      - {id: damage, damage-files: {of: {pod: nats-0}, named: '_meta_/snapshots/snap.*'}}
      - {kill: {same-pod: damage}}
      # nats-1 misses a new stream, and returns while nats-2 is down. So only nats-0 can be elected.
      - {id: behind, crash: {pod: nats-1}, after: {ready: nats}, for: 25s}
      - {crash: {pod: nats-2}, after: {began: behind}, plus: 23s, for: 20s}
    meanwhile: [{wait: 15s}, {exec: {<<: *create-stream, in: {pod: nats-0}}}]
