---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "athena",
    "namespace": "kosmos-control-plane"
  },
  "spec": {
    "ports": [
      {
        "name": "http",
        "port": 8000
      }
    ],
    "selector": {
      "app": "athena"
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "name": "athena",
    "namespace": "kosmos-control-plane"
  },
  "spec": {
    "replicas": 2,
    "selector": {
      "matchLabels": {
        "app": "athena"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "athena"
        }
      },
      "spec": {
        "automountServiceAccountToken": false,
        "containers": [
          {
            "image": "nuvanta/kosmos-athena:1.0.0",
            "lifecycle": {
              "preStop": {
                "sleep": {
                  "seconds": 5
                }
              }
            },
            "name": "athena",
            "ports": [
              {
                "containerPort": 8000,
                "name": "http"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "periodSeconds": 2
            },
            "resources": {
              "limits": {
                "memory": "128Mi"
              },
              "requests": {
                "cpu": "50m",
                "memory": "32Mi"
              }
            }
          }
        ],
        "topologySpreadConstraints": [
          {
            "labelSelector": {
              "matchLabels": {
                "app": "athena"
              }
            },
            "maxSkew": 1,
            "topologyKey": "kubernetes.io/hostname",
            "whenUnsatisfiable": "ScheduleAnyway"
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
    "name": "athena",
    "namespace": "kosmos-control-plane"
  },
  "spec": {
    "maxUnavailable": 1,
    "selector": {
      "matchLabels": {
        "app": "athena"
      }
    }
  }
}
