---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "bus",
    "namespace": "pinboard"
  },
  "spec": {
    "ports": [
      {
        "name": "nats",
        "port": 4222
      }
    ],
    "selector": {
      "app": "bus"
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "StatefulSet",
  "metadata": {
    "name": "bus",
    "namespace": "pinboard"
  },
  "spec": {
    "selector": {
      "matchLabels": {
        "app": "bus"
      }
    },
    "serviceName": "bus",
    "template": {
      "metadata": {
        "labels": {
          "app": "bus"
        }
      },
      "spec": {
        "containers": [
          {
            "command": [
              "nats-server",
              "--tls",
              "--tlscert",
              "/tls/tls.crt",
              "--tlskey",
              "/tls/tls.key"
            ],
            "image": "nats:2.10-alpine",
            "name": "nats",
            "ports": [
              {
                "containerPort": 4222,
                "name": "nats"
              }
            ],
            "readinessProbe": {
              "periodSeconds": 2,
              "tcpSocket": {
                "port": "nats"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/tls",
                "name": "tls"
              }
            ]
          }
        ],
        "volumes": [
          {
            "name": "tls",
            "secret": {
              "secretName": "bus-tls"
            }
          }
        ]
      }
    }
  }
}
