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
              "sh",
              "-c",
              "echo 'tls {cert_file: /tls/tls.crt, key_file: /tls/tls.key}' > /tmp/nats.conf\nnats-server --config /tmp/nats.conf &\ntrap 'exit 0' TERM\ncp /tls/tls.crt /tmp/served.crt\nwhile sleep 2 && kill -0 $!; do\n  cmp -s /tls/tls.crt /tmp/served.crt || { cp /tls/tls.crt /tmp/served.crt; kill -HUP $!; }\ndone"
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
