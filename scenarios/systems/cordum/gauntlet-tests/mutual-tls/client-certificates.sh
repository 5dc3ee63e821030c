# Both ports of every pod serve Cordum's client certificate, and refuse a client with none or with a self-signed one.
. mutual-tls/common.sh
download cordum-client-tls
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=cordum-client \
  -keyout "$work/foreign.key" -out "$work/foreign.crt"

for pod in $pods; do
  for port in $client_port $peer_port; do
    expect served "Cordum's certificate" -cert "$work/tls.crt" -key "$work/tls.key"
    expect refused 'no certificate'
    expect refused 'a self-signed certificate' -cert "$work/foreign.crt" -key "$work/foreign.key"
  done
done
exit $failed
