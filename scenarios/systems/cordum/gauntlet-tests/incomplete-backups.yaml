# yaml-language-server: $schema=../../../experiments/test.schema.json
# scripts/run-job.sh and backups/restore.sh exit with 10 if their Job fails.
name: redis
description: A backup or a restore that cannot be complete fails, and leaves nothing that looks like a backup.
promise: redis.backup
overlays: [production]
needs: {cluster: [restore-data]}
# A restore takes back what clients have written since the backup.
impact: data-loss
steps:
  - patch: {file: backups/suspended.yaml}
  - apply: {file: backups/files.yaml}
  - apply: {file: data/redis-client.yaml}
  - exec: {in: {pod: backup-files}, command: [sh, -c, 'rm -rf /backup/redis-* /backup/nats-*'], timeout: 2m}
  # NetworkPolicies admit a new pod a moment after its start.
  - exec: {in: {pod: redis-client}, command: [sh, /scripts/data.sh, ping], retry: true, timeout: 2m}
  - exec: {in: {pod: redis-client}, command: [sh, /scripts/data.sh, write]}
  # The init Job never puts these two into one shard. With them as primaries, the third shard is on the other pods.
  - exec:
      in: [{pod: cordum-redis-0}, {pod: cordum-redis-1}]
      command:
        - sh
        - -c
        - |
          export REDISCLI_AUTH="$REDIS_PASSWORD"
          cd /etc/redis/tls
          cli() { redis-cli --tls --cacert ca.crt --cert tls.crt --key tls.key "$@"; }
          cli ROLE | grep -qx master || { cli CLUSTER FAILOVER; exit 1; }
      retry: true
      timeout: 1m

  # The volume is too small.
  - run:
      command: [sh, scripts/run-job.sh, cordum-redis-backup, --patch-file=backups/small-volume.yaml]
      expect: {exitCode: 10, stdout: {$matches: short write|No space left, $contains: 'files left: []'}}
      timeout: 2m

  # One shard is down. The other two still have their primaries.
  - faults:
      - crash: [{pod: cordum-redis-2}, {pod: cordum-redis-3}, {pod: cordum-redis-4}, {pod: cordum-redis-5}]
    meanwhile:
      - run:
          command: [sh, scripts/run-job.sh, cordum-redis-backup]
          expect: {exitCode: 10, stdout: {$matches: 'Could not connect to Redis at cordum-redis-[2-5]'}}
          timeout: 3m
      - exec: {in: {pod: backup-files}, command: [sh, -c, 'ls /backup | grep ^redis-'], expect: {exitCode: 1}}

  # Without a fault the backup succeeds. Half of a snapshot is refused, and the whole one brings the data back.
  - exec: {in: {pod: redis-client}, command: [sh, /scripts/data.sh, verify], retry: true, timeout: 1m}
  - run: {command: [sh, scripts/run-job.sh, cordum-redis-backup], timeout: 2m}
  - exec: {in: {pod: redis-client}, command: [sh, /scripts/data.sh, delete]}
  - run: {command: [sh, backups/restore.sh, cordum-redis-restore, redis-TIME.rdb], expect: {exitCode: 10}, timeout: 2m}
  - run: {command: [sh, backups/restore.sh, cordum-redis-restore], timeout: 2m}
  - exec: {in: {pod: redis-client}, command: [sh, /scripts/data.sh, verify]}
---
name: nats
promise: nats.backup
overlays: [production]
needs: {cluster: [restore-data]}
impact: data-loss
steps:
  - patch: {file: backups/suspended.yaml}
  - apply: {file: backups/files.yaml}
  - apply: {file: data/nats-client.yaml}
  - exec: {in: {pod: backup-files}, command: [sh, -c, 'rm -rf /backup/redis-* /backup/nats-*'], timeout: 2m}
  - exec: {in: {pod: nats-client}, command: [sh, /scripts/data.sh, ping], retry: true, timeout: 2m}
  - exec: {in: {pod: nats-client}, command: [sh, /scripts/data.sh, write], timeout: 1m}

  # The volume is too small.
  - run:
      command: [sh, scripts/run-job.sh, cordum-nats-backup, --patch-file=backups/small-volume.yaml]
      expect: {exitCode: 10, stdout: {$matches: No space left, $contains: 'files left: []'}}
      timeout: 2m

  # One server is down. Once the others have elected leaders, the backup succeeds. It is restored below.
  - faults: [{crash: {pod: cordum-nats-2}}]
    meanwhile:
      - exec: {in: {pod: nats-client}, command: [sh, /scripts/data.sh, verify], retry: true, timeout: 1m}
      - run: {command: [sh, scripts/run-job.sh, cordum-nats-backup], timeout: 3m}

  # There is no quorum. A leader serves complete snapshots until it notices that (finding 32).
  - faults: [{crash: [{pod: cordum-nats-1}, {pod: cordum-nats-2}]}]
    meanwhile:
      - exec: {in: {pod: nats-client}, command: [sh, /scripts/data.sh, unreadable], retry: true, timeout: 90s}
      - run: {command: [sh, scripts/run-job.sh, cordum-nats-backup], expect: {exitCode: 10}, timeout: 5m}
      - exec: {in: {pod: backup-files}, command: [sh, -c, 'ls /backup | grep -c ^nats-'], expect: {stdout: 1}}

  # Half of either snapshot is refused, and the whole backup brings the data back.
  - exec: {in: {pod: nats-client}, command: [sh, /scripts/data.sh, verify], retry: true, timeout: 1m}
  - exec: {in: {pod: nats-client}, command: [sh, /scripts/data.sh, delete]}
  - run:
      command: [sh, backups/restore.sh, cordum-nats-restore, nats-TIME/CORDUM_JOBS.snapshot/stream.tar.s2]
      expect: {exitCode: 10}
      timeout: 5m
  - run:
      command: [sh, backups/restore.sh, cordum-nats-restore, nats-TIME/CORDUM_SYS.snapshot/stream.tar.s2]
      expect: {exitCode: 10}
      timeout: 5m
  - run: {command: [sh, backups/restore.sh, cordum-nats-restore], timeout: 5m}
  # The restored consumers first elect their leaders.
  - exec: {in: {pod: nats-client}, command: [sh, /scripts/data.sh, verify], retry: true, timeout: 1m}
