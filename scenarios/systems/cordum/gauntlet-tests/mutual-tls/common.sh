# Shared by the scripts in this directory. Their argument is `redis` or `nats`.
# They connect through `kubectl port-forward`, so NetworkPolicies do not apply.
set -eu
store=$1
case $store in
  redis) client_port=6379 peer_port=16379 ;;
  nats) client_port=4222 peer_port=6222 ;;
esac

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkfifo "$work/forward" "$work/relay" "$work/response"

# fail MESSAGE: the script goes on, and ends with `exit $failed`.
failed=0
fail() { echo "$*" >&2; failed=1; }
die() { echo "$*" >&2; exit 1; }

pods=$(kubectl get pods -l "app=$store" -o 'jsonpath={.items[*].metadata.name}')
[ -n "$pods" ] || die "$store has no pods"

# download SECRET: writes each of its keys to a file in $work.
download() {
  kubectl get secret "$1" -o 'go-template={{range $key, $value := .data}}{{$key}} {{$value}}{{"\n"}}{{end}}' > "$work/keys"
  while read -r key value; do echo "$value" | base64 -d > "$work/$key"; done < "$work/keys"
}

# forward POD PORT [tls]: sets $local_port for one connection, since kubectl exits if a server resets one.
forward() {
  kubectl port-forward "pod/$1" ":$2" > "$work/forward" 2> "$work/forward.log" &
  forwarders=$!
  exec 3< "$work/forward"
  read -r line <&3 || die "cannot forward port $2 of $1: $(cat "$work/forward.log")"
  # "Forwarding from 127.0.0.1:40123 -> 6379"
  local_port=${line##*:}
  local_port=${local_port%% *}
  # NATS greets its clients in plain text before the handshake, which OpenSSL does not expect.
  if [ "$2" = 4222 ] && [ "${3-}" = tls ]; then
    perl mutual-tls/tcp.pl "$local_port" --skip-greeting > "$work/relay" &
    forwarders="$forwarders $!"
    read -r local_port < "$work/relay"
  fi
}

stop_forwarding() {
  kill $forwarders 2> /dev/null || true
  wait $forwarders 2> /dev/null || true
  exec 3<&-
}

# request PORT: prints a request that changes nothing.
request() {
  case $store:$1 in
    # A PING of the cluster bus (`clusterMsg` in Redis): signature, length 2256, version 1, and zeros.
    redis:16379) printf 'RCmb\000\000\010\320\000\001'; head -c 2246 /dev/zero ;;
    redis:* | nats:6222) printf 'PING\r\n' ;;
    nats:*) printf 'CONNECT {"verbose":false}\r\nPING\r\n' ;;
  esac
}

# is_response PORT: whether the input has the response to that request. A demand for a password is one too.
is_response() {
  case $store:$1 in
    redis:16379) [ "$(head -c 4 | tr -d '\000')" = RCmb ] ;;
    redis:*) grep -aq '^[+-]' ;;
    nats:6222) grep -aq '^INFO' ;;
    nats:*) grep -aq -e '^PONG' -e '^-ERR .Authorization' ;;
  esac
}

# ask PORT CLIENT...: sends the request with this command, and sets $outcome to `served`, `refused` or `silent`.
# $status is the command's exit code.
ask() {
  request "$1" > "$work/request"
  asked_port=$1
  shift
  timeout 10 "$@" < "$work/request" > "$work/response" 2> "$work/client.log" &
  client=$!
  if is_response "$asked_port" < "$work/response"; then
    outcome=served
    kill $client 2> /dev/null || true
  else
    outcome=refused
  fi
  status=0
  wait $client 2> /dev/null || status=$?
  if [ $status = 124 ] && [ $outcome = refused ]; then outcome=silent; fi
  stop_forwarding
}

# expect OUTCOME DESCRIPTION [OPTIONS OF OPENSSL]: asks $port of $pod over TLS.
expect() {
  expected=$1 attempt="$pod:$port with $2"
  shift 2
  forward "$pod" "$port" tls
  ask "$port" openssl s_client -quiet -connect "127.0.0.1:$local_port" "$@"
  # A client that has not even seen the server's certificate was not refused for its own.
  grep -q '^verify return' "$work/client.log" || die "$attempt: no handshake: $(cat "$work/client.log")"
  if [ $outcome = "$expected" ]; then echo "$attempt: $outcome"; else fail "$attempt: $outcome, and not $expected"; fi
}
