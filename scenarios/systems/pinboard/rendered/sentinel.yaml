---
{
  "apiVersion": "v1",
  "data": {
    "configure.sh": "# Writes the configurations of a member. It follows the primary that the Sentinels name; if there is no Sentinel, it is the first.\nset -e\n# Without DNS it could not find the Sentinels that there are.\ngetent hosts sentinel\nprimary=$(timeout 3 redis-cli -h sentinel -p 26379 sentinel get-master-addr-by-name board | head -n 1)\ncp /configuration/redis.conf /etc/member/redis.conf\n[ -z \"$primary\" ] || echo \"replicaof $primary 6379\" >> /etc/member/redis.conf\nprintf 'sentinel %s\\n' \"monitor board ${primary:-$POD_IP} 6379 2\" 'down-after-milliseconds board 4000' \\\n  'failover-timeout board 10000' > /etc/member/sentinel.conf\n# With a new id, the Sentinel of a replaced pod would count twice for the majority.\necho \"sentinel myid $(hostname | sha1sum | cut -c 1-40)\" >> /etc/member/sentinel.conf\n",
    "redis.conf": "protected-mode no\ndir /data\nappendonly yes\nrepl-diskless-sync-delay 0\n# A primary without a replica refuses writes after two seconds.\nmin-replicas-to-write 1\nmin-replicas-max-lag 2\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "configuration-t894ctg8f7",
    "namespace": "pinboard"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "board",
    "namespace": "pinboard"
  },
  "spec": {
    "clusterIP": "None",
    "ports": [
      {
        "name": "redis",
        "port": 6379
      }
    ],
    "publishNotReadyAddresses": true,
    "selector": {
      "app": "board"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "sentinel",
    "namespace": "pinboard"
  },
  "spec": {
    "ports": [
      {
        "name": "sentinel",
        "port": 26379
      }
    ],
    "selector": {
      "app": "board"
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "StatefulSet",
  "metadata": {
    "name": "board",
    "namespace": "pinboard"
  },
  "spec": {
    "replicas": 3,
    "selector": {
      "matchLabels": {
        "app": "board"
      }
    },
    "serviceName": "board",
    "template": {
      "metadata": {
        "labels": {
          "app": "board"
        }
      },
      "spec": {
        "affinity": {
          "podAntiAffinity": {
            "requiredDuringSchedulingIgnoredDuringExecution": [
              {
                "labelSelector": {
                  "matchLabels": {
                    "app": "board"
                  }
                },
                "topologyKey": "kubernetes.io/hostname"
              }
            ]
          }
        },
        "containers": [
          {
            "command": [
              "redis-server",
              "/etc/member/redis.conf"
            ],
            "image": "redis:7",
            "name": "redis",
            "ports": [
              {
                "containerPort": 6379,
                "name": "redis"
              }
            ],
            "readinessProbe": {
              "exec": {
                "command": [
                  "sh",
                  "-c",
                  "redis-cli info replication | grep -q -e role:master -e master_link_status:up"
                ]
              },
              "periodSeconds": 2,
              "timeoutSeconds": 3
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/member",
                "name": "member"
              },
              {
                "mountPath": "/data",
                "name": "data"
              }
            ]
          },
          {
            "command": [
              "redis-server",
              "/etc/member/sentinel.conf",
              "--sentinel"
            ],
            "image": "redis:7",
            "name": "sentinel",
            "ports": [
              {
                "containerPort": 26379,
                "name": "sentinel"
              }
            ],
            "readinessProbe": {
              "periodSeconds": 2,
              "tcpSocket": {
                "port": "sentinel"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/member",
                "name": "member"
              }
            ]
          }
        ],
        "initContainers": [
          {
            "command": [
              "sh",
              "/configuration/configure.sh"
            ],
            "env": [
              {
                "name": "POD_IP",
                "valueFrom": {
                  "fieldRef": {
                    "fieldPath": "status.podIP"
                  }
                }
              }
            ],
            "image": "redis:7",
            "name": "configure",
            "volumeMounts": [
              {
                "mountPath": "/etc/member",
                "name": "member"
              },
              {
                "mountPath": "/configuration",
                "name": "configuration"
              }
            ]
          }
        ],
        "volumes": [
          {
            "emptyDir": {},
            "name": "member"
          },
          {
            "configMap": {
              "name": "configuration-t894ctg8f7"
            },
            "name": "configuration"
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
              "storage": "1Gi"
            }
          }
        }
      }
    ]
  }
}
