# Loads each snapshot of BACKUP into a local server, and copies its keys into the cluster.
set -eu
cd /backup
# DNS may still have the address of the previous pod.
until answer=$(timeout 3 redis-cli -h redis-0.redis.store.svc CONFIG GET cluster-announce-ip); do sleep 1; done
cluster="$(echo "$answer" | tail -n 1):6379"
for file in "redis-$BACKUP".*.rdb; do
  redis-server --save '' --dbfilename "$file" &
  until [ "$(redis-cli PING)" = PONG ]; do
    kill -0 $!
    sleep 0.2
  done
  redis-cli --cluster import "$cluster" --cluster-from 127.0.0.1:6379 --cluster-copy --cluster-replace > /dev/null
  kill $!
  wait
done
