---
{
  "apiVersion": "v1",
  "data": {
    "nats.conf": "# A cluster without JetStream.\nlisten: 0.0.0.0:4222\nhttp: 0.0.0.0:8222\ncluster {\n  name: events\n  listen: 0.0.0.0:6222\n  no_advertise: true\n  routes: [nats://events-0.events-peers:6222, nats://events-1.events-peers:6222, nats://events-2.events-peers:6222]\n}\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "events-2hdckt5c8b",
    "namespace": "pinboard"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "events",
    "namespace": "pinboard"
  },
  "spec": {
    "ports": [
      {
        "name": "client",
        "port": 4222
      }
    ],
    "selector": {
      "app": "events"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "events-peers",
    "namespace": "pinboard"
  },
  "spec": {
    "clusterIP": "None",
    "ports": [
      {
        "name": "cluster",
        "port": 6222
      }
    ],
    "publishNotReadyAddresses": true,
    "selector": {
      "app": "events"
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "StatefulSet",
  "metadata": {
    "name": "events",
    "namespace": "pinboard"
  },
  "spec": {
    "podManagementPolicy": "Parallel",
    "replicas": 3,
    "selector": {
      "matchLabels": {
        "app": "events"
      }
    },
    "serviceName": "events-peers",
    "template": {
      "metadata": {
        "labels": {
          "app": "events"
        }
      },
      "spec": {
        "containers": [
          {
            "args": [
              "--config",
              "/etc/nats/nats.conf"
            ],
            "image": "nats:2.12-alpine",
            "lifecycle": {
              "preStop": {
                "exec": {
                  "command": [
                    "sleep",
                    "3"
                  ]
                }
              }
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
              "httpGet": {
                "path": "/healthz",
                "port": "monitor"
              },
              "periodSeconds": 2,
              "timeoutSeconds": 5
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/nats",
                "name": "config"
              }
            ]
          }
        ],
        "volumes": [
          {
            "configMap": {
              "name": "events-2hdckt5c8b"
            },
            "name": "config"
          }
        ]
      }
    }
  }
}
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "name": "events",
    "namespace": "pinboard"
  },
  "spec": {
    "maxUnavailable": 1,
    "selector": {
      "matchLabels": {
        "app": "events"
      }
    }
  }
}
