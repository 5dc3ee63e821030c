---
{
  "apiVersion": "v1",
  "kind": "Namespace",
  "metadata": {
    "name": "gorax-staging"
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
    "name": "staging-gorax",
    "namespace": "gorax-staging"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "cors-allowed-origins": "https://staging.gorax.io",
    "db-max-open-conns": "25",
    "feature-webhook-replay": "true",
    "log-level": "info",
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
    "name": "staging-gorax-config",
    "namespace": "gorax-staging"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Secret",
  "metadata": {
    "name": "postgres",
    "namespace": "gorax-staging"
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
      "app": "postgres"
    },
    "name": "postgres",
    "namespace": "gorax-staging"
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
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "gorax",
      "component": "api"
    },
    "name": "staging-gorax-api",
    "namespace": "gorax-staging"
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
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "labels": {
      "app": "gorax",
      "component": "api"
    },
    "name": "staging-gorax-api",
    "namespace": "gorax-staging"
  },
  "spec": {
    "replicas": 2,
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
                    "name": "staging-gorax-secrets"
                  }
                }
              },
              {
                "name": "JWT_SECRET",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "jwt-secret",
                    "name": "staging-gorax-secrets"
                  }
                }
              },
              {
                "name": "ENCRYPTION_KEY",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "encryption-key",
                    "name": "staging-gorax-secrets"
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
                "cpu": "400m",
                "memory": "384Mi"
              },
              "requests": {
                "cpu": "200m",
                "memory": "192Mi"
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
        "serviceAccountName": "staging-gorax",
        "volumes": [
          {
            "configMap": {
              "name": "staging-gorax-config"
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
    "name": "staging-gorax-worker",
    "namespace": "gorax-staging"
  },
  "spec": {
    "replicas": 2,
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
                    "name": "staging-gorax-secrets"
                  }
                }
              },
              {
                "name": "JWT_SECRET",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "jwt-secret",
                    "name": "staging-gorax-secrets"
                  }
                }
              },
              {
                "name": "ENCRYPTION_KEY",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "encryption-key",
                    "name": "staging-gorax-secrets"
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
                "cpu": "400m",
                "memory": "384Mi"
              },
              "requests": {
                "cpu": "200m",
                "memory": "192Mi"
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
        "serviceAccountName": "staging-gorax",
        "volumes": [
          {
            "configMap": {
              "name": "staging-gorax-config"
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
    "namespace": "gorax-staging"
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
    "name": "staging-gorax-api-pdb",
    "namespace": "gorax-staging"
  },
  "spec": {
    "minAvailable": 1,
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
    "name": "staging-gorax-worker-pdb",
    "namespace": "gorax-staging"
  },
  "spec": {
    "minAvailable": 1,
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
    "name": "staging-gorax-api-hpa",
    "namespace": "gorax-staging"
  },
  "spec": {
    "maxReplicas": 6,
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
      "name": "staging-gorax-api"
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
    "name": "staging-gorax-worker-hpa",
    "namespace": "gorax-staging"
  },
  "spec": {
    "maxReplicas": 10,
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
    "minReplicas": 2,
    "scaleTargetRef": {
      "apiVersion": "apps/v1",
      "kind": "Deployment",
      "name": "staging-gorax-worker"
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
      "nginx.ingress.kubernetes.io/cors-allow-origin": "https://staging.gorax.io",
      "nginx.ingress.kubernetes.io/enable-cors": "true",
      "nginx.ingress.kubernetes.io/limit-rps": "50"
    },
    "labels": {
      "app": "gorax"
    },
    "name": "staging-gorax-ingress",
    "namespace": "gorax-staging"
  },
  "spec": {
    "ingressClassName": "nginx",
    "rules": [
      {
        "host": "api.staging.gorax.io",
        "http": {
          "paths": [
            {
              "backend": {
                "service": {
                  "name": "staging-gorax-api",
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
        "host": "webhooks.staging.gorax.io",
        "http": {
          "paths": [
            {
              "backend": {
                "service": {
                  "name": "staging-gorax-api",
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
          "api.staging.gorax.io",
          "webhooks.staging.gorax.io"
        ],
        "secretName": "staging-gorax-tls"
      }
    ]
  }
}
