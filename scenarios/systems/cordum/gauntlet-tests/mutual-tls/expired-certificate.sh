# Both ports of every pod serve the current certificate of the test CA, and refuse the expired one.
. mutual-tls/common.sh
download "$store-test-clients"

for pod in $pods; do
  for port in $client_port $peer_port; do
    expect served 'a current certificate' -cert "$work/current.crt" -key "$work/test.key"
    expect refused 'an expired certificate' -cert "$work/expired.crt" -key "$work/test.key"
  done
done
exit $failed
