---
{
  "apiVersion": "v1",
  "kind": "Namespace",
  "metadata": {
    "name": "nexus-runtime"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "ServiceAccount",
  "metadata": {
    "name": "nexus-runtime",
    "namespace": "nexus-runtime"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "CACHE_DIR": "/cache",
    "LOG_LEVEL": "info",
    "MAX_INSTANCES": "10"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "nexus-runtime-config",
    "namespace": "nexus-runtime"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "nexus-runtime",
    "namespace": "nexus-runtime"
  },
  "spec": {
    "ports": [
      {
        "name": "http",
        "port": 3000,
        "targetPort": "http"
      },
      {
        "name": "websocket",
        "port": 3001,
        "targetPort": "websocket"
      }
    ],
    "selector": {
      "app": "nexus-runtime"
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "name": "nexus-runtime",
    "namespace": "nexus-runtime"
  },
  "spec": {
    "replicas": 2,
    "selector": {
      "matchLabels": {
        "app": "nexus-runtime"
      }
    },
    "template": {
      "metadata": {
        "annotations": {
          "prometheus.io/path": "/metrics",
          "prometheus.io/port": "3000",
          "prometheus.io/scrape": "true"
        },
        "labels": {
          "app": "nexus-runtime"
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
                      "app": "nexus-runtime"
                    }
                  },
                  "topologyKey": "kubernetes.io/hostname"
                },
                "weight": 100
              }
            ]
          }
        },
        "containers": [
          {
            "env": [
              {
                "name": "JWT_SECRET",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "JWT_SECRET",
                    "name": "nexus-runtime-secrets"
                  }
                }
              }
            ],
            "envFrom": [
              {
                "configMapRef": {
                  "name": "nexus-runtime-config"
                }
              }
            ],
            "image": "nexus-runtime:latest",
            "livenessProbe": {
              "failureThreshold": 3,
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "initialDelaySeconds": 5,
              "periodSeconds": 10,
              "timeoutSeconds": 1
            },
            "name": "nexus-runtime",
            "ports": [
              {
                "containerPort": 3000,
                "name": "http"
              },
              {
                "containerPort": 3001,
                "name": "websocket"
              }
            ],
            "readinessProbe": {
              "failureThreshold": 3,
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "initialDelaySeconds": 1,
              "periodSeconds": 2,
              "timeoutSeconds": 1
            },
            "resources": {
              "limits": {
                "cpu": "500m",
                "memory": "256Mi"
              },
              "requests": {
                "cpu": "100m",
                "memory": "64Mi"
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
            "volumeMounts": [
              {
                "mountPath": "/cache",
                "name": "cache"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 1000,
          "runAsGroup": 1000,
          "runAsNonRoot": true,
          "runAsUser": 1000
        },
        "serviceAccountName": "nexus-runtime",
        "volumes": [
          {
            "emptyDir": {},
            "name": "cache"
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
    "name": "nexus-runtime",
    "namespace": "nexus-runtime"
  },
  "spec": {
    "minAvailable": 1,
    "selector": {
      "matchLabels": {
        "app": "nexus-runtime"
      }
    }
  }
}
---
{
  "apiVersion": "autoscaling/v2",
  "kind": "HorizontalPodAutoscaler",
  "metadata": {
    "name": "nexus-runtime",
    "namespace": "nexus-runtime"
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
      "name": "nexus-runtime"
    }
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "Ingress",
  "metadata": {
    "annotations": {
      "nginx.ingress.kubernetes.io/proxy-read-timeout": "3600",
      "nginx.ingress.kubernetes.io/proxy-send-timeout": "3600",
      "nginx.ingress.kubernetes.io/websocket-services": "nexus-runtime"
    },
    "name": "nexus-runtime",
    "namespace": "nexus-runtime"
  },
  "spec": {
    "ingressClassName": "nginx",
    "rules": [
      {
        "host": "nexus-runtime.example.com",
        "http": {
          "paths": [
            {
              "backend": {
                "service": {
                  "name": "nexus-runtime",
                  "port": {
                    "name": "http"
                  }
                }
              },
              "path": "/",
              "pathType": "Prefix"
            },
            {
              "backend": {
                "service": {
                  "name": "nexus-runtime",
                  "port": {
                    "name": "websocket"
                  }
                }
              },
              "path": "/panels",
              "pathType": "Prefix"
            }
          ]
        }
      }
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "nexus-runtime",
    "namespace": "nexus-runtime"
  },
  "spec": {
    "egress": [
      {
        "ports": [
          {
            "port": 53,
            "protocol": "UDP"
          }
        ],
        "to": [
          {
            "namespaceSelector": {},
            "podSelector": {
              "matchLabels": {
                "k8s-app": "kube-dns"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 80,
            "protocol": "TCP"
          },
          {
            "port": 443,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "ipBlock": {
              "cidr": "0.0.0.0/0",
              "except": [
                "10.0.0.0/8",
                "172.16.0.0/12",
                "192.168.0.0/16"
              ]
            }
          }
        ]
      }
    ],
    "ingress": [
      {
        "from": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "ingress-nginx"
              }
            }
          }
        ],
        "ports": [
          {
            "port": 3000,
            "protocol": "TCP"
          },
          {
            "port": 3001,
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
            "port": 3000,
            "protocol": "TCP"
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "nexus-runtime"
      }
    },
    "policyTypes": [
      "Ingress",
      "Egress"
    ]
  }
}
