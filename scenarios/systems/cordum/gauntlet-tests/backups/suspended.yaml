# No scheduled backup comes between those of the test.
kind: CronJob
metadata: {name: cordum-redis-backup}
spec: {suspend: true}
---
kind: CronJob
metadata: {name: cordum-nats-backup}
spec: {suspend: true}
