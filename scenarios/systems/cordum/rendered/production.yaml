---
{
  "apiVersion": "v1",
  "kind": "Namespace",
  "metadata": {
    "name": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "ResourceQuota",
  "metadata": {
    "name": "cordum-quota",
    "namespace": "cordum"
  },
  "spec": {
    "hard": {
      "limits.cpu": "16",
      "limits.memory": "16Gi",
      "persistentvolumeclaims": "10",
      "pods": "50",
      "requests.cpu": "8",
      "requests.memory": "8Gi",
      "services": "20"
    }
  }
}
---
{
  "apiVersion": "v1",
  "automountServiceAccountToken": false,
  "kind": "ServiceAccount",
  "metadata": {
    "name": "cordum",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "nats-restore.sh": "set -eu\ncd \"/backup/nats-$BACKUP\"\nsha256sum -c SHA256SUMS\nnats() {\n  command nats --server \"$NATS_URL\" --tlscacert /etc/nats/tls/ca.crt --tlscert /etc/nats/tls/tls.crt \\\n    --tlskey /etc/nats/tls/tls.key --timeout 20s \"$@\"\n}\nfor directory in *.snapshot; do\n  stream=${directory%.snapshot}\n  for attempt in 1 2 3 4 5; do\n    # NetworkPolicies admit a new pod a moment after its start.\n    names=$(nats stream ls --names) || { sleep 1; continue; }\n    # The server removes the remains of a failed restore, but may not answer.\n    if echo \"$names\" | grep -qx \"$stream\"; then nats stream rm \"$stream\" --force || continue; fi\n    if nats stream restore \"/backup/nats-$BACKUP/$directory\"; then continue 2; fi\n    # The server gives a failed restore up after 5 s, and then deletes the stream of that name, even a restored one.\n    sleep 7\n  done\n  echo \"stream $stream could not be restored\" >&2\n  exit 1\ndone\n",
    "nats.sh": "set -eu\nstamp=$(date -u +%Y%m%dT%H%M%SZ)\npart=\"/backup/.nats-$stamp.part\"\ntrap 'rm -rf \"$part\"' EXIT\nmkdir \"$part\"\nnats() {\n  command nats --server \"$NATS_URL\" --tlscacert /etc/nats/tls/ca.crt --tlscert /etc/nats/tls/tls.crt \\\n    --tlskey /etc/nats/tls/tls.key --timeout 20s \"$@\"\n}\n# NetworkPolicies admit a new pod a moment after its start.\nfor attempt in 1 2 3 4 5 6 7 8 9 10; do\n  if nats stream ls --names > /dev/null 2>&1; then break; fi\n  sleep 1\ndone\nfor stream in CORDUM_SYS CORDUM_JOBS; do\n  nats stream backup \"$stream\" \"$part/$stream.snapshot\"\ndone\n(cd \"$part\" && sha256sum ./*.snapshot/* > SHA256SUMS)\nsync -f \"$part\"\nmv \"$part\" \"/backup/nats-$stamp\"\necho \"wrote nats-$stamp\"\n",
    "redis-restore.sh": "set -eu\nexport REDISCLI_AUTH=\"$REDIS_PASSWORD\"\ncd /backup\n[ -f \"redis-$BACKUP.rdb\" ] || { echo \"there is no backup redis-$BACKUP.rdb\" >&2; exit 1; }\nsha256sum -c \"redis-$BACKUP.sums\"\n# NetworkPolicies admit a new pod a moment after its start.\nfor attempt in 1 2 3 4 5 6 7 8 9 10; do\n  redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key \\\n    -h cordum-redis-0.cordum-redis.cordum.svc PING > /dev/null 2>&1 && break\n  sleep 1\ndone\nfor file in $(awk '{ print $2 }' \"redis-$BACKUP.sums\"); do\n  redis-server --port 6390 --bind 127.0.0.1 --save '' --dir /backup --dbfilename \"${file#./}\" --tls-cluster yes \\\n    --tls-cert-file /etc/redis/tls/tls.crt --tls-key-file /etc/redis/tls/tls.key \\\n    --tls-ca-cert-file /etc/redis/tls/ca.crt > /scratch/server.log &\n  server=$!\n  until [ \"$(env -u REDISCLI_AUTH redis-cli -p 6390 PING 2>/dev/null)\" = PONG ]; do\n    kill -0 $server || { tail -5 /scratch/server.log >&2; exit 1; }\n    sleep 0.2\n  done\n  redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key \\\n    --cluster import cordum-redis-0.cordum-redis.cordum.svc:6379 --cluster-from 127.0.0.1:6390 --cluster-copy \\\n    --cluster-replace > /scratch/import.log || { tail -5 /scratch/import.log >&2; exit 1; }\n  echo \"restored $(env -u REDISCLI_AUTH redis-cli -p 6390 DBSIZE) keys of $file\"\n  kill $server\n  wait $server || true\ndone\n",
    "redis.sh": "set -eu\nexport REDISCLI_AUTH=\"$REDIS_PASSWORD\"\ncli() {\n  redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key \"$@\"\n}\n# NetworkPolicies admit a new pod a moment after its start.\nreach() {\n  for attempt in 1 2 3 4 5 6 7 8 9 10; do\n    if cli -h \"$1\" PING > /dev/null 2>&1; then return; fi\n    sleep 1\n  done\n}\nstamp=$(date -u +%Y%m%dT%H%M%SZ)\npart=\"/backup/.redis-$stamp.part\"\ntrap 'rm -rf \"$part\"' EXIT\nmkdir \"$part\"\nzero=cordum-redis-0.cordum-redis.cordum.svc\nreach \"$zero\"\nnodes=$(cli -h \"$zero\" CLUSTER NODES)\nprimaries=$(echo \"$nodes\" | awk '$3 ~ /master/ && NF > 8 { split($2, a, \",\"); print $1, a[2] }')\n[ \"$(echo \"$primaries\" | wc -l)\" -ge 3 ] || { echo \"fewer than three primaries: $nodes\" >&2; exit 1; }\nown=$(echo \"$nodes\" | awk '$3 ~ /myself/ { print ($3 ~ /master/) ? $1 : $4 }')\necho \"$primaries\" | while read -r id host; do\n  if [ \"$id\" = \"$own\" ]; then name=\"redis-$stamp.rdb\"; else name=\"redis-$stamp.${host%%.*}.rdb\"; fi\n  reach \"$host\"\n  cli -h \"$host\" --rdb \"$part/$name\"\n  redis-check-rdb \"$part/$name\" > /dev/null || { echo \"what $host sent is no whole snapshot\" >&2; exit 1; }\ndone\n[ -f \"$part/redis-$stamp.rdb\" ] || { echo \"the shard of $zero has no primary\" >&2; exit 1; }\n(cd \"$part\" && sha256sum ./*.rdb > \"redis-$stamp.sums\")\nsync -f \"$part\"\nmv \"$part/redis-$stamp.sums\" \"$part/redis-$stamp\".*.rdb /backup/\nmv \"$part/redis-$stamp.rdb\" /backup/\necho \"wrote redis-$stamp.rdb and the other shards\"\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-backup-scripts",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "nats.conf": "port: 4222\nhttp: 8222\nserver_name: $POD_NAME\nclient_advertise: $NATS_CLIENT_ADVERTISE\njetstream {\n  store_dir: /data/jetstream\n  sync_interval: \"1s\"\n}\ntls {\n  cert_file: /etc/nats/tls/tls.crt\n  key_file: /etc/nats/tls/tls.key\n  ca_file: /etc/nats/tls/ca.crt\n  verify: true\n}\ncluster {\n  name: cordum\n  port: 6222\n  routes = [\n    nats://cordum-nats-0.cordum-nats.cordum.svc:6222\n    nats://cordum-nats-1.cordum-nats.cordum.svc:6222\n    nats://cordum-nats-2.cordum-nats.cordum.svc:6222\n  ]\n  tls {\n    cert_file: /etc/nats/tls/tls.crt\n    key_file: /etc/nats/tls/tls.key\n    ca_file: /etc/nats/tls/ca.crt\n    verify: true\n  }\n}\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-nats-cluster-config",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "nats.conf": "port: 4222\njetstream {\n  store_dir: /data/jetstream\n  sync_interval: \"1s\"\n}\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-nats-config",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "pools.yaml": "topics:\n  job.default: default\n  job.batch: batch\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-pools",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "alive.sh": ". /etc/redis/conf/cli.sh\nanswer=$(cli PING 2>&1)\ncase \"$answer\" in\n  PONG|LOADING*|MASTERDOWN*) exit 0 ;;\n  *) echo \"$answer\"; exit 1 ;;\nesac\n",
    "cli.sh": "export REDISCLI_AUTH=\"$REDIS_PASSWORD\"\ncli() {\n  redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key \"$@\"\n}\n# Asks once, and gives up after two seconds.\nask() {\n  timeout 2 redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt \\\n    --key /etc/redis/tls/tls.key \"$@\" 2>&1\n}\n",
    "follow.sh": "nodes=$(ask CLUSTER NODES)\nprimary=$(echo \"$nodes\" | sed -n 's/.*myself,slave[^ ]* \\([0-9a-f]*\\) .*/\\1/p')\nknown=$(echo \"$nodes\" | sed -n \"s/^$primary \\(.*\\):[0-9]*@.*/\\1/p\")\nasked=$(echo \"$replication\" | sed -n 's/^master_host:\\([^[:space:]]*\\).*/\\1/p')\nif [ -n \"$primary\" ] && [ -n \"$known\" ] && [ \"$known\" != \"$asked\" ]; then\n  echo \"asks $asked for the data of its primary, which is at $known: $(ask CLUSTER REPLICATE \"$primary\")\"\nfi\n",
    "init.sh": "set -eu\n. /etc/redis/conf/cli.sh\n. /etc/redis/conf/spread.sh\n. /etc/redis/conf/introduce.sh\npods=\"\"\nfor i in 0 1 2 3 4 5; do\n  host=\"cordum-redis-$i.cordum-redis.cordum.svc\"\n  until answer=$(ask -h \"$host\" PING); [ \"$answer\" = \"PONG\" ]; do\n    echo \"waiting for $host: $answer\"\n    sleep 1\n  done\n  pods=\"$pods $(cli -h \"$host\" CONFIG GET syslog-ident | sed -n 2p)/$host:6379\"\ndone\n# shellcheck disable=SC2086\nnodes=$(spread $pods)\nfirst=cordum-redis-0.cordum-redis.cordum.svc\nif cli -h \"$first\" CLUSTER INFO | grep -q '^cluster_slots_assigned:16384'; then\n  echo \"the cluster exists already\"\nelse\n  # shellcheck disable=SC2086\n  while sleep 10 && kill -0 $$ 2> /dev/null; do introduce $nodes; done &\n  # shellcheck disable=SC2086\n  cli --cluster create $nodes --cluster-replicas 1 --cluster-yes\n  kill $!\nfi\nuntil cli -h \"$first\" CLUSTER INFO | grep -q '^cluster_state:ok'; do\n  echo \"waiting for the cluster to agree\"\n  sleep 1\ndone\n# A node that becomes a replica does not sync that to disk (finding 55).\nfor node in $nodes; do\n  echo \"$node saves its role: $(cli -h \"${node%:*}\" CLUSTER SAVECONFIG)\"\ndone\n",
    "introduce.sh": "introduce() {\n  addresses=\"\"\n  for node in \"$@\"; do\n    # Not before redis-cli has given every node an epoch: until then it needs them to be alone.\n    ask -h \"${node%:*}\" CLUSTER INFO | grep -q '^cluster_current_epoch:[1-9]' || return 0\n    addresses=\"$addresses $(ask -h \"${node%:*}\" CONFIG GET cluster-announce-ip | sed -n 2p)\"\n  done\n  for node in \"$@\"; do\n    known=$(ask -h \"${node%:*}\" CLUSTER NODES) || continue\n    for address in $addresses; do\n      case \"$known\" in\n        *\" $address:\"*) ;;\n        *) echo \"$node meets $address: $(ask -h \"${node%:*}\" CLUSTER MEET \"$address\" 6379)\" ;;\n      esac\n    done\n  done\n}\n",
    "meet.sh": "ask CLUSTER NODES | sed -n 's/^[^ ]* \\([^ ]*\\):[0-9]*@[0-9]*,\\([^ ,]*\\)[^ ]* .* disconnected.*/\\1 \\2/p' |\n  while read -r known host; do\n    now=$(getent hosts \"$host\" | cut -d' ' -f1)\n    if [ -n \"$now\" ] && [ \"$now\" != \"$known\" ]; then\n      echo \"meets $host at $now, not at $known: $(ask CLUSTER MEET \"$now\" 6379)\"\n    fi\n  done\n",
    "ready.sh": ". /etc/redis/conf/cli.sh\n. /etc/redis/conf/meet.sh\nreplication=$(ask INFO replication)\ncase \"$replication\" in\n  *role:master*) exit 0 ;;\n  *master_link_status:up*) exit 0 ;;\nesac\n. /etc/redis/conf/follow.sh\necho \"$replication\" | head -5\nexit 1\n",
    "redis.conf": "port 0\ntls-port 6379\ntls-cert-file /etc/redis/tls/tls.crt\ntls-key-file /etc/redis/tls/tls.key\ntls-ca-cert-file /etc/redis/tls/ca.crt\ntls-auth-clients yes\ntls-replication yes\ntls-cluster yes\ndir /data\nappendonly yes\ncluster-enabled yes\ncluster-config-file /data/nodes.conf\ncluster-node-timeout 5000\n# Redirections must name what the certificates name.\ncluster-preferred-endpoint-type hostname\n",
    "spread.sh": "apart() { [ \"${1%/*}\" != \"${2%/*}\" ]; }\nspread() {\n  firsts=\"\" others=\"\"\n  for pod in \"$@\"; do\n    case \"$firsts\" in\n      *\" ${pod%/*}/\"*) others=\"$others $pod\" ;;\n      *) firsts=\"$firsts $pod\" ;;\n    esac\n  done\n  set -- $firsts $others\n  primaries=\"$1 $2 $3\"\n  for replicas in \"$4 $5 $6\" \"$4 $6 $5\" \"$5 $4 $6\" \"$5 $6 $4\" \"$6 $4 $5\" \"$6 $5 $4\"; do\n    set -- $primaries $replicas\n    if apart \"$1\" \"$5\" && apart \"$2\" \"$6\" && apart \"$3\" \"$4\"; then break; fi\n  done\n  for pod in \"$@\"; do echo \"${pod#*/}\"; done\n}\n",
    "start.sh": "# The password goes into a file of the pod's own, never on a command line.\nset -eu\numask 077\n{\n  cat /etc/redis/conf/redis.conf\n  echo \"requirepass $REDIS_PASSWORD\"\n  echo \"masterauth $REDIS_PASSWORD\"\n  echo \"cluster-announce-ip $POD_IP\"\n  echo \"cluster-announce-hostname $POD_NAME.cordum-redis.cordum.svc\"\n  # Syslog is off, so this setting is free to tell the init job where the pod runs.\n  echo \"syslog-ident $NODE_NAME\"\n} > /run/redis/redis.conf\nexec redis-server /run/redis/redis.conf\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-redis-config",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "safety.yaml": "default: allow\nrules:\n  - topic: job.forbidden\n    decision: deny\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-safety",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "timeouts.yaml": "dispatch_timeout_seconds: 30\nrunning_timeout_seconds: 60\nreconciler_interval_seconds: 5\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-timeouts",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "cordum-api-gateway"
    },
    "name": "cordum-api-gateway",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "grpc",
        "port": 8080,
        "targetPort": "grpc"
      },
      {
        "name": "http",
        "port": 8081,
        "targetPort": "http"
      },
      {
        "name": "metrics",
        "port": 9092,
        "targetPort": "metrics"
      }
    ],
    "selector": {
      "app": "cordum-api-gateway"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "cordum-context-engine"
    },
    "name": "cordum-context-engine",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "grpc",
        "port": 50070,
        "targetPort": "grpc"
      }
    ],
    "selector": {
      "app": "cordum-context-engine"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "cordum-dashboard"
    },
    "name": "cordum-dashboard",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "http",
        "port": 8080,
        "targetPort": "http"
      }
    ],
    "selector": {
      "app": "cordum-dashboard"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "nats"
    },
    "name": "cordum-nats",
    "namespace": "cordum"
  },
  "spec": {
    "clusterIP": "None",
    "ports": [
      {
        "name": "client",
        "port": 4222,
        "targetPort": "client"
      },
      {
        "name": "cluster",
        "port": 6222,
        "targetPort": "cluster"
      },
      {
        "name": "monitor",
        "port": 8222,
        "targetPort": "monitor"
      }
    ],
    "publishNotReadyAddresses": true,
    "selector": {
      "app": "nats"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "nats-monitor"
    },
    "name": "cordum-nats-monitor",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "monitor",
        "port": 8222,
        "targetPort": "monitor"
      }
    ],
    "selector": {
      "app": "nats"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "redis"
    },
    "name": "cordum-redis",
    "namespace": "cordum"
  },
  "spec": {
    "clusterIP": "None",
    "ports": [
      {
        "name": "redis",
        "port": 6379,
        "targetPort": "redis"
      },
      {
        "name": "bus",
        "port": 16379,
        "targetPort": "bus"
      },
      {
        "name": "metrics",
        "port": 9121,
        "targetPort": "metrics"
      }
    ],
    "publishNotReadyAddresses": true,
    "selector": {
      "app": "redis"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "cordum-safety-kernel"
    },
    "name": "cordum-safety-kernel",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "grpc",
        "port": 50051,
        "targetPort": "grpc"
      }
    ],
    "selector": {
      "app": "cordum-safety-kernel"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "cordum-scheduler"
    },
    "name": "cordum-scheduler",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "metrics",
        "port": 9090,
        "targetPort": "metrics"
      }
    ],
    "selector": {
      "app": "cordum-scheduler"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "cordum-workflow-engine"
    },
    "name": "cordum-workflow-engine",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "http",
        "port": 9093,
        "targetPort": "http"
      }
    ],
    "selector": {
      "app": "cordum-workflow-engine"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "nats",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "client",
        "port": 4222,
        "targetPort": "client"
      }
    ],
    "selector": {
      "app": "nats"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "redis",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "redis",
        "port": 6379,
        "targetPort": "redis"
      }
    ],
    "selector": {
      "app": "redis"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "LimitRange",
  "metadata": {
    "name": "cordum-limits",
    "namespace": "cordum"
  },
  "spec": {
    "limits": [
      {
        "default": {
          "cpu": "500m",
          "memory": "256Mi"
        },
        "defaultRequest": {
          "cpu": "100m",
          "memory": "128Mi"
        },
        "type": "Container"
      }
    ]
  }
}
---
{
  "apiVersion": "v1",
  "kind": "PersistentVolumeClaim",
  "metadata": {
    "name": "cordum-backups",
    "namespace": "cordum"
  },
  "spec": {
    "accessModes": [
      "ReadWriteOnce"
    ],
    "resources": {
      "requests": {
        "storage": "20Gi"
      }
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "labels": {
      "app": "cordum-api-gateway",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-api-gateway",
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 2,
    "selector": {
      "matchLabels": {
        "app": "cordum-api-gateway"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cordum-api-gateway",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "affinity": {
          "podAntiAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": [
              {
                "podAffinityTerm": {
                  "labelSelector": {
                    "matchLabels": {
                      "app": "cordum-api-gateway"
                    }
                  },
                  "topologyKey": "kubernetes.io/hostname"
                },
                "weight": 100
              }
            ]
          }
        },
        "automountServiceAccountToken": false,
        "containers": [
          {
            "env": [
              {
                "name": "NATS_URL",
                "value": "tls://cordum-nats-0.cordum-nats.cordum.svc:4222,tls://cordum-nats-1.cordum-nats.cordum.svc:4222,tls://cordum-nats-2.cordum-nats.cordum.svc:4222"
              },
              {
                "name": "NATS_TLS_CA",
                "value": "/etc/cordum/tls/client/ca.crt"
              },
              {
                "name": "NATS_TLS_CERT",
                "value": "/etc/cordum/tls/client/tls.crt"
              },
              {
                "name": "NATS_TLS_KEY",
                "value": "/etc/cordum/tls/client/tls.key"
              },
              {
                "name": "NATS_JS_REPLICAS",
                "value": "3"
              },
              {
                "name": "REDIS_URL",
                "value": "rediss://redis:6379"
              },
              {
                "name": "REDIS_CLUSTER_ADDRESSES",
                "value": "cordum-redis-0.cordum-redis.cordum.svc:6379,cordum-redis-1.cordum-redis.cordum.svc:6379,cordum-redis-2.cordum-redis.cordum.svc:6379,cordum-redis-3.cordum-redis.cordum.svc:6379,cordum-redis-4.cordum-redis.cordum.svc:6379,cordum-redis-5.cordum-redis.cordum.svc:6379"
              },
              {
                "name": "REDIS_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "REDIS_PASSWORD",
                    "name": "cordum-redis-secret"
                  }
                }
              },
              {
                "name": "REDIS_TLS_CA",
                "value": "/etc/cordum/tls/client/ca.crt"
              },
              {
                "name": "REDIS_TLS_CERT",
                "value": "/etc/cordum/tls/client/tls.crt"
              },
              {
                "name": "REDIS_TLS_KEY",
                "value": "/etc/cordum/tls/client/tls.key"
              },
              {
                "name": "SAFETY_KERNEL_ADDR",
                "value": "cordum-safety-kernel:50051"
              },
              {
                "name": "API_KEY",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "API_KEY",
                    "name": "cordum-api-key"
                  }
                }
              },
              {
                "name": "CORDUM_ADMIN_USERNAME",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "CORDUM_ADMIN_USERNAME",
                    "name": "cordum-admin-creds",
                    "optional": true
                  }
                }
              },
              {
                "name": "CORDUM_ADMIN_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "CORDUM_ADMIN_PASSWORD",
                    "name": "cordum-admin-creds",
                    "optional": true
                  }
                }
              },
              {
                "name": "CORDUM_ADMIN_EMAIL",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "CORDUM_ADMIN_EMAIL",
                    "name": "cordum-admin-creds",
                    "optional": true
                  }
                }
              }
            ],
            "image": "cordum-api-gateway:v0.9.7",
            "imagePullPolicy": "IfNotPresent",
            "livenessProbe": {
              "failureThreshold": 6,
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "api-gateway",
            "ports": [
              {
                "containerPort": 8080,
                "name": "grpc"
              },
              {
                "containerPort": 8081,
                "name": "http"
              },
              {
                "containerPort": 9092,
                "name": "metrics"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "resources": {
              "limits": {
                "cpu": "1000m",
                "memory": "1Gi"
              },
              "requests": {
                "cpu": "200m",
                "memory": "256Mi"
              }
            },
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/cordum/tls/client",
                "name": "client-tls",
                "readOnly": true
              },
              {
                "mountPath": "/etc/cordum/pools.yaml",
                "name": "pools",
                "readOnly": true,
                "subPath": "pools.yaml"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "name": "client-tls",
            "secret": {
              "defaultMode": 288,
              "secretName": "cordum-client-tls"
            }
          },
          {
            "configMap": {
              "name": "cordum-pools"
            },
            "name": "pools"
          }
        ]
      }
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "labels": {
      "app": "cordum-context-engine",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-context-engine",
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-context-engine"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cordum-context-engine",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "affinity": {
          "podAntiAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": [
              {
                "podAffinityTerm": {
                  "labelSelector": {
                    "matchLabels": {
                      "app": "cordum-context-engine"
                    }
                  },
                  "topologyKey": "kubernetes.io/hostname"
                },
                "weight": 100
              }
            ]
          }
        },
        "automountServiceAccountToken": false,
        "containers": [
          {
            "env": [
              {
                "name": "REDIS_URL",
                "value": "rediss://redis:6379"
              },
              {
                "name": "REDIS_CLUSTER_ADDRESSES",
                "value": "cordum-redis-0.cordum-redis.cordum.svc:6379,cordum-redis-1.cordum-redis.cordum.svc:6379,cordum-redis-2.cordum-redis.cordum.svc:6379,cordum-redis-3.cordum-redis.cordum.svc:6379,cordum-redis-4.cordum-redis.cordum.svc:6379,cordum-redis-5.cordum-redis.cordum.svc:6379"
              },
              {
                "name": "REDIS_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "REDIS_PASSWORD",
                    "name": "cordum-redis-secret"
                  }
                }
              },
              {
                "name": "REDIS_TLS_CA",
                "value": "/etc/cordum/tls/client/ca.crt"
              },
              {
                "name": "REDIS_TLS_CERT",
                "value": "/etc/cordum/tls/client/tls.crt"
              },
              {
                "name": "REDIS_TLS_KEY",
                "value": "/etc/cordum/tls/client/tls.key"
              }
            ],
            "image": "cordum-context-engine:v0.9.7",
            "imagePullPolicy": "IfNotPresent",
            "livenessProbe": {
              "failureThreshold": 6,
              "grpc": {
                "port": 50070
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "context-engine",
            "ports": [
              {
                "containerPort": 50070,
                "name": "grpc"
              }
            ],
            "readinessProbe": {
              "grpc": {
                "port": 50070
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "resources": {
              "limits": {
                "cpu": "500m",
                "memory": "512Mi"
              },
              "requests": {
                "cpu": "100m",
                "memory": "128Mi"
              }
            },
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/cordum/tls/client",
                "name": "client-tls",
                "readOnly": true
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "name": "client-tls",
            "secret": {
              "defaultMode": 288,
              "secretName": "cordum-client-tls"
            }
          }
        ]
      }
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "labels": {
      "app": "cordum-dashboard",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-dashboard",
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-dashboard"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cordum-dashboard",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "affinity": {
          "podAntiAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": [
              {
                "podAffinityTerm": {
                  "labelSelector": {
                    "matchLabels": {
                      "app": "cordum-dashboard"
                    }
                  },
                  "topologyKey": "kubernetes.io/hostname"
                },
                "weight": 100
              }
            ]
          }
        },
        "automountServiceAccountToken": false,
        "containers": [
          {
            "env": [
              {
                "name": "GATEWAY_URL",
                "value": "http://cordum-api-gateway:8081"
              },
              {
                "name": "API_KEY",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "API_KEY",
                    "name": "cordum-api-key"
                  }
                }
              }
            ],
            "image": "cordum-dashboard:v0.9.7",
            "imagePullPolicy": "IfNotPresent",
            "livenessProbe": {
              "failureThreshold": 6,
              "httpGet": {
                "path": "/",
                "port": "http"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "dashboard",
            "ports": [
              {
                "containerPort": 8080,
                "name": "http"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/",
                "port": "http"
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "resources": {
              "limits": {
                "cpu": "500m",
                "memory": "512Mi"
              },
              "requests": {
                "cpu": "100m",
                "memory": "128Mi"
              }
            },
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/cordum/tls/client",
                "name": "client-tls",
                "readOnly": true
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "name": "client-tls",
            "secret": {
              "defaultMode": 288,
              "secretName": "cordum-client-tls"
            }
          }
        ]
      }
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "labels": {
      "app": "cordum-safety-kernel",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-safety-kernel",
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 2,
    "selector": {
      "matchLabels": {
        "app": "cordum-safety-kernel"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cordum-safety-kernel",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "affinity": {
          "podAntiAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": [
              {
                "podAffinityTerm": {
                  "labelSelector": {
                    "matchLabels": {
                      "app": "cordum-safety-kernel"
                    }
                  },
                  "topologyKey": "kubernetes.io/hostname"
                },
                "weight": 100
              }
            ]
          }
        },
        "automountServiceAccountToken": false,
        "containers": [
          {
            "env": [
              {
                "name": "NATS_URL",
                "value": "tls://cordum-nats-0.cordum-nats.cordum.svc:4222,tls://cordum-nats-1.cordum-nats.cordum.svc:4222,tls://cordum-nats-2.cordum-nats.cordum.svc:4222"
              },
              {
                "name": "NATS_TLS_CA",
                "value": "/etc/cordum/tls/client/ca.crt"
              },
              {
                "name": "NATS_TLS_CERT",
                "value": "/etc/cordum/tls/client/tls.crt"
              },
              {
                "name": "NATS_TLS_KEY",
                "value": "/etc/cordum/tls/client/tls.key"
              },
              {
                "name": "NATS_JS_REPLICAS",
                "value": "3"
              },
              {
                "name": "REDIS_URL",
                "value": "rediss://redis:6379"
              },
              {
                "name": "REDIS_CLUSTER_ADDRESSES",
                "value": "cordum-redis-0.cordum-redis.cordum.svc:6379,cordum-redis-1.cordum-redis.cordum.svc:6379,cordum-redis-2.cordum-redis.cordum.svc:6379,cordum-redis-3.cordum-redis.cordum.svc:6379,cordum-redis-4.cordum-redis.cordum.svc:6379,cordum-redis-5.cordum-redis.cordum.svc:6379"
              },
              {
                "name": "REDIS_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "REDIS_PASSWORD",
                    "name": "cordum-redis-secret"
                  }
                }
              },
              {
                "name": "REDIS_TLS_CA",
                "value": "/etc/cordum/tls/client/ca.crt"
              },
              {
                "name": "REDIS_TLS_CERT",
                "value": "/etc/cordum/tls/client/tls.crt"
              },
              {
                "name": "REDIS_TLS_KEY",
                "value": "/etc/cordum/tls/client/tls.key"
              }
            ],
            "image": "cordum-safety-kernel:v0.9.7",
            "imagePullPolicy": "IfNotPresent",
            "livenessProbe": {
              "failureThreshold": 6,
              "grpc": {
                "port": 50051
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "safety-kernel",
            "ports": [
              {
                "containerPort": 50051,
                "name": "grpc"
              }
            ],
            "readinessProbe": {
              "grpc": {
                "port": 50051
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "resources": {
              "limits": {
                "cpu": "500m",
                "memory": "512Mi"
              },
              "requests": {
                "cpu": "100m",
                "memory": "128Mi"
              }
            },
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/cordum/tls/client",
                "name": "client-tls",
                "readOnly": true
              },
              {
                "mountPath": "/etc/cordum/safety.yaml",
                "name": "safety",
                "readOnly": true,
                "subPath": "safety.yaml"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "name": "client-tls",
            "secret": {
              "defaultMode": 288,
              "secretName": "cordum-client-tls"
            }
          },
          {
            "configMap": {
              "name": "cordum-safety"
            },
            "name": "safety"
          }
        ]
      }
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "labels": {
      "app": "cordum-scheduler",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-scheduler",
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 2,
    "selector": {
      "matchLabels": {
        "app": "cordum-scheduler"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cordum-scheduler",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "affinity": {
          "podAntiAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": [
              {
                "podAffinityTerm": {
                  "labelSelector": {
                    "matchLabels": {
                      "app": "cordum-scheduler"
                    }
                  },
                  "topologyKey": "kubernetes.io/hostname"
                },
                "weight": 100
              }
            ]
          }
        },
        "automountServiceAccountToken": false,
        "containers": [
          {
            "env": [
              {
                "name": "NATS_URL",
                "value": "tls://cordum-nats-0.cordum-nats.cordum.svc:4222,tls://cordum-nats-1.cordum-nats.cordum.svc:4222,tls://cordum-nats-2.cordum-nats.cordum.svc:4222"
              },
              {
                "name": "NATS_TLS_CA",
                "value": "/etc/cordum/tls/client/ca.crt"
              },
              {
                "name": "NATS_TLS_CERT",
                "value": "/etc/cordum/tls/client/tls.crt"
              },
              {
                "name": "NATS_TLS_KEY",
                "value": "/etc/cordum/tls/client/tls.key"
              },
              {
                "name": "NATS_JS_REPLICAS",
                "value": "3"
              },
              {
                "name": "REDIS_URL",
                "value": "rediss://redis:6379"
              },
              {
                "name": "REDIS_CLUSTER_ADDRESSES",
                "value": "cordum-redis-0.cordum-redis.cordum.svc:6379,cordum-redis-1.cordum-redis.cordum.svc:6379,cordum-redis-2.cordum-redis.cordum.svc:6379,cordum-redis-3.cordum-redis.cordum.svc:6379,cordum-redis-4.cordum-redis.cordum.svc:6379,cordum-redis-5.cordum-redis.cordum.svc:6379"
              },
              {
                "name": "REDIS_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "REDIS_PASSWORD",
                    "name": "cordum-redis-secret"
                  }
                }
              },
              {
                "name": "REDIS_TLS_CA",
                "value": "/etc/cordum/tls/client/ca.crt"
              },
              {
                "name": "REDIS_TLS_CERT",
                "value": "/etc/cordum/tls/client/tls.crt"
              },
              {
                "name": "REDIS_TLS_KEY",
                "value": "/etc/cordum/tls/client/tls.key"
              },
              {
                "name": "SAFETY_KERNEL_ADDR",
                "value": "cordum-safety-kernel:50051"
              }
            ],
            "image": "cordum-scheduler:v0.9.7",
            "imagePullPolicy": "IfNotPresent",
            "livenessProbe": {
              "failureThreshold": 6,
              "httpGet": {
                "path": "/metrics",
                "port": "metrics"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "scheduler",
            "ports": [
              {
                "containerPort": 9090,
                "name": "metrics"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/metrics",
                "port": "metrics"
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "resources": {
              "limits": {
                "cpu": "750m",
                "memory": "768Mi"
              },
              "requests": {
                "cpu": "150m",
                "memory": "256Mi"
              }
            },
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/cordum/tls/client",
                "name": "client-tls",
                "readOnly": true
              },
              {
                "mountPath": "/etc/cordum/pools.yaml",
                "name": "pools",
                "readOnly": true,
                "subPath": "pools.yaml"
              },
              {
                "mountPath": "/etc/cordum/timeouts.yaml",
                "name": "timeouts",
                "readOnly": true,
                "subPath": "timeouts.yaml"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "name": "client-tls",
            "secret": {
              "defaultMode": 288,
              "secretName": "cordum-client-tls"
            }
          },
          {
            "configMap": {
              "name": "cordum-pools"
            },
            "name": "pools"
          },
          {
            "configMap": {
              "name": "cordum-timeouts"
            },
            "name": "timeouts"
          }
        ]
      }
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "labels": {
      "app": "cordum-workflow-engine",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-workflow-engine",
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-workflow-engine"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cordum-workflow-engine",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "affinity": {
          "podAntiAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": [
              {
                "podAffinityTerm": {
                  "labelSelector": {
                    "matchLabels": {
                      "app": "cordum-workflow-engine"
                    }
                  },
                  "topologyKey": "kubernetes.io/hostname"
                },
                "weight": 100
              }
            ]
          }
        },
        "automountServiceAccountToken": false,
        "containers": [
          {
            "env": [
              {
                "name": "NATS_URL",
                "value": "tls://cordum-nats-0.cordum-nats.cordum.svc:4222,tls://cordum-nats-1.cordum-nats.cordum.svc:4222,tls://cordum-nats-2.cordum-nats.cordum.svc:4222"
              },
              {
                "name": "NATS_TLS_CA",
                "value": "/etc/cordum/tls/client/ca.crt"
              },
              {
                "name": "NATS_TLS_CERT",
                "value": "/etc/cordum/tls/client/tls.crt"
              },
              {
                "name": "NATS_TLS_KEY",
                "value": "/etc/cordum/tls/client/tls.key"
              },
              {
                "name": "NATS_JS_REPLICAS",
                "value": "3"
              },
              {
                "name": "REDIS_URL",
                "value": "rediss://redis:6379"
              },
              {
                "name": "REDIS_CLUSTER_ADDRESSES",
                "value": "cordum-redis-0.cordum-redis.cordum.svc:6379,cordum-redis-1.cordum-redis.cordum.svc:6379,cordum-redis-2.cordum-redis.cordum.svc:6379,cordum-redis-3.cordum-redis.cordum.svc:6379,cordum-redis-4.cordum-redis.cordum.svc:6379,cordum-redis-5.cordum-redis.cordum.svc:6379"
              },
              {
                "name": "REDIS_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "REDIS_PASSWORD",
                    "name": "cordum-redis-secret"
                  }
                }
              },
              {
                "name": "REDIS_TLS_CA",
                "value": "/etc/cordum/tls/client/ca.crt"
              },
              {
                "name": "REDIS_TLS_CERT",
                "value": "/etc/cordum/tls/client/tls.crt"
              },
              {
                "name": "REDIS_TLS_KEY",
                "value": "/etc/cordum/tls/client/tls.key"
              }
            ],
            "image": "cordum-workflow-engine:v0.9.7",
            "imagePullPolicy": "IfNotPresent",
            "livenessProbe": {
              "failureThreshold": 6,
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "workflow-engine",
            "ports": [
              {
                "containerPort": 9093,
                "name": "http"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "resources": {
              "limits": {
                "cpu": "750m",
                "memory": "768Mi"
              },
              "requests": {
                "cpu": "150m",
                "memory": "256Mi"
              }
            },
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/cordum/tls/client",
                "name": "client-tls",
                "readOnly": true
              },
              {
                "mountPath": "/etc/cordum/timeouts.yaml",
                "name": "timeouts",
                "readOnly": true,
                "subPath": "timeouts.yaml"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "name": "client-tls",
            "secret": {
              "defaultMode": 288,
              "secretName": "cordum-client-tls"
            }
          },
          {
            "configMap": {
              "name": "cordum-timeouts"
            },
            "name": "timeouts"
          }
        ]
      }
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "StatefulSet",
  "metadata": {
    "labels": {
      "app": "nats",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-nats",
    "namespace": "cordum"
  },
  "spec": {
    "podManagementPolicy": "Parallel",
    "replicas": 3,
    "selector": {
      "matchLabels": {
        "app": "nats"
      }
    },
    "serviceName": "cordum-nats",
    "template": {
      "metadata": {
        "labels": {
          "app": "nats",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "affinity": {
          "podAntiAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": [
              {
                "podAffinityTerm": {
                  "labelSelector": {
                    "matchLabels": {
                      "app": "nats"
                    }
                  },
                  "topologyKey": "kubernetes.io/hostname"
                },
                "weight": 100
              }
            ]
          }
        },
        "automountServiceAccountToken": false,
        "containers": [
          {
            "args": [
              "-c",
              "/etc/nats/nats.conf"
            ],
            "env": [
              {
                "name": "POD_NAME",
                "valueFrom": {
                  "fieldRef": {
                    "fieldPath": "metadata.name"
                  }
                }
              },
              {
                "name": "NATS_CLIENT_ADVERTISE",
                "value": "$(POD_NAME).cordum-nats.cordum.svc:4222"
              }
            ],
            "image": "nats:2.12",
            "livenessProbe": {
              "failureThreshold": 6,
              "httpGet": {
                "path": "/healthz?js-enabled-only=true",
                "port": "monitor"
              },
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "nats",
            "ports": [
              {
                "containerPort": 4222,
                "name": "client"
              },
              {
                "containerPort": 6222,
                "name": "cluster"
              },
              {
                "containerPort": 8222,
                "name": "monitor"
              }
            ],
            "readinessProbe": {
              "failureThreshold": 5,
              "httpGet": {
                "path": "/healthz",
                "port": "monitor"
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "resources": {
              "limits": {
                "cpu": "500m",
                "memory": "512Mi"
              },
              "requests": {
                "cpu": "100m",
                "memory": "128Mi"
              }
            },
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "capabilities": {
                "drop": [
                  "ALL"
                ]
              },
              "readOnlyRootFilesystem": true
            },
            "startupProbe": {
              "failureThreshold": 60,
              "periodSeconds": 1,
              "tcpSocket": {
                "port": "client"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/nats/nats.conf",
                "name": "config",
                "readOnly": true,
                "subPath": "nats.conf"
              },
              {
                "mountPath": "/etc/nats/tls",
                "name": "tls",
                "readOnly": true
              },
              {
                "mountPath": "/data",
                "name": "data"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 1000,
          "runAsGroup": 1000,
          "runAsNonRoot": true,
          "runAsUser": 1000,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "terminationGracePeriodSeconds": 60,
        "volumes": [
          {
            "configMap": {
              "name": "cordum-nats-cluster-config"
            },
            "name": "config"
          },
          {
            "name": "tls",
            "secret": {
              "defaultMode": 288,
              "secretName": "cordum-nats-server-tls"
            }
          }
        ]
      }
    },
    "volumeClaimTemplates": [
      {
        "metadata": {
          "name": "data"
        },
        "spec": {
          "accessModes": [
            "ReadWriteOnce"
          ],
          "resources": {
            "requests": {
              "storage": "20Gi"
            }
          }
        }
      }
    ]
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "StatefulSet",
  "metadata": {
    "labels": {
      "app": "redis",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-redis",
    "namespace": "cordum"
  },
  "spec": {
    "podManagementPolicy": "Parallel",
    "replicas": 6,
    "selector": {
      "matchLabels": {
        "app": "redis"
      }
    },
    "serviceName": "cordum-redis",
    "template": {
      "metadata": {
        "labels": {
          "app": "redis",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "affinity": {
          "podAntiAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": [
              {
                "podAffinityTerm": {
                  "labelSelector": {
                    "matchLabels": {
                      "app": "redis"
                    }
                  },
                  "topologyKey": "kubernetes.io/hostname"
                },
                "weight": 100
              }
            ]
          }
        },
        "automountServiceAccountToken": false,
        "containers": [
          {
            "command": [
              "sh",
              "/etc/redis/conf/start.sh"
            ],
            "env": [
              {
                "name": "POD_NAME",
                "valueFrom": {
                  "fieldRef": {
                    "fieldPath": "metadata.name"
                  }
                }
              },
              {
                "name": "NODE_NAME",
                "valueFrom": {
                  "fieldRef": {
                    "fieldPath": "spec.nodeName"
                  }
                }
              },
              {
                "name": "POD_IP",
                "valueFrom": {
                  "fieldRef": {
                    "fieldPath": "status.podIP"
                  }
                }
              },
              {
                "name": "REDIS_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "REDIS_PASSWORD",
                    "name": "cordum-redis-secret"
                  }
                }
              }
            ],
            "image": "redis:7.2",
            "livenessProbe": {
              "exec": {
                "command": [
                  "sh",
                  "/etc/redis/conf/alive.sh"
                ]
              },
              "failureThreshold": 6,
              "periodSeconds": 10,
              "timeoutSeconds": 5
            },
            "name": "redis",
            "ports": [
              {
                "containerPort": 6379,
                "name": "redis"
              },
              {
                "containerPort": 16379,
                "name": "bus"
              }
            ],
            "readinessProbe": {
              "exec": {
                "command": [
                  "sh",
                  "/etc/redis/conf/ready.sh"
                ]
              },
              "failureThreshold": 6,
              "periodSeconds": 5,
              "timeoutSeconds": 5
            },
            "resources": {
              "limits": {
                "cpu": "500m",
                "memory": "512Mi"
              },
              "requests": {
                "cpu": "100m",
                "memory": "256Mi"
              }
            },
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "capabilities": {
                "drop": [
                  "ALL"
                ]
              },
              "readOnlyRootFilesystem": true
            },
            "startupProbe": {
              "exec": {
                "command": [
                  "sh",
                  "/etc/redis/conf/alive.sh"
                ]
              },
              "failureThreshold": 60,
              "periodSeconds": 2,
              "timeoutSeconds": 5
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/redis/conf",
                "name": "conf",
                "readOnly": true
              },
              {
                "mountPath": "/etc/redis/tls",
                "name": "tls",
                "readOnly": true
              },
              {
                "mountPath": "/run/redis",
                "name": "run"
              },
              {
                "mountPath": "/data",
                "name": "data"
              }
            ]
          },
          {
            "env": [
              {
                "name": "POD_NAME",
                "valueFrom": {
                  "fieldRef": {
                    "fieldPath": "metadata.name"
                  }
                }
              },
              {
                "name": "REDIS_ADDR",
                "value": "rediss://$(POD_NAME).cordum-redis.cordum.svc:6379"
              },
              {
                "name": "REDIS_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "REDIS_PASSWORD",
                    "name": "cordum-redis-secret"
                  }
                }
              },
              {
                "name": "REDIS_EXPORTER_TLS_CLIENT_CERT_FILE",
                "value": "/etc/redis/tls/tls.crt"
              },
              {
                "name": "REDIS_EXPORTER_TLS_CLIENT_KEY_FILE",
                "value": "/etc/redis/tls/tls.key"
              },
              {
                "name": "REDIS_EXPORTER_TLS_CA_CERT_FILE",
                "value": "/etc/redis/tls/ca.crt"
              }
            ],
            "image": "oliver006/redis_exporter:v1.58.0",
            "name": "exporter",
            "ports": [
              {
                "containerPort": 9121,
                "name": "metrics"
              }
            ],
            "readinessProbe": {
              "periodSeconds": 5,
              "tcpSocket": {
                "port": "metrics"
              }
            },
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "capabilities": {
                "drop": [
                  "ALL"
                ]
              },
              "readOnlyRootFilesystem": true,
              "runAsGroup": 65532,
              "runAsUser": 65532
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/redis/tls",
                "name": "tls",
                "readOnly": true
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 999,
          "runAsGroup": 999,
          "runAsNonRoot": true,
          "runAsUser": 999,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "terminationGracePeriodSeconds": 30,
        "volumes": [
          {
            "configMap": {
              "name": "cordum-redis-config"
            },
            "name": "conf"
          },
          {
            "name": "tls",
            "secret": {
              "defaultMode": 288,
              "secretName": "cordum-redis-server-tls"
            }
          },
          {
            "emptyDir": {
              "medium": "Memory",
              "sizeLimit": "1Mi"
            },
            "name": "run"
          }
        ]
      }
    },
    "volumeClaimTemplates": [
      {
        "metadata": {
          "name": "data"
        },
        "spec": {
          "accessModes": [
            "ReadWriteOnce"
          ],
          "resources": {
            "requests": {
              "storage": "20Gi"
            }
          }
        }
      }
    ]
  }
}
---
{
  "apiVersion": "batch/v1",
  "kind": "CronJob",
  "metadata": {
    "name": "cordum-nats-backup",
    "namespace": "cordum"
  },
  "spec": {
    "concurrencyPolicy": "Forbid",
    "failedJobsHistoryLimit": 2,
    "jobTemplate": {
      "spec": {
        "backoffLimit": 2,
        "template": {
          "metadata": {
            "labels": {
              "app": "nats-backup",
              "app.kubernetes.io/part-of": "cordum",
              "cordum.io/mounts": "backups"
            }
          },
          "spec": {
            "affinity": {
              "podAffinity": {
                "requiredDuringSchedulingIgnoredDuringExecution": [
                  {
                    "labelSelector": {
                      "matchLabels": {
                        "cordum.io/mounts": "backups"
                      }
                    },
                    "topologyKey": "kubernetes.io/hostname"
                  }
                ]
              }
            },
            "automountServiceAccountToken": false,
            "containers": [
              {
                "command": [
                  "sh",
                  "/scripts/nats.sh"
                ],
                "env": [
                  {
                    "name": "NATS_URL",
                    "value": "tls://cordum-nats-0.cordum-nats.cordum.svc:4222,tls://cordum-nats-1.cordum-nats.cordum.svc:4222,tls://cordum-nats-2.cordum-nats.cordum.svc:4222"
                  }
                ],
                "image": "natsio/nats-box:0.14.5",
                "name": "backup",
                "securityContext": {
                  "allowPrivilegeEscalation": false,
                  "capabilities": {
                    "drop": [
                      "ALL"
                    ]
                  },
                  "readOnlyRootFilesystem": true
                },
                "volumeMounts": [
                  {
                    "mountPath": "/scripts",
                    "name": "scripts",
                    "readOnly": true
                  },
                  {
                    "mountPath": "/etc/nats/tls",
                    "name": "tls",
                    "readOnly": true
                  },
                  {
                    "mountPath": "/backup",
                    "name": "backups"
                  }
                ]
              }
            ],
            "restartPolicy": "Never",
            "securityContext": {
              "fsGroup": 65532,
              "runAsGroup": 65532,
              "runAsNonRoot": true,
              "runAsUser": 65532,
              "seccompProfile": {
                "type": "RuntimeDefault"
              }
            },
            "serviceAccountName": "cordum",
            "volumes": [
              {
                "configMap": {
                  "name": "cordum-backup-scripts"
                },
                "name": "scripts"
              },
              {
                "name": "tls",
                "secret": {
                  "defaultMode": 288,
                  "secretName": "cordum-client-tls"
                }
              },
              {
                "name": "backups",
                "persistentVolumeClaim": {
                  "claimName": "cordum-backups"
                }
              }
            ]
          }
        }
      }
    },
    "schedule": "0 * * * *",
    "successfulJobsHistoryLimit": 2
  }
}
---
{
  "apiVersion": "batch/v1",
  "kind": "CronJob",
  "metadata": {
    "name": "cordum-nats-restore",
    "namespace": "cordum"
  },
  "spec": {
    "jobTemplate": {
      "spec": {
        "backoffLimit": 0,
        "template": {
          "metadata": {
            "labels": {
              "app": "nats-restore",
              "app.kubernetes.io/part-of": "cordum"
            }
          },
          "spec": {
            "automountServiceAccountToken": false,
            "containers": [
              {
                "command": [
                  "sh",
                  "/scripts/nats-restore.sh"
                ],
                "env": [
                  {
                    "name": "NATS_URL",
                    "value": "tls://cordum-nats-0.cordum-nats.cordum.svc:4222,tls://cordum-nats-1.cordum-nats.cordum.svc:4222,tls://cordum-nats-2.cordum-nats.cordum.svc:4222"
                  },
                  {
                    "name": "BACKUP",
                    "value": ""
                  }
                ],
                "image": "natsio/nats-box:0.14.5",
                "name": "restore",
                "securityContext": {
                  "allowPrivilegeEscalation": false,
                  "capabilities": {
                    "drop": [
                      "ALL"
                    ]
                  },
                  "readOnlyRootFilesystem": true
                },
                "volumeMounts": [
                  {
                    "mountPath": "/scripts",
                    "name": "scripts",
                    "readOnly": true
                  },
                  {
                    "mountPath": "/etc/nats/tls",
                    "name": "tls",
                    "readOnly": true
                  },
                  {
                    "mountPath": "/backup",
                    "name": "backups",
                    "readOnly": true
                  }
                ]
              }
            ],
            "restartPolicy": "Never",
            "securityContext": {
              "fsGroup": 65532,
              "runAsGroup": 65532,
              "runAsNonRoot": true,
              "runAsUser": 65532,
              "seccompProfile": {
                "type": "RuntimeDefault"
              }
            },
            "serviceAccountName": "cordum",
            "volumes": [
              {
                "configMap": {
                  "name": "cordum-backup-scripts"
                },
                "name": "scripts"
              },
              {
                "name": "tls",
                "secret": {
                  "defaultMode": 288,
                  "secretName": "cordum-client-tls"
                }
              },
              {
                "name": "backups",
                "persistentVolumeClaim": {
                  "claimName": "cordum-backups"
                }
              }
            ]
          }
        }
      }
    },
    "schedule": "0 0 1 1 *",
    "suspend": true
  }
}
---
{
  "apiVersion": "batch/v1",
  "kind": "CronJob",
  "metadata": {
    "name": "cordum-redis-backup",
    "namespace": "cordum"
  },
  "spec": {
    "concurrencyPolicy": "Forbid",
    "failedJobsHistoryLimit": 2,
    "jobTemplate": {
      "spec": {
        "backoffLimit": 2,
        "template": {
          "metadata": {
            "labels": {
              "app": "redis-backup",
              "app.kubernetes.io/part-of": "cordum",
              "cordum.io/mounts": "backups"
            }
          },
          "spec": {
            "affinity": {
              "podAffinity": {
                "requiredDuringSchedulingIgnoredDuringExecution": [
                  {
                    "labelSelector": {
                      "matchLabels": {
                        "cordum.io/mounts": "backups"
                      }
                    },
                    "topologyKey": "kubernetes.io/hostname"
                  }
                ]
              }
            },
            "automountServiceAccountToken": false,
            "containers": [
              {
                "command": [
                  "sh",
                  "/scripts/redis.sh"
                ],
                "env": [
                  {
                    "name": "REDIS_PASSWORD",
                    "valueFrom": {
                      "secretKeyRef": {
                        "key": "REDIS_PASSWORD",
                        "name": "cordum-redis-secret"
                      }
                    }
                  }
                ],
                "image": "redis:7.2",
                "name": "backup",
                "securityContext": {
                  "allowPrivilegeEscalation": false,
                  "capabilities": {
                    "drop": [
                      "ALL"
                    ]
                  },
                  "readOnlyRootFilesystem": true
                },
                "volumeMounts": [
                  {
                    "mountPath": "/scripts",
                    "name": "scripts",
                    "readOnly": true
                  },
                  {
                    "mountPath": "/etc/redis/tls",
                    "name": "tls",
                    "readOnly": true
                  },
                  {
                    "mountPath": "/backup",
                    "name": "backups"
                  }
                ]
              }
            ],
            "restartPolicy": "Never",
            "securityContext": {
              "fsGroup": 65532,
              "runAsGroup": 65532,
              "runAsNonRoot": true,
              "runAsUser": 65532,
              "seccompProfile": {
                "type": "RuntimeDefault"
              }
            },
            "serviceAccountName": "cordum",
            "volumes": [
              {
                "configMap": {
                  "name": "cordum-backup-scripts"
                },
                "name": "scripts"
              },
              {
                "name": "tls",
                "secret": {
                  "defaultMode": 288,
                  "secretName": "cordum-client-tls"
                }
              },
              {
                "name": "backups",
                "persistentVolumeClaim": {
                  "claimName": "cordum-backups"
                }
              }
            ]
          }
        }
      }
    },
    "schedule": "0 * * * *",
    "successfulJobsHistoryLimit": 2
  }
}
---
{
  "apiVersion": "batch/v1",
  "kind": "CronJob",
  "metadata": {
    "name": "cordum-redis-restore",
    "namespace": "cordum"
  },
  "spec": {
    "jobTemplate": {
      "spec": {
        "backoffLimit": 0,
        "template": {
          "metadata": {
            "labels": {
              "app": "redis-restore",
              "app.kubernetes.io/part-of": "cordum"
            }
          },
          "spec": {
            "automountServiceAccountToken": false,
            "containers": [
              {
                "command": [
                  "sh",
                  "/scripts/redis-restore.sh"
                ],
                "env": [
                  {
                    "name": "REDIS_PASSWORD",
                    "valueFrom": {
                      "secretKeyRef": {
                        "key": "REDIS_PASSWORD",
                        "name": "cordum-redis-secret"
                      }
                    }
                  },
                  {
                    "name": "BACKUP",
                    "value": ""
                  }
                ],
                "image": "redis:7.2",
                "name": "restore",
                "securityContext": {
                  "allowPrivilegeEscalation": false,
                  "capabilities": {
                    "drop": [
                      "ALL"
                    ]
                  },
                  "readOnlyRootFilesystem": true
                },
                "volumeMounts": [
                  {
                    "mountPath": "/scripts",
                    "name": "scripts",
                    "readOnly": true
                  },
                  {
                    "mountPath": "/etc/redis/tls",
                    "name": "tls",
                    "readOnly": true
                  },
                  {
                    "mountPath": "/backup",
                    "name": "backups",
                    "readOnly": true
                  },
                  {
                    "mountPath": "/scratch",
                    "name": "scratch"
                  }
                ]
              }
            ],
            "restartPolicy": "Never",
            "securityContext": {
              "fsGroup": 65532,
              "runAsGroup": 65532,
              "runAsNonRoot": true,
              "runAsUser": 65532,
              "seccompProfile": {
                "type": "RuntimeDefault"
              }
            },
            "serviceAccountName": "cordum",
            "volumes": [
              {
                "configMap": {
                  "name": "cordum-backup-scripts"
                },
                "name": "scripts"
              },
              {
                "name": "tls",
                "secret": {
                  "defaultMode": 288,
                  "secretName": "cordum-client-tls"
                }
              },
              {
                "name": "backups",
                "persistentVolumeClaim": {
                  "claimName": "cordum-backups"
                }
              },
              {
                "emptyDir": {},
                "name": "scratch"
              }
            ]
          }
        }
      }
    },
    "schedule": "0 0 1 1 *",
    "suspend": true
  }
}
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "name": "cordum-api-gateway",
    "namespace": "cordum"
  },
  "spec": {
    "maxUnavailable": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-api-gateway"
      }
    }
  }
}
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "name": "cordum-dashboard",
    "namespace": "cordum"
  },
  "spec": {
    "maxUnavailable": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-dashboard"
      }
    }
  }
}
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "name": "cordum-nats",
    "namespace": "cordum"
  },
  "spec": {
    "minAvailable": 2,
    "selector": {
      "matchLabels": {
        "app": "nats"
      }
    }
  }
}
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "name": "cordum-redis",
    "namespace": "cordum"
  },
  "spec": {
    "minAvailable": 4,
    "selector": {
      "matchLabels": {
        "app": "redis"
      }
    }
  }
}
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "name": "cordum-safety-kernel",
    "namespace": "cordum"
  },
  "spec": {
    "maxUnavailable": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-safety-kernel"
      }
    }
  }
}
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "name": "cordum-scheduler",
    "namespace": "cordum"
  },
  "spec": {
    "maxUnavailable": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-scheduler"
      }
    }
  }
}
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "name": "cordum-workflow-engine",
    "namespace": "cordum"
  },
  "spec": {
    "maxUnavailable": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-workflow-engine"
      }
    }
  }
}
---
{
  "apiVersion": "autoscaling/v2",
  "kind": "HorizontalPodAutoscaler",
  "metadata": {
    "name": "cordum-api-gateway",
    "namespace": "cordum"
  },
  "spec": {
    "maxReplicas": 10,
    "metrics": [
      {
        "resource": {
          "name": "cpu",
          "target": {
            "averageUtilization": 70,
            "type": "Utilization"
          }
        },
        "type": "Resource"
      },
      {
        "resource": {
          "name": "memory",
          "target": {
            "averageUtilization": 80,
            "type": "Utilization"
          }
        },
        "type": "Resource"
      }
    ],
    "minReplicas": 2,
    "scaleTargetRef": {
      "apiVersion": "apps/v1",
      "kind": "Deployment",
      "name": "cordum-api-gateway"
    }
  }
}
---
{
  "apiVersion": "autoscaling/v2",
  "kind": "HorizontalPodAutoscaler",
  "metadata": {
    "name": "cordum-scheduler",
    "namespace": "cordum"
  },
  "spec": {
    "maxReplicas": 10,
    "metrics": [
      {
        "resource": {
          "name": "cpu",
          "target": {
            "averageUtilization": 70,
            "type": "Utilization"
          }
        },
        "type": "Resource"
      },
      {
        "resource": {
          "name": "memory",
          "target": {
            "averageUtilization": 80,
            "type": "Utilization"
          }
        },
        "type": "Resource"
      }
    ],
    "minReplicas": 2,
    "scaleTargetRef": {
      "apiVersion": "apps/v1",
      "kind": "Deployment",
      "name": "cordum-scheduler"
    }
  }
}
---
{
  "apiVersion": "batch/v1",
  "kind": "Job",
  "metadata": {
    "labels": {
      "app": "redis-cluster-init",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-redis-cluster-init",
    "namespace": "cordum"
  },
  "spec": {
    "backoffLimit": 6,
    "template": {
      "metadata": {
        "labels": {
          "app": "redis-cluster-init",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "automountServiceAccountToken": false,
        "containers": [
          {
            "command": [
              "sh",
              "/etc/redis/conf/init.sh"
            ],
            "env": [
              {
                "name": "REDIS_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "REDIS_PASSWORD",
                    "name": "cordum-redis-secret"
                  }
                }
              }
            ],
            "image": "redis:7.2",
            "name": "init",
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "capabilities": {
                "drop": [
                  "ALL"
                ]
              },
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/redis/conf",
                "name": "conf",
                "readOnly": true
              },
              {
                "mountPath": "/etc/redis/tls",
                "name": "tls",
                "readOnly": true
              }
            ]
          }
        ],
        "restartPolicy": "OnFailure",
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "configMap": {
              "name": "cordum-redis-config"
            },
            "name": "conf"
          },
          {
            "name": "tls",
            "secret": {
              "defaultMode": 288,
              "secretName": "cordum-client-tls"
            }
          }
        ]
      }
    }
  }
}
---
{
  "apiVersion": "monitoring.coreos.com/v1",
  "kind": "PrometheusRule",
  "metadata": {
    "name": "cordum-alerts",
    "namespace": "cordum"
  },
  "spec": {
    "groups": [
      {
        "name": "cordum",
        "rules": [
          {
            "alert": "CordumGatewayDown",
            "annotations": {
              "summary": "no API gateway is up"
            },
            "expr": "sum(up{service=\"cordum-api-gateway\"}) == 0",
            "for": "5m",
            "labels": {
              "severity": "critical"
            }
          },
          {
            "alert": "CordumSchedulerDown",
            "annotations": {
              "summary": "no scheduler is up"
            },
            "expr": "sum(up{service=\"cordum-scheduler\"}) == 0",
            "for": "5m",
            "labels": {
              "severity": "critical"
            }
          },
          {
            "alert": "CordumNATSDown",
            "annotations": {
              "summary": "no NATS server is up"
            },
            "expr": "sum(up{service=\"cordum-nats-monitor\"}) == 0",
            "for": "5m",
            "labels": {
              "severity": "critical"
            }
          },
          {
            "alert": "CordumRedisDown",
            "annotations": {
              "summary": "no Redis node is up"
            },
            "expr": "sum(up{service=\"cordum-redis\"}) == 0",
            "for": "5m",
            "labels": {
              "severity": "critical"
            }
          }
        ]
      }
    ]
  }
}
---
{
  "apiVersion": "monitoring.coreos.com/v1",
  "kind": "ServiceMonitor",
  "metadata": {
    "name": "cordum-api-gateway",
    "namespace": "cordum"
  },
  "spec": {
    "endpoints": [
      {
        "interval": "30s",
        "path": "/metrics",
        "port": "metrics"
      }
    ],
    "selector": {
      "matchLabels": {
        "app": "cordum-api-gateway"
      }
    }
  }
}
---
{
  "apiVersion": "monitoring.coreos.com/v1",
  "kind": "ServiceMonitor",
  "metadata": {
    "name": "cordum-nats-monitor",
    "namespace": "cordum"
  },
  "spec": {
    "endpoints": [
      {
        "interval": "30s",
        "path": "/metrics",
        "port": "monitor"
      }
    ],
    "selector": {
      "matchLabels": {
        "app": "nats-monitor"
      }
    }
  }
}
---
{
  "apiVersion": "monitoring.coreos.com/v1",
  "kind": "ServiceMonitor",
  "metadata": {
    "name": "cordum-redis",
    "namespace": "cordum"
  },
  "spec": {
    "endpoints": [
      {
        "interval": "30s",
        "path": "/metrics",
        "port": "metrics"
      }
    ],
    "selector": {
      "matchLabels": {
        "app": "redis"
      }
    }
  }
}
---
{
  "apiVersion": "monitoring.coreos.com/v1",
  "kind": "ServiceMonitor",
  "metadata": {
    "name": "cordum-scheduler",
    "namespace": "cordum"
  },
  "spec": {
    "endpoints": [
      {
        "interval": "30s",
        "path": "/metrics",
        "port": "metrics"
      }
    ],
    "selector": {
      "matchLabels": {
        "app": "cordum-scheduler"
      }
    }
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "Ingress",
  "metadata": {
    "annotations": {
      "nginx.ingress.kubernetes.io/force-ssl-redirect": "true",
      "nginx.ingress.kubernetes.io/proxy-read-timeout": "3600",
      "nginx.ingress.kubernetes.io/proxy-send-timeout": "3600",
      "nginx.ingress.kubernetes.io/ssl-protocols": "TLSv1.2 TLSv1.3"
    },
    "name": "cordum",
    "namespace": "cordum"
  },
  "spec": {
    "ingressClassName": "nginx",
    "rules": [
      {
        "host": "cordum.example.com",
        "http": {
          "paths": [
            {
              "backend": {
                "service": {
                  "name": "cordum-api-gateway",
                  "port": {
                    "name": "http"
                  }
                }
              },
              "path": "/api/v1",
              "pathType": "Prefix"
            },
            {
              "backend": {
                "service": {
                  "name": "cordum-api-gateway",
                  "port": {
                    "name": "http"
                  }
                }
              },
              "path": "/health",
              "pathType": "Exact"
            },
            {
              "backend": {
                "service": {
                  "name": "cordum-dashboard",
                  "port": {
                    "name": "http"
                  }
                }
              },
              "path": "/",
              "pathType": "Prefix"
            }
          ]
        }
      }
    ],
    "tls": [
      {
        "hosts": [
          "cordum.example.com"
        ],
        "secretName": "cordum-ingress-tls"
      }
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "cordum-api-gateway-egress",
    "namespace": "cordum"
  },
  "spec": {
    "egress": [
      {
        "ports": [
          {
            "port": 4222,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "nats"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 6379,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "redis"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 50051,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "cordum-safety-kernel"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 53,
            "protocol": "UDP"
          },
          {
            "port": 53,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "kube-system"
              }
            },
            "podSelector": {
              "matchLabels": {
                "k8s-app": "kube-dns"
              }
            }
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "cordum-api-gateway"
      }
    },
    "policyTypes": [
      "Egress"
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "cordum-context-engine-egress",
    "namespace": "cordum"
  },
  "spec": {
    "egress": [
      {
        "ports": [
          {
            "port": 6379,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "redis"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 53,
            "protocol": "UDP"
          },
          {
            "port": 53,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "kube-system"
              }
            },
            "podSelector": {
              "matchLabels": {
                "k8s-app": "kube-dns"
              }
            }
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "cordum-context-engine"
      }
    },
    "policyTypes": [
      "Egress"
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "cordum-dashboard-egress",
    "namespace": "cordum"
  },
  "spec": {
    "egress": [
      {
        "ports": [
          {
            "port": 8081,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "cordum-api-gateway"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 53,
            "protocol": "UDP"
          },
          {
            "port": 53,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "kube-system"
              }
            },
            "podSelector": {
              "matchLabels": {
                "k8s-app": "kube-dns"
              }
            }
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "cordum-dashboard"
      }
    },
    "policyTypes": [
      "Egress"
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "cordum-nats-ingress",
    "namespace": "cordum"
  },
  "spec": {
    "ingress": [
      {
        "from": [
          {
            "podSelector": {
              "matchExpressions": [
                {
                  "key": "app",
                  "operator": "In",
                  "values": [
                    "cordum-api-gateway",
                    "cordum-scheduler",
                    "cordum-workflow-engine",
                    "cordum-safety-kernel",
                    "cordum-context-engine",
                    "cordum-dashboard",
                    "nats-backup",
                    "nats-restore",
                    "nats"
                  ]
                }
              ]
            }
          }
        ],
        "ports": [
          {
            "port": 4222,
            "protocol": "TCP"
          },
          {
            "port": 6222,
            "protocol": "TCP"
          },
          {
            "port": 8222,
            "protocol": "TCP"
          }
        ]
      },
      {
        "from": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "monitoring"
              }
            }
          }
        ],
        "ports": [
          {
            "port": 8222,
            "protocol": "TCP"
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "nats"
      }
    },
    "policyTypes": [
      "Ingress"
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "cordum-redis-ingress",
    "namespace": "cordum"
  },
  "spec": {
    "ingress": [
      {
        "from": [
          {
            "podSelector": {
              "matchExpressions": [
                {
                  "key": "app",
                  "operator": "In",
                  "values": [
                    "cordum-api-gateway",
                    "cordum-scheduler",
                    "cordum-workflow-engine",
                    "cordum-safety-kernel",
                    "cordum-context-engine",
                    "cordum-dashboard",
                    "redis-cluster-init",
                    "redis-backup",
                    "redis-restore",
                    "redis"
                  ]
                }
              ]
            }
          }
        ],
        "ports": [
          {
            "port": 6379,
            "protocol": "TCP"
          },
          {
            "port": 16379,
            "protocol": "TCP"
          }
        ]
      },
      {
        "from": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "monitoring"
              }
            }
          }
        ],
        "ports": [
          {
            "port": 9121,
            "protocol": "TCP"
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "redis"
      }
    },
    "policyTypes": [
      "Ingress"
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "cordum-safety-kernel-egress",
    "namespace": "cordum"
  },
  "spec": {
    "egress": [
      {
        "ports": [
          {
            "port": 4222,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "nats"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 6379,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "redis"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 53,
            "protocol": "UDP"
          },
          {
            "port": 53,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "kube-system"
              }
            },
            "podSelector": {
              "matchLabels": {
                "k8s-app": "kube-dns"
              }
            }
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "cordum-safety-kernel"
      }
    },
    "policyTypes": [
      "Egress"
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "cordum-scheduler-egress",
    "namespace": "cordum"
  },
  "spec": {
    "egress": [
      {
        "ports": [
          {
            "port": 4222,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "nats"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 6379,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "redis"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 50051,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "cordum-safety-kernel"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 53,
            "protocol": "UDP"
          },
          {
            "port": 53,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "kube-system"
              }
            },
            "podSelector": {
              "matchLabels": {
                "k8s-app": "kube-dns"
              }
            }
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "cordum-scheduler"
      }
    },
    "policyTypes": [
      "Egress"
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "cordum-workflow-engine-egress",
    "namespace": "cordum"
  },
  "spec": {
    "egress": [
      {
        "ports": [
          {
            "port": 4222,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "nats"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 6379,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "redis"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 53,
            "protocol": "UDP"
          },
          {
            "port": 53,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "kube-system"
              }
            },
            "podSelector": {
              "matchLabels": {
                "k8s-app": "kube-dns"
              }
            }
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "cordum-workflow-engine"
      }
    },
    "policyTypes": [
      "Egress"
    ]
  }
}
