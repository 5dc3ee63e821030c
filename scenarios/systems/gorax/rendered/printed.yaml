---
{
  "apiVersion": "v1",
  "kind": "Namespace",
  "metadata": {
    "labels": {
      "pod-security.kubernetes.io/audit": "restricted",
      "pod-security.kubernetes.io/enforce": "restricted",
      "pod-security.kubernetes.io/warn": "restricted"
    },
    "name": "gorax-prod"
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
    "name": "prod-gorax",
    "namespace": "gorax-prod"
  }
}
---
{
  "apiVersion": "rbac.authorization.k8s.io/v1",
  "kind": "Role",
  "metadata": {
    "name": "gorax-role",
    "namespace": "gorax-prod"
  },
  "rules": [
    {
      "apiGroups": [
        ""
      ],
      "resources": [
        "configmaps",
        "secrets"
      ],
      "verbs": [
        "get",
        "list"
      ]
    }
  ]
}
---
{
  "apiVersion": "rbac.authorization.k8s.io/v1",
  "kind": "RoleBinding",
  "metadata": {
    "name": "gorax-rolebinding",
    "namespace": "gorax-prod"
  },
  "roleRef": {
    "apiGroup": "rbac.authorization.k8s.io",
    "kind": "Role",
    "name": "gorax-role"
  },
  "subjects": [
    {
      "kind": "ServiceAccount",
      "name": "prod-gorax",
      "namespace": "gorax-prod"
    }
  ]
}
---
{
  "apiVersion": "v1",
  "data": {
    "cors-allowed-origins": "https://gorax.io",
    "db-max-open-conns": "25",
    "feature-webhook-replay": "true",
    "log-level": "warn",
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
    "name": "prod-gorax-config",
    "namespace": "gorax-prod"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Secret",
  "metadata": {
    "name": "postgres",
    "namespace": "gorax-prod"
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
    "namespace": "gorax-prod"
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
    "name": "prod-gorax-api",
    "namespace": "gorax-prod"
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
    "name": "prod-gorax-api",
    "namespace": "gorax-prod"
  },
  "spec": {
    "replicas": 3,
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
                    "name": "prod-gorax-secrets"
                  }
                }
              },
              {
                "name": "JWT_SECRET",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "jwt-secret",
                    "name": "prod-gorax-secrets"
                  }
                }
              },
              {
                "name": "ENCRYPTION_KEY",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "encryption-key",
                    "name": "prod-gorax-secrets"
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
                "cpu": "500m",
                "memory": "512Mi"
              },
              "requests": {
                "cpu": "250m",
                "memory": "256Mi"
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
        "serviceAccountName": "prod-gorax",
        "topologySpreadConstraints": [
          {
            "labelSelector": {
              "matchLabels": {
                "app": "gorax",
                "component": "api"
              }
            },
            "maxSkew": 1,
            "topologyKey": "topology.kubernetes.io/zone",
            "whenUnsatisfiable": "ScheduleAnyway"
          },
          {
            "labelSelector": {
              "matchLabels": {
                "app": "gorax",
                "component": "api"
              }
            },
            "maxSkew": 1,
            "topologyKey": "kubernetes.io/hostname",
            "whenUnsatisfiable": "ScheduleAnyway"
          }
        ],
        "volumes": [
          {
            "configMap": {
              "name": "prod-gorax-config"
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
    "name": "prod-gorax-worker",
    "namespace": "gorax-prod"
  },
  "spec": {
    "replicas": 3,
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
                    "name": "prod-gorax-secrets"
                  }
                }
              },
              {
                "name": "JWT_SECRET",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "jwt-secret",
                    "name": "prod-gorax-secrets"
                  }
                }
              },
              {
                "name": "ENCRYPTION_KEY",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "encryption-key",
                    "name": "prod-gorax-secrets"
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
                "cpu": "1000m",
                "memory": "1Gi"
              },
              "requests": {
                "cpu": "500m",
                "memory": "512Mi"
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
        "serviceAccountName": "prod-gorax",
        "topologySpreadConstraints": [
          {
            "labelSelector": {
              "matchLabels": {
                "app": "gorax",
                "component": "worker"
              }
            },
            "maxSkew": 1,
            "topologyKey": "topology.kubernetes.io/zone",
            "whenUnsatisfiable": "ScheduleAnyway"
          },
          {
            "labelSelector": {
              "matchLabels": {
                "app": "gorax",
                "component": "worker"
              }
            },
            "maxSkew": 1,
            "topologyKey": "kubernetes.io/hostname",
            "whenUnsatisfiable": "ScheduleAnyway"
          }
        ],
        "volumes": [
          {
            "configMap": {
              "name": "prod-gorax-config"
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
    "namespace": "gorax-prod"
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
    "name": "prod-gorax-api-pdb",
    "namespace": "gorax-prod"
  },
  "spec": {
    "minAvailable": 2,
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
    "name": "prod-gorax-worker-pdb",
    "namespace": "gorax-prod"
  },
  "spec": {
    "minAvailable": 2,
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
    "name": "prod-gorax-api-hpa",
    "namespace": "gorax-prod"
  },
  "spec": {
    "maxReplicas": 20,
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
    "minReplicas": 3,
    "scaleTargetRef": {
      "apiVersion": "apps/v1",
      "kind": "Deployment",
      "name": "prod-gorax-api"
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
    "name": "prod-gorax-worker-hpa",
    "namespace": "gorax-prod"
  },
  "spec": {
    "maxReplicas": 30,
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
    "minReplicas": 3,
    "scaleTargetRef": {
      "apiVersion": "apps/v1",
      "kind": "Deployment",
      "name": "prod-gorax-worker"
    }
  }
}
---
{
  "apiVersion": "batch/v1",
  "kind": "Job",
  "metadata": {
    "name": "gorax-migration",
    "namespace": "gorax-prod"
  },
  "spec": {
    "template": {
      "metadata": {
        "labels": {
          "app": "gorax",
          "component": "migration"
        }
      },
      "spec": {
        "automountServiceAccountToken": false,
        "containers": [
          {
            "command": [
              "/app/migrate"
            ],
            "env": [
              {
                "name": "DATABASE_URL",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "database-url",
                    "name": "prod-gorax-secrets"
                  }
                }
              }
            ],
            "image": "gorax/api:v1.2.3",
            "name": "migrate",
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "capabilities": {
                "drop": [
                  "ALL"
                ]
              }
            }
          }
        ],
        "restartPolicy": "Never",
        "securityContext": {
          "runAsGroup": 1000,
          "runAsNonRoot": true,
          "runAsUser": 1000,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        }
      }
    }
  }
}
---
{
  "apiVersion": "monitoring.coreos.com/v1",
  "kind": "ServiceMonitor",
  "metadata": {
    "name": "gorax-api",
    "namespace": "gorax-prod"
  },
  "spec": {
    "endpoints": [
      {
        "path": "/metrics",
        "port": "http"
      }
    ],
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
  "apiVersion": "networking.k8s.io/v1",
  "kind": "Ingress",
  "metadata": {
    "annotations": {
      "cert-manager.io/cluster-issuer": "letsencrypt",
      "nginx.ingress.kubernetes.io/cors-allow-origin": "https://gorax.io",
      "nginx.ingress.kubernetes.io/enable-cors": "true",
      "nginx.ingress.kubernetes.io/limit-rps": "50"
    },
    "labels": {
      "app": "gorax"
    },
    "name": "prod-gorax-ingress",
    "namespace": "gorax-prod"
  },
  "spec": {
    "ingressClassName": "nginx",
    "rules": [
      {
        "host": "api.gorax.io",
        "http": {
          "paths": [
            {
              "backend": {
                "service": {
                  "name": "prod-gorax-api",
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
        "host": "webhooks.gorax.io",
        "http": {
          "paths": [
            {
              "backend": {
                "service": {
                  "name": "prod-gorax-api",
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
          "api.gorax.io",
          "webhooks.gorax.io"
        ],
        "secretName": "prod-gorax-tls"
      }
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "gorax-api-policy",
    "namespace": "gorax-prod"
  },
  "spec": {
    "egress": [
      {
        "ports": [
          {
            "port": 5432,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "name": "gorax-prod"
              }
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
                "name": "ingress-nginx"
              }
            }
          }
        ],
        "ports": [
          {
            "port": 8080,
            "protocol": "TCP"
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "component": "api"
      }
    },
    "policyTypes": [
      "Ingress",
      "Egress"
    ]
  }
}
