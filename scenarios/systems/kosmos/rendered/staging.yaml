---
{
  "apiVersion": "v1",
  "kind": "Namespace",
  "metadata": {
    "labels": {
      "app.kubernetes.io/part-of": "kosmos",
      "environment": "staging"
    },
    "name": "kosmos-core"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Namespace",
  "metadata": {
    "labels": {
      "app.kubernetes.io/part-of": "kosmos",
      "tier": "data"
    },
    "name": "kosmos-db"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Namespace",
  "metadata": {
    "labels": {
      "app.kubernetes.io/part-of": "kosmos",
      "tier": "edge"
    },
    "name": "kosmos-ingress"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Namespace",
  "metadata": {
    "labels": {
      "app.kubernetes.io/part-of": "kosmos",
      "tier": "monitoring"
    },
    "name": "kosmos-observability"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "ResourceQuota",
  "metadata": {
    "name": "kosmos-core-quota",
    "namespace": "kosmos-core"
  },
  "spec": {
    "hard": {
      "limits.cpu": "8",
      "limits.memory": "16Gi",
      "persistentvolumeclaims": "10",
      "pods": "50",
      "requests.cpu": "6",
      "requests.memory": "12Gi",
      "services": "20"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "ResourceQuota",
  "metadata": {
    "name": "kosmos-db-quota",
    "namespace": "kosmos-db"
  },
  "spec": {
    "hard": {
      "limits.cpu": "4",
      "limits.memory": "12Gi"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "ResourceQuota",
  "metadata": {
    "name": "kosmos-ingress-quota",
    "namespace": "kosmos-ingress"
  },
  "spec": {
    "hard": {
      "limits.cpu": "1",
      "limits.memory": "2Gi"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "ResourceQuota",
  "metadata": {
    "name": "kosmos-observability-quota",
    "namespace": "kosmos-observability"
  },
  "spec": {
    "hard": {
      "limits.cpu": "2",
      "limits.memory": "4Gi"
    }
  }
}
---
{
  "apiVersion": "storage.k8s.io/v1",
  "kind": "StorageClass",
  "metadata": {
    "annotations": {
      "storageclass.kubernetes.io/is-default-class": "true"
    },
    "name": "local-path"
  },
  "provisioner": "rancher.io/local-path",
  "reclaimPolicy": "Delete",
  "volumeBindingMode": "WaitForFirstConsumer"
}
---
{
  "apiVersion": "storage.k8s.io/v1",
  "kind": "StorageClass",
  "metadata": {
    "name": "local-path-retain"
  },
  "provisioner": "rancher.io/local-path",
  "reclaimPolicy": "Retain",
  "volumeBindingMode": "WaitForFirstConsumer"
}
---
{
  "apiVersion": "v1",
  "kind": "ServiceAccount",
  "metadata": {
    "name": "kosmos-agent",
    "namespace": "kosmos-core"
  }
}
---
{
  "apiVersion": "rbac.authorization.k8s.io/v1",
  "kind": "Role",
  "metadata": {
    "name": "kosmos-agent-role",
    "namespace": "kosmos-core"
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
        "list",
        "watch"
      ]
    },
    {
      "apiGroups": [
        ""
      ],
      "resources": [
        "pods"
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
    "name": "kosmos-agent-binding",
    "namespace": "kosmos-core"
  },
  "roleRef": {
    "apiGroup": "rbac.authorization.k8s.io",
    "kind": "Role",
    "name": "kosmos-agent-role"
  },
  "subjects": [
    {
      "kind": "ServiceAccount",
      "name": "kosmos-agent",
      "namespace": "kosmos-core"
    }
  ]
}
---
{
  "apiVersion": "v1",
  "kind": "Secret",
  "metadata": {
    "name": "minio-credentials",
    "namespace": "kosmos-db"
  },
  "stringData": {
    "password": "only-for-tests",
    "user": "kosmos"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Secret",
  "metadata": {
    "name": "postgres-credentials",
    "namespace": "kosmos-db"
  },
  "stringData": {
    "password": "only-for-tests"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app.kubernetes.io/part-of": "kosmos"
    },
    "name": "athena-knowledge",
    "namespace": "kosmos-core"
  },
  "spec": {
    "ports": [
      {
        "name": "metrics",
        "port": 8000
      }
    ],
    "selector": {
      "app": "athena-knowledge"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app.kubernetes.io/part-of": "kosmos"
    },
    "name": "chronos",
    "namespace": "kosmos-core"
  },
  "spec": {
    "ports": [
      {
        "name": "metrics",
        "port": 8000
      }
    ],
    "selector": {
      "app": "chronos"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app.kubernetes.io/part-of": "kosmos"
    },
    "name": "hermes",
    "namespace": "kosmos-core"
  },
  "spec": {
    "ports": [
      {
        "name": "metrics",
        "port": 8000
      }
    ],
    "selector": {
      "app": "hermes"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app.kubernetes.io/part-of": "kosmos"
    },
    "name": "zeus-orchestrator",
    "namespace": "kosmos-core"
  },
  "spec": {
    "ports": [
      {
        "name": "metrics",
        "port": 8000
      }
    ],
    "selector": {
      "app": "zeus-orchestrator"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "dragonfly",
    "namespace": "kosmos-db"
  },
  "spec": {
    "ports": [
      {
        "name": "redis",
        "port": 6379
      }
    ],
    "selector": {
      "app": "dragonfly"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "minio",
    "namespace": "kosmos-db"
  },
  "spec": {
    "ports": [
      {
        "name": "api",
        "port": 9000
      }
    ],
    "selector": {
      "app": "minio"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "nats",
    "namespace": "kosmos-db"
  },
  "spec": {
    "ports": [
      {
        "name": "client",
        "port": 4222
      },
      {
        "name": "monitor",
        "port": 8222
      }
    ],
    "selector": {
      "app": "nats"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "postgres",
    "namespace": "kosmos-db"
  },
  "spec": {
    "ports": [
      {
        "name": "postgres",
        "port": 5432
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
  "kind": "LimitRange",
  "metadata": {
    "name": "kosmos-default-limits",
    "namespace": "kosmos-core"
  },
  "spec": {
    "limits": [
      {
        "default": {
          "cpu": "500m",
          "memory": "512Mi"
        },
        "defaultRequest": {
          "cpu": "100m",
          "memory": "128Mi"
        },
        "max": {
          "cpu": "2",
          "memory": "4Gi"
        },
        "min": {
          "cpu": "50m",
          "memory": "64Mi"
        },
        "type": "Container"
      }
    ]
  }
}
---
{
  "apiVersion": "v1",
  "kind": "LimitRange",
  "metadata": {
    "name": "kosmos-default-limits",
    "namespace": "kosmos-db"
  },
  "spec": {
    "limits": [
      {
        "default": {
          "cpu": "100m",
          "memory": "128Mi"
        },
        "defaultRequest": {
          "cpu": "50m",
          "memory": "64Mi"
        },
        "type": "Container"
      }
    ]
  }
}
---
{
  "apiVersion": "v1",
  "kind": "LimitRange",
  "metadata": {
    "name": "kosmos-default-limits",
    "namespace": "kosmos-ingress"
  },
  "spec": {
    "limits": [
      {
        "default": {
          "cpu": "100m",
          "memory": "128Mi"
        },
        "defaultRequest": {
          "cpu": "50m",
          "memory": "64Mi"
        },
        "type": "Container"
      }
    ]
  }
}
---
{
  "apiVersion": "v1",
  "kind": "LimitRange",
  "metadata": {
    "name": "kosmos-default-limits",
    "namespace": "kosmos-observability"
  },
  "spec": {
    "limits": [
      {
        "default": {
          "cpu": "100m",
          "memory": "128Mi"
        },
        "defaultRequest": {
          "cpu": "50m",
          "memory": "64Mi"
        },
        "type": "Container"
      }
    ]
  }
}
---
{
  "apiVersion": "v1",
  "kind": "PersistentVolumeClaim",
  "metadata": {
    "name": "minio-data",
    "namespace": "kosmos-db"
  },
  "spec": {
    "accessModes": [
      "ReadWriteOnce"
    ],
    "resources": {
      "requests": {
        "storage": "100Gi"
      }
    },
    "storageClassName": "local-path-retain"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "PersistentVolumeClaim",
  "metadata": {
    "name": "postgres-data",
    "namespace": "kosmos-db"
  },
  "spec": {
    "accessModes": [
      "ReadWriteOnce"
    ],
    "resources": {
      "requests": {
        "storage": "50Gi"
      }
    },
    "storageClassName": "local-path-retain"
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "name": "athena-knowledge",
    "namespace": "kosmos-core"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "athena-knowledge"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "athena-knowledge"
        }
      },
      "spec": {
        "containers": [
          {
            "env": [
              {
                "name": "POSTGRES_HOST",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "host",
                    "name": "kosmos-db-credentials"
                  }
                }
              },
              {
                "name": "POSTGRES_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "password",
                    "name": "kosmos-db-credentials"
                  }
                }
              }
            ],
            "image": "nuvanta/kosmos-athena:v2.0.0",
            "livenessProbe": {
              "httpGet": {
                "path": "/health",
                "port": 8000
              },
              "initialDelaySeconds": 45,
              "periodSeconds": 10
            },
            "name": "athena",
            "ports": [
              {
                "containerPort": 8000
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/ready",
                "port": 8000
              },
              "initialDelaySeconds": 5,
              "periodSeconds": 5
            },
            "startupProbe": {
              "failureThreshold": 30,
              "httpGet": {
                "path": "/health",
                "port": 8000
              },
              "periodSeconds": 10
            }
          }
        ],
        "serviceAccountName": "kosmos-agent"
      }
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "name": "chronos",
    "namespace": "kosmos-core"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "chronos"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "chronos"
        }
      },
      "spec": {
        "containers": [
          {
            "env": [
              {
                "name": "POSTGRES_HOST",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "host",
                    "name": "kosmos-db-credentials"
                  }
                }
              },
              {
                "name": "POSTGRES_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "password",
                    "name": "kosmos-db-credentials"
                  }
                }
              }
            ],
            "image": "nuvanta/kosmos-chronos:v2.0.0",
            "livenessProbe": {
              "httpGet": {
                "path": "/health",
                "port": 8000
              },
              "initialDelaySeconds": 30,
              "periodSeconds": 10
            },
            "name": "chronos",
            "ports": [
              {
                "containerPort": 8000
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/ready",
                "port": 8000
              },
              "initialDelaySeconds": 5,
              "periodSeconds": 5
            }
          }
        ],
        "serviceAccountName": "kosmos-agent"
      }
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "name": "hermes",
    "namespace": "kosmos-core"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "hermes"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "hermes"
        }
      },
      "spec": {
        "containers": [
          {
            "env": [
              {
                "name": "POSTGRES_HOST",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "host",
                    "name": "kosmos-db-credentials"
                  }
                }
              },
              {
                "name": "POSTGRES_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "password",
                    "name": "kosmos-db-credentials"
                  }
                }
              }
            ],
            "image": "nuvanta/kosmos-hermes:v2.0.0",
            "livenessProbe": {
              "httpGet": {
                "path": "/health",
                "port": 8000
              },
              "initialDelaySeconds": 30,
              "periodSeconds": 10
            },
            "name": "hermes",
            "ports": [
              {
                "containerPort": 8000
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/ready",
                "port": 8000
              },
              "initialDelaySeconds": 5,
              "periodSeconds": 5
            }
          }
        ],
        "serviceAccountName": "kosmos-agent"
      }
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "name": "zeus-orchestrator",
    "namespace": "kosmos-core"
  },
  "spec": {
    "replicas": 3,
    "selector": {
      "matchLabels": {
        "app": "zeus-orchestrator"
      }
    },
    "strategy": {
      "rollingUpdate": {
        "maxSurge": 1,
        "maxUnavailable": 0
      },
      "type": "RollingUpdate"
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "zeus-orchestrator"
        }
      },
      "spec": {
        "containers": [
          {
            "env": [
              {
                "name": "POSTGRES_HOST",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "host",
                    "name": "kosmos-db-credentials"
                  }
                }
              },
              {
                "name": "POSTGRES_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "password",
                    "name": "kosmos-db-credentials"
                  }
                }
              }
            ],
            "image": "nuvanta/kosmos-zeus:v2.0.0",
            "livenessProbe": {
              "httpGet": {
                "path": "/health",
                "port": 8000
              },
              "initialDelaySeconds": 30,
              "periodSeconds": 10
            },
            "name": "zeus",
            "ports": [
              {
                "containerPort": 8000
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/ready",
                "port": 8000
              },
              "initialDelaySeconds": 5,
              "periodSeconds": 5
            },
            "resources": {
              "limits": {
                "cpu": "1",
                "memory": "2Gi"
              },
              "requests": {
                "cpu": "200m",
                "memory": "512Mi"
              }
            }
          }
        ],
        "serviceAccountName": "kosmos-agent"
      }
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "StatefulSet",
  "metadata": {
    "name": "dragonfly",
    "namespace": "kosmos-db"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "dragonfly"
      }
    },
    "serviceName": "dragonfly",
    "template": {
      "metadata": {
        "labels": {
          "app": "dragonfly"
        }
      },
      "spec": {
        "containers": [
          {
            "args": [
              "dragonfly",
              "--logtostderr",
              "--maxmemory=1536mb",
              "--proactor_threads=2"
            ],
            "image": "dragonflydb/dragonfly:v1.25.1",
            "livenessProbe": {
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "tcpSocket": {
                "port": 6379
              }
            },
            "name": "dragonfly",
            "ports": [
              {
                "containerPort": 6379,
                "name": "redis"
              }
            ],
            "readinessProbe": {
              "initialDelaySeconds": 2,
              "periodSeconds": 5,
              "tcpSocket": {
                "port": 6379
              }
            },
            "resources": {
              "limits": {
                "cpu": "1",
                "memory": "2Gi"
              },
              "requests": {
                "cpu": "100m",
                "memory": "256Mi"
              }
            }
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
    "name": "minio",
    "namespace": "kosmos-db"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "minio"
      }
    },
    "serviceName": "minio",
    "template": {
      "metadata": {
        "labels": {
          "app": "minio"
        }
      },
      "spec": {
        "containers": [
          {
            "args": [
              "server",
              "/data"
            ],
            "env": [
              {
                "name": "MINIO_ROOT_USER",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "user",
                    "name": "minio-credentials"
                  }
                }
              },
              {
                "name": "MINIO_ROOT_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "password",
                    "name": "minio-credentials"
                  }
                }
              }
            ],
            "image": "minio/minio:RELEASE.2025-04-22T22-12-26Z",
            "livenessProbe": {
              "httpGet": {
                "path": "/minio/health/live",
                "port": "api"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10
            },
            "name": "minio",
            "ports": [
              {
                "containerPort": 9000,
                "name": "api"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/minio/health/ready",
                "port": "api"
              },
              "initialDelaySeconds": 2,
              "periodSeconds": 5
            },
            "resources": {
              "limits": {
                "cpu": "1",
                "memory": "2Gi"
              },
              "requests": {
                "cpu": "100m",
                "memory": "256Mi"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/data",
                "name": "data"
              }
            ]
          }
        ],
        "volumes": [
          {
            "name": "data",
            "persistentVolumeClaim": {
              "claimName": "minio-data"
            }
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
    "name": "nats",
    "namespace": "kosmos-db"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "nats"
      }
    },
    "serviceName": "nats",
    "template": {
      "metadata": {
        "labels": {
          "app": "nats"
        }
      },
      "spec": {
        "containers": [
          {
            "args": [
              "--http_port",
              "8222"
            ],
            "image": "nats:2.12",
            "livenessProbe": {
              "httpGet": {
                "path": "/healthz",
                "port": "monitor"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10
            },
            "name": "nats",
            "ports": [
              {
                "containerPort": 4222,
                "name": "client"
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
              "initialDelaySeconds": 2,
              "periodSeconds": 5
            },
            "resources": {
              "limits": {
                "cpu": "500m",
                "memory": "512Mi"
              },
              "requests": {
                "cpu": "50m",
                "memory": "64Mi"
              }
            }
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
    "name": "postgres",
    "namespace": "kosmos-db"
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
        "containers": [
          {
            "env": [
              {
                "name": "POSTGRES_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "password",
                    "name": "postgres-credentials"
                  }
                }
              },
              {
                "name": "PGDATA",
                "value": "/var/lib/postgresql/data/pgdata"
              }
            ],
            "image": "postgres:15",
            "livenessProbe": {
              "initialDelaySeconds": 30,
              "periodSeconds": 10,
              "tcpSocket": {
                "port": 5432
              }
            },
            "name": "postgres",
            "ports": [
              {
                "containerPort": 5432,
                "name": "postgres"
              }
            ],
            "readinessProbe": {
              "initialDelaySeconds": 5,
              "periodSeconds": 5,
              "tcpSocket": {
                "port": 5432
              }
            },
            "resources": {
              "limits": {
                "cpu": "1",
                "memory": "4Gi"
              },
              "requests": {
                "cpu": "250m",
                "memory": "512Mi"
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
        "volumes": [
          {
            "name": "data",
            "persistentVolumeClaim": {
              "claimName": "postgres-data"
            }
          }
        ]
      }
    }
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "allow-prometheus-scrape",
    "namespace": "kosmos-core"
  },
  "spec": {
    "ingress": [
      {
        "from": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "kosmos-observability"
              }
            },
            "podSelector": {
              "matchLabels": {
                "app": "prometheus"
              }
            }
          }
        ],
        "ports": [
          {
            "port": 8000,
            "protocol": "TCP"
          }
        ]
      }
    ],
    "podSelector": {},
    "policyTypes": [
      "Ingress"
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "allow-traefik",
    "namespace": "kosmos-core"
  },
  "spec": {
    "ingress": [
      {
        "from": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "kosmos-ingress"
              }
            },
            "podSelector": {
              "matchLabels": {
                "app": "traefik"
              }
            }
          }
        ],
        "ports": [
          {
            "port": 8000,
            "protocol": "TCP"
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "zeus-orchestrator"
      }
    },
    "policyTypes": [
      "Ingress"
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "db-isolation",
    "namespace": "kosmos-db"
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
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "kube-system"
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
                "app.kubernetes.io/part-of": "kosmos"
              }
            }
          },
          {
            "podSelector": {
              "matchLabels": {
                "db-access": "true"
              }
            }
          }
        ]
      }
    ],
    "podSelector": {},
    "policyTypes": [
      "Ingress",
      "Egress"
    ]
  }
}
