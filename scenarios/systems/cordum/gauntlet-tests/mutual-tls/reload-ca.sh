# Has each server read its CAs again. It passes once all of them accept a current certificate of the test CA.
. mutual-tls/common.sh
download "$store-test-clients"

for pod in $pods; do
  case $store in
    redis) kubectl exec "$pod" -c redis -- sh -c '. /etc/redis/conf/cli.sh; cli CONFIG SET tls-ca-cert-file /etc/redis/tls/ca.crt' ;;
    nats) kubectl exec "$pod" -c nats -- nats-server --signal reload=1 ;;
  esac
  for port in $client_port $peer_port; do
    expect served 'a certificate of the test CA' -cert "$work/current.crt" -key "$work/test.key"
  done
done
exit $failed
