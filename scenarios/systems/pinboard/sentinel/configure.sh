# Writes the configurations of a member. It follows the primary that the Sentinels name; if there is no Sentinel, it is the first.
set -e
# Without DNS it could not find the Sentinels that there are.
getent hosts sentinel
primary=$(timeout 3 redis-cli -h sentinel -p 26379 sentinel get-master-addr-by-name board | head -n 1)
cp /configuration/redis.conf /etc/member/redis.conf
[ -z "$primary" ] || echo "replicaof $primary 6379" >> /etc/member/redis.conf
printf 'sentinel %s\n' "monitor board ${primary:-$POD_IP} 6379 2" 'down-after-milliseconds board 4000' \
  'failover-timeout board 10000' > /etc/member/sentinel.conf
# With a new id, the Sentinel of a replaced pod would count twice for the majority.
echo "sentinel myid $(hostname | sha1sum | cut -c 1-40)" >> /etc/member/sentinel.conf
