# Saves a snapshot of each of the SHARDS.
set -eu
stamp=$(date -u +%Y%m%dT%H%M%SZ)
for shard in $SHARDS; do
  redis-cli -h "redis-$shard.redis.store.svc" --rdb "/backup/redis-$stamp.$shard.rdb"
done
