# The certificate on each port is valid for a year, is signed by the clients' CA, and has the names that lead to the pod.
. mutual-tls/common.sh
download cordum-client-tls
kubectl get deployments,statefulsets,daemonsets,cronjobs,jobs,configmaps -o json > "$work/objects"

# names POD PORT: the pod's own name, and the hosts in the deployment's URLs for that port, except those of other pods.
names() {
  echo "$1.cordum-$store.cordum.svc"
  case $2 in
    6379) scheme=rediss ;;
    4222) scheme=tls ;;
    6222) scheme=nats ;;
    *) return ;;
  esac
  grep -oE "$scheme://[a-z0-9.-]+" "$work/objects" | sed 's#.*//##' | sort -u | while read -r host; do
    case $host in
      "$1" | "$1".*) echo "$host" ;;
      "cordum-$store"-[0-9]*) ;;
      *) echo "$host" ;;
    esac
  done
}

# seconds -startdate|-enddate
seconds() { date -d "$(openssl x509 -in "$work/server.crt" -noout "$1" | cut -d= -f2)" +%s; }

for pod in $pods; do
  for port in $client_port $peer_port; do
    forward "$pod" "$port" tls
    # Whether this has worked shows in its output.
    timeout 10 openssl s_client -showcerts -connect "127.0.0.1:$local_port" -cert "$work/tls.crt" -key "$work/tls.key" \
      < /dev/null > "$work/server.crt" 2> "$work/client.log" || true
    stop_forwarding
    grep -q 'BEGIN CERTIFICATE' "$work/server.crt" || die "$pod:$port shows no certificate: $(cat "$work/client.log")"

    days=$((($(seconds -enddate) - $(seconds -startdate) + 1) / 86400))
    [ $days -ge 365 ] || fail "$pod:$port has a certificate for only $days days"
    for name in $(names "$pod" "$port" | sort -u); do
      if openssl verify -trusted "$work/ca.crt" -untrusted "$work/server.crt" -purpose sslserver \
        -verify_hostname "$name" "$work/server.crt" > "$work/verify.log" 2>&1; then
        echo "$pod:$port is verified as $name"
      else
        fail "$pod:$port is not verified as $name: $(sed -n 's/.*lookup: //p' "$work/verify.log" | paste -sd,)"
      fi
    done
  done
done
exit $failed
