# No TCP port of a pod serves the store's protocol without TLS. A port may serve HTTP, for metrics.
. mutual-tls/common.sh

for pod in $pods; do
  declared=$(kubectl get pod "$pod" -o 'jsonpath={.spec..ports[?(@.protocol=="TCP")].containerPort}')
  for port in $(printf '%s\n' $client_port $peer_port $declared | sort -un); do
    forward "$pod" "$port"
    ask "$port" perl mutual-tls/tcp.pl "$local_port"
    [ $outcome != refused ] || [ $status = 0 ] || die "the client has failed: $(cat "$work/client.log")"
    echo "$pod:$port without TLS: $outcome"
    [ $outcome != served ] || fail "$pod:$port serves a client without TLS"
  done
done
exit $failed
