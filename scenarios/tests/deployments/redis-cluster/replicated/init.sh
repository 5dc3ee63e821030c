# Forms a cluster of three primaries with REPLICAS replicas each, unless it exists.
set -eu

addresses=""
for number in $(seq 0 $((3 * REPLICAS + 2))); do
  until answer=$(timeout 3 redis-cli -h "redis-$number.redis.store.svc" CONFIG GET cluster-announce-ip); do
    sleep 1
  done
  addresses="$addresses $(echo "$answer" | tail -n 1)"
done

on_each() {
  for address in $addresses; do redis-cli -h "$address" "$@"; done
}

if on_each CLUSTER INFO | grep '^cluster_slots_assigned:0'; then
  # A handshake is given up after the node timeout, and redis-cli does not repeat it.
  on_each CONFIG SET cluster-node-timeout 60000
  redis-cli --cluster create $(printf '%s:6379 ' $addresses) --cluster-replicas "$REPLICAS" --cluster-yes
  on_each CONFIG SET cluster-node-timeout 5000
fi
while on_each CLUSTER INFO | grep '^cluster_state:fail'; do sleep 1; done
