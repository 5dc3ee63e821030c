# A SeaweedFS in place of MinIO: it speaks S3 on the same port, with the same credentials, and keeps its data in the same folder.
[ "${1:-}" != minio ] || shift
case "${1:-server}" in
  server) [ "$#" = 0 ] || shift ;;
  *) exec "$@" ;;
esac
port=9000
data=
while [ "$#" -gt 0 ]; do
  case "$1" in
    --address=*) port=${1##*:} ;;
    --address)
      port=${2##*:}
      shift
      ;;
    --*=* | --quiet | --json | --anonymous) ;;
    -*) shift ;;
    *)
      if [ -n "$data" ]; then data="$data $1"; else data=$1; fi
      ;;
  esac
  shift
done
data=${data:-${MINIO_VOLUMES:-/data}}
case "$data" in
  *" "* | *://* | *...*)
    echo "a SeaweedFS runs in place of MinIO, as one server with one folder: it cannot have $data" >&2
    exit 1
    ;;
esac

quoted() { printf '%s' "$1" | sed 's/[\\"]/\\&/g'; }
user=$(quoted "${MINIO_ROOT_USER:-${MINIO_ACCESS_KEY:-minioadmin}}")
password=$(quoted "${MINIO_ROOT_PASSWORD:-${MINIO_SECRET_KEY:-minioadmin}}")
folder=$(mktemp -d /dev/shm/seaweedfs.XXXXXX)
cat > "$folder/s3.json" << END
{"identities": [
  {"name": "root", "credentials": [{"accessKey": "$user", "secretKey": "$password"}], "actions": ["Admin"]},
  {"name": "anonymous", "actions": ["Read:minio/health/*"]}
]}
END

# MinIO's health endpoints are publicly readable objects here, so probes succeed once the whole data path works.
mkdir "$folder/health"
for name in live ready cluster; do echo ok > "$folder/health/$name"; done
until weed filer.copy "$folder/health" http://127.0.0.1:8888/buckets/minio/ > /dev/null 2>&1; do sleep 0.2; done &

mkdir -p "$data"
# A master with saved election state waits for peers. The volumes report the rest of its state.
weed -logtostderr server -dir="$data" -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.resumeState=false \
  -filer.localSocket="$folder/filer.sock" -s3 -s3.ip.bind=0.0.0.0 -s3.port="$port" -s3.config="$folder/s3.json" \
  -s3.localSocket="$folder/s3.sock" -s3.port.iceberg=0 -s3.port.lance=0 &
server=$!
# On SIGTERM its components deadlock. Acknowledged data is already written, so killing the process loses nothing.
trap 'kill -9 "$server"; exit 0' TERM INT
wait "$server"
