---
{
  "apiVersion": "v1",
  "kind": "Namespace",
  "metadata": {
    "name": "gorax-dev"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "ServiceAccount",
  "metadata": {
    "labels": {
      "app": "gorax"
    },
    "name": "dev-gorax",
    "namespace": "gorax-dev"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "cors-allowed-origins": "http://localhost:3000",
    "db-max-open-conns": "25",
    "feature-webhook-replay": "true",
    "log-level": "debug",
    "max-workflow-execution-time": "3600",
    "otel-exporter-endpoint": "http://jaeger-collector:14268/api/traces",
    "tracing-enabled": "true",
    "tracing-sample-rate": "0.1",
    "worker-concurrency": "10",
    "workflow-timeout": "300"
  },
  "kind": "ConfigMap",
  "metadata": {
    "labels": {
      "app": "gorax"
    },
    "name": "dev-gorax-config",
    "namespace": "gorax-dev"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Secret",
  "metadata": {
    "name": "postgres",
    "namespace": "gorax-dev"
  },
  "stringData": {
    "POSTGRES_DB": "gorax",
    "POSTGRES_PASSWORD": "only-for-tests",
    "POSTGRES_USER": "gorax"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "gorax",
      "component": "api"
    },
    "name": "dev-gorax-api",
    "namespace": "gorax-dev"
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
      "app": "gorax",
      "component": "api"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "postgres"
    },
    "name": "postgres",
    "namespace": "gorax-dev"
  },
  "spec": {
    "ports": [
      {
        "name": "postgres",
        "port": 5432,
        "targetPort": "postgres"
      }
    ],
    "selector": {
      "app": "postgres"
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "labels": {
      "app": "gorax",
      "component": "api"
    },
    "name": "dev-gorax-api",
    "namespace": "gorax-dev"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "gorax",
        "component": "api"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "gorax",
          "component": "api"
        }
      },
      "spec": {
        "containers": [
          {
            "env": [
              {
                "name": "DATABASE_URL",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "database-url",
                    "name": "dev-gorax-secrets"
                  }
                }
              },
              {
                "name": "JWT_SECRET",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "jwt-secret",
                    "name": "dev-gorax-secrets"
                  }
                }
              },
              {
                "name": "ENCRYPTION_KEY",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "encryption-key",
                    "name": "dev-gorax-secrets"
                  }
                }
              }
            ],
            "image": "gorax/api:v1.2.3",
            "livenessProbe": {
              "httpGet": {
                "path": "/health/live",
                "port": "http"
              },
              "initialDelaySeconds": 5,
              "periodSeconds": 10
            },
            "name": "api",
            "ports": [
              {
                "containerPort": 8080,
                "name": "http"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/health/ready",
                "port": "http"
              },
              "initialDelaySeconds": 1,
              "periodSeconds": 3
            },
            "resources": {
              "limits": {
                "cpu": "250m",
                "memory": "256Mi"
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
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/gorax",
                "name": "config",
                "readOnly": true
              }
            ]
          }
        ],
        "securityContext": {
          "runAsGroup": 1000,
          "runAsNonRoot": true,
          "runAsUser": 1000,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "dev-gorax",
        "volumes": [
          {
            "configMap": {
              "name": "dev-gorax-config"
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
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "labels": {
      "app": "gorax",
      "component": "worker"
    },
    "name": "dev-gorax-worker",
    "namespace": "gorax-dev"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "gorax",
        "component": "worker"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "gorax",
          "component": "worker"
        }
      },
      "spec": {
        "containers": [
          {
            "env": [
              {
                "name": "DATABASE_URL",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "database-url",
                    "name": "dev-gorax-secrets"
                  }
                }
              },
              {
                "name": "JWT_SECRET",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "jwt-secret",
                    "name": "dev-gorax-secrets"
                  }
                }
              },
              {
                "name": "ENCRYPTION_KEY",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "encryption-key",
                    "name": "dev-gorax-secrets"
                  }
                }
              }
            ],
            "image": "gorax/worker:v1.2.3",
            "livenessProbe": {
              "httpGet": {
                "path": "/health/live",
                "port": "metrics"
              },
              "initialDelaySeconds": 5,
              "periodSeconds": 10
            },
            "name": "worker",
            "ports": [
              {
                "containerPort": 8081,
                "name": "metrics"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/health/ready",
                "port": "metrics"
              },
              "initialDelaySeconds": 1,
              "periodSeconds": 3
            },
            "resources": {
              "limits": {
                "cpu": "250m",
                "memory": "256Mi"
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
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/gorax",
                "name": "config",
                "readOnly": true
              }
            ]
          }
        ],
        "securityContext": {
          "runAsGroup": 1000,
          "runAsNonRoot": true,
          "runAsUser": 1000,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "dev-gorax",
        "volumes": [
          {
            "configMap": {
              "name": "dev-gorax-config"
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
  "apiVersion": "apps/v1",
  "kind": "StatefulSet",
  "metadata": {
    "labels": {
      "app": "postgres"
    },
    "name": "postgres",
    "namespace": "gorax-dev"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "postgres"
      }
    },
    "serviceName": "postgres",
    "template": {
      "metadata": {
        "labels": {
          "app": "postgres"
        }
      },
      "spec": {
        "automountServiceAccountToken": false,
        "containers": [
          {
            "env": [
              {
                "name": "PGDATA",
                "value": "/var/lib/postgresql/data/pgdata"
              }
            ],
            "envFrom": [
              {
                "secretRef": {
                  "name": "postgres"
                }
              }
            ],
            "image": "postgres:15",
            "name": "postgres",
            "ports": [
              {
                "containerPort": 5432,
                "name": "postgres"
              }
            ],
            "readinessProbe": {
              "initialDelaySeconds": 1,
              "periodSeconds": 3,
              "tcpSocket": {
                "port": "postgres"
              }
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
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/var/lib/postgresql/data",
                "name": "data"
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
        }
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
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "labels": {
      "app": "gorax",
      "component": "api"
    },
    "name": "dev-gorax-api-pdb",
    "namespace": "gorax-dev"
  },
  "spec": {
    "maxUnavailable": 1,
    "selector": {
      "matchLabels": {
        "app": "gorax",
        "component": "api"
      }
    }
  }
}
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "labels": {
      "app": "gorax",
      "component": "worker"
    },
    "name": "dev-gorax-worker-pdb",
    "namespace": "gorax-dev"
  },
  "spec": {
    "maxUnavailable": 1,
    "selector": {
      "matchLabels": {
        "app": "gorax",
        "component": "worker"
      }
    }
  }
}
---
{
  "apiVersion": "autoscaling/v2",
  "kind": "HorizontalPodAutoscaler",
  "metadata": {
    "labels": {
      "app": "gorax",
      "component": "api"
    },
    "name": "dev-gorax-api-hpa",
    "namespace": "gorax-dev"
  },
  "spec": {
    "maxReplicas": 2,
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
    "minReplicas": 1,
    "scaleTargetRef": {
      "apiVersion": "apps/v1",
      "kind": "Deployment",
      "name": "dev-gorax-api"
    }
  }
}
---
{
  "apiVersion": "autoscaling/v2",
  "kind": "HorizontalPodAutoscaler",
  "metadata": {
    "labels": {
      "app": "gorax",
      "component": "worker"
    },
    "name": "dev-gorax-worker-hpa",
    "namespace": "gorax-dev"
  },
  "spec": {
    "maxReplicas": 2,
    "metrics": [
      {
        "resource": {
          "name": "cpu",
          "target": {
            "averageUtilization": 75,
            "type": "Utilization"
          }
        },
        "type": "Resource"
      },
      {
        "resource": {
          "name": "memory",
          "target": {
            "averageUtilization": 85,
            "type": "Utilization"
          }
        },
        "type": "Resource"
      }
    ],
    "minReplicas": 1,
    "scaleTargetRef": {
      "apiVersion": "apps/v1",
      "kind": "Deployment",
      "name": "dev-gorax-worker"
    }
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "Ingress",
  "metadata": {
    "annotations": {
      "cert-manager.io/cluster-issuer": "letsencrypt",
      "nginx.ingress.kubernetes.io/cors-allow-origin": "http://localhost:3000",
      "nginx.ingress.kubernetes.io/enable-cors": "true",
      "nginx.ingress.kubernetes.io/limit-rps": "50"
    },
    "labels": {
      "app": "gorax"
    },
    "name": "dev-gorax-ingress",
    "namespace": "gorax-dev"
  },
  "spec": {
    "ingressClassName": "nginx",
    "rules": [
      {
        "host": "api.dev.gorax.io",
        "http": {
          "paths": [
            {
              "backend": {
                "service": {
                  "name": "dev-gorax-api",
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
      },
      {
        "host": "webhooks.dev.gorax.io",
        "http": {
          "paths": [
            {
              "backend": {
                "service": {
                  "name": "dev-gorax-api",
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
          "api.dev.gorax.io",
          "webhooks.dev.gorax.io"
        ],
        "secretName": "dev-gorax-tls"
      }
    ]
  }
}
