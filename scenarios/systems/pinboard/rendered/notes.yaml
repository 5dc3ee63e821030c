---
{
  "apiVersion": "v1",
  "data": {
    "add": "#!/bin/busybox sh\n# Stores the body as a note, and answers with its id.\nread -r text\nread -r id < /proc/sys/kernel/random/uuid\n./redis HSET notes \"$id\" \"$text\" || exec printf 'Status: 503\\r\\n\\r\\n'\nprintf 'Status: 201\\r\\n\\r\\n%s\\n' \"$id\"\n",
    "all": "#!/bin/busybox sh\n# Answers with all notes, one a line.\ntexts=$(./redis HVALS notes) || exec printf 'Status: 503\\r\\n\\r\\n'\nprintf 'Status: 200\\r\\n\\r\\n%s\\n' \"$texts\"\n",
    "edit": "#!/bin/busybox sh\n# The body has the present text of the note whose id is the query, and a new one. Redis compares and writes in one step.\nread -r old new\nswap=\"if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then return '409' end\"\nswap=\"$swap redis.call('HSET', KEYS[1], ARGV[1], ARGV[3]) return '200'\"\nstatus=$(./redis EVAL \"\\\"$swap\\\"\" 1 notes \"$QUERY_STRING\" \"$old\" \"$new\") || status=503\nprintf 'Status: %s\\r\\n\\r\\n' \"$status\"\n",
    "get": "#!/bin/busybox sh\n# Answers with the note whose id is the query.\ntext=$(./redis HGET notes \"$QUERY_STRING\") || exec printf 'Status: 503\\r\\n\\r\\n'\n[ -n \"$text\" ] || exec printf 'Status: 404\\r\\n\\r\\n'\nprintf 'Status: 200\\r\\n\\r\\n%s\\n' \"$text\"\n",
    "redis": "#!/bin/busybox sh\n# Sends one command to Redis, and prints the texts in its answer. It fails unless the answer is complete, and no error.\nprintf '%s\\r\\nQUIT\\r\\n' \"$*\" | timeout 3 nc redis 6379 |\n  awk '{ sub(/\\r/, \"\") } /^-/ { exit } /^\\+OK/ { ok = 1 } /^[^$*:+]/ { print } END { exit !ok }'\n",
    "remove": "#!/bin/busybox sh\n# Deletes the note whose id is the query.\n./redis HDEL notes \"$QUERY_STRING\" || exec printf 'Status: 503\\r\\n\\r\\n'\nprintf 'Status: 200\\r\\n\\r\\n'\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "scripts-6956d95m8c",
    "namespace": "pinboard"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "redis",
    "namespace": "pinboard"
  },
  "spec": {
    "ports": [
      {
        "name": "redis",
        "port": 6379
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
  "kind": "Service",
  "metadata": {
    "name": "web",
    "namespace": "pinboard"
  },
  "spec": {
    "ports": [
      {
        "name": "http",
        "port": 80,
        "targetPort": "http"
      }
    ],
    "selector": {
      "app": "web"
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "name": "web",
    "namespace": "pinboard"
  },
  "spec": {
    "replicas": 2,
    "selector": {
      "matchLabels": {
        "app": "web"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "web"
        }
      },
      "spec": {
        "containers": [
          {
            "args": [
              "echo Pinboard > /www/index.html\ntrap 'exit 0' TERM\nhttpd -f -p 8080 -h /www & wait $!\n"
            ],
            "command": [
              "sh",
              "-c"
            ],
            "image": "busybox:1.36",
            "lifecycle": {
              "preStop": {
                "sleep": {
                  "seconds": 3
                }
              }
            },
            "livenessProbe": {
              "httpGet": {
                "path": "/",
                "port": "http"
              },
              "periodSeconds": 3,
              "timeoutSeconds": 3
            },
            "name": "web",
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
              "periodSeconds": 2,
              "timeoutSeconds": 3
            },
            "volumeMounts": [
              {
                "mountPath": "/www",
                "name": "pages"
              },
              {
                "mountPath": "/www/cgi-bin",
                "name": "scripts"
              }
            ]
          }
        ],
        "volumes": [
          {
            "emptyDir": {},
            "name": "pages"
          },
          {
            "configMap": {
              "defaultMode": 365,
              "name": "scripts-6956d95m8c"
            },
            "name": "scripts"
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
    "name": "redis",
    "namespace": "pinboard"
  },
  "spec": {
    "selector": {
      "matchLabels": {
        "app": "redis"
      }
    },
    "serviceName": "redis",
    "template": {
      "metadata": {
        "labels": {
          "app": "redis"
        }
      },
      "spec": {
        "containers": [
          {
            "command": [
              "redis-server",
              "--protected-mode",
              "no",
              "--dir",
              "/data",
              "--appendonly",
              "yes",
              "--appendfsync",
              "always"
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
              "periodSeconds": 2,
              "tcpSocket": {
                "port": "redis"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/data",
                "name": "data"
              }
            ]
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
