---
{
  "apiVersion": "v1",
  "kind": "ServiceAccount",
  "metadata": {
    "name": "cordum",
    "labels": {
      "app": "cordum",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "automountServiceAccountToken": false
}
---
{
  "apiVersion": "v1",
  "kind": "Secret",
  "metadata": {
    "name": "cordum-secrets",
    "labels": {
      "app": "cordum-secrets",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "stringData": {
    "API_KEY": "only-for-clusters-of-tests"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-nats-config",
    "labels": {
      "app": "cordum-nats-config",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "data": {
    "nats.conf": "port: 4222\njetstream {\n  store_dir: /data/jetstream\n  sync_interval: \"1s\"\n}\n"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-config",
    "labels": {
      "app": "cordum-config",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "data": {
    "pools.yaml": "topics:\n  job.default: default\n  job.batch: batch\n",
    "timeouts.yaml": "dispatch_timeout_seconds: 30\nrunning_timeout_seconds: 60\nreconciler_interval_seconds: 5\n",
    "safety.yaml": "default: allow\nrules:\n  - topic: job.forbidden\n    decision: deny\n"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "PersistentVolumeClaim",
  "metadata": {
    "name": "nats",
    "labels": {
      "app": "nats",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "accessModes": [
      "ReadWriteOnce"
    ],
    "resources": {
      "requests": {
        "storage": "5Gi"
      }
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "PersistentVolumeClaim",
  "metadata": {
    "name": "redis",
    "labels": {
      "app": "redis",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "accessModes": [
      "ReadWriteOnce"
    ],
    "resources": {
      "requests": {
        "storage": "5Gi"
      }
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cordum-api-gateway",
    "labels": {
      "app": "cordum-api-gateway",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "selector": {
      "app": "cordum-api-gateway"
    },
    "ports": [
      {
        "name": "grpc",
        "port": 8080,
        "targetPort": "grpc"
      },
      {
        "name": "http",
        "port": 8081,
        "targetPort": "http"
      },
      {
        "name": "metrics",
        "port": 9092,
        "targetPort": "metrics"
      }
    ]
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cordum-context-engine",
    "labels": {
      "app": "cordum-context-engine",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "selector": {
      "app": "cordum-context-engine"
    },
    "ports": [
      {
        "name": "grpc",
        "port": 50070,
        "targetPort": "grpc"
      }
    ]
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cordum-dashboard",
    "labels": {
      "app": "cordum-dashboard",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "selector": {
      "app": "cordum-dashboard"
    },
    "ports": [
      {
        "name": "http",
        "port": 8080,
        "targetPort": "http"
      }
    ]
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cordum-safety-kernel",
    "labels": {
      "app": "cordum-safety-kernel",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "selector": {
      "app": "cordum-safety-kernel"
    },
    "ports": [
      {
        "name": "grpc",
        "port": 50051,
        "targetPort": "grpc"
      }
    ]
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cordum-scheduler",
    "labels": {
      "app": "cordum-scheduler",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "selector": {
      "app": "cordum-scheduler"
    },
    "ports": [
      {
        "name": "metrics",
        "port": 9090,
        "targetPort": "metrics"
      }
    ]
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cordum-workflow-engine",
    "labels": {
      "app": "cordum-workflow-engine",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "selector": {
      "app": "cordum-workflow-engine"
    },
    "ports": [
      {
        "name": "http",
        "port": 9093,
        "targetPort": "http"
      }
    ]
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "nats",
    "labels": {
      "app": "nats",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "selector": {
      "app": "nats"
    },
    "ports": [
      {
        "name": "client",
        "port": 4222,
        "targetPort": "client"
      }
    ]
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "redis",
    "labels": {
      "app": "redis",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "selector": {
      "app": "redis"
    },
    "ports": [
      {
        "name": "client",
        "port": 6379,
        "targetPort": "client"
      }
    ]
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "name": "cordum-api-gateway",
    "labels": {
      "app": "cordum-api-gateway",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-api-gateway"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cordum-api-gateway",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "serviceAccountName": "cordum",
        "securityContext": {
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "runAsGroup": 65532,
          "fsGroup": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "containers": [
          {
            "name": "api-gateway",
            "image": "cordum-api-gateway:v0.9.7",
            "securityContext": {
              "readOnlyRootFilesystem": true,
              "allowPrivilegeEscalation": false
            },
            "ports": [
              {
                "name": "grpc",
                "containerPort": 8080
              },
              {
                "name": "http",
                "containerPort": 8081
              },
              {
                "name": "metrics",
                "containerPort": 9092
              }
            ],
            "env": [
              {
                "name": "NATS_URL",
                "value": "nats://nats:4222"
              },
              {
                "name": "REDIS_URL",
                "value": "redis://redis:6379"
              },
              {
                "name": "SAFETY_KERNEL_ADDR",
                "value": "cordum-safety-kernel:50051"
              },
              {
                "name": "API_KEY",
                "valueFrom": {
                  "secretKeyRef": {
                    "name": "cordum-secrets",
                    "key": "API_KEY"
                  }
                }
              },
              {
                "name": "CORDUM_ADMIN_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "name": "cordum-secrets",
                    "key": "CORDUM_ADMIN_PASSWORD",
                    "optional": true
                  }
                }
              },
              {
                "name": "API_RATE_LIMIT_RPS",
                "value": "50"
              },
              {
                "name": "API_RATE_LIMIT_BURST",
                "value": "100"
              },
              {
                "name": "CORDUM_USER_AUTH_ENABLED",
                "value": "false"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "livenessProbe": {
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3,
              "failureThreshold": 6
            },
            "resources": {
              "limits": {
                "cpu": "1000m",
                "memory": "1Gi"
              },
              "requests": {
                "cpu": "200m",
                "memory": "256Mi"
              }
            },
            "volumeMounts": [
              {
                "name": "config",
                "mountPath": "/etc/cordum/pools.yaml",
                "subPath": "pools.yaml",
                "readOnly": true
              }
            ]
          }
        ],
        "volumes": [
          {
            "name": "config",
            "configMap": {
              "name": "cordum-config"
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
  "kind": "Deployment",
  "metadata": {
    "name": "cordum-context-engine",
    "labels": {
      "app": "cordum-context-engine",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-context-engine"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cordum-context-engine",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "serviceAccountName": "cordum",
        "securityContext": {
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "runAsGroup": 65532,
          "fsGroup": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "containers": [
          {
            "name": "context-engine",
            "image": "cordum-context-engine:v0.9.7",
            "securityContext": {
              "readOnlyRootFilesystem": true,
              "allowPrivilegeEscalation": false
            },
            "ports": [
              {
                "name": "grpc",
                "containerPort": 50070
              }
            ],
            "env": [
              {
                "name": "NATS_URL",
                "value": "nats://nats:4222"
              },
              {
                "name": "REDIS_URL",
                "value": "redis://redis:6379"
              },
              {
                "name": "SAFETY_KERNEL_ADDR",
                "value": "cordum-safety-kernel:50051"
              }
            ],
            "readinessProbe": {
              "grpc": {
                "port": 50070
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "livenessProbe": {
              "grpc": {
                "port": 50070
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3,
              "failureThreshold": 6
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
  "kind": "Deployment",
  "metadata": {
    "name": "cordum-safety-kernel",
    "labels": {
      "app": "cordum-safety-kernel",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-safety-kernel"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cordum-safety-kernel",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "serviceAccountName": "cordum",
        "securityContext": {
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "runAsGroup": 65532,
          "fsGroup": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "containers": [
          {
            "name": "safety-kernel",
            "image": "cordum-safety-kernel:v0.9.7",
            "securityContext": {
              "readOnlyRootFilesystem": true,
              "allowPrivilegeEscalation": false
            },
            "ports": [
              {
                "name": "grpc",
                "containerPort": 50051
              }
            ],
            "env": [
              {
                "name": "NATS_URL",
                "value": "nats://nats:4222"
              },
              {
                "name": "REDIS_URL",
                "value": "redis://redis:6379"
              },
              {
                "name": "SAFETY_KERNEL_ADDR",
                "value": "cordum-safety-kernel:50051"
              }
            ],
            "readinessProbe": {
              "grpc": {
                "port": 50051
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "livenessProbe": {
              "grpc": {
                "port": 50051
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3,
              "failureThreshold": 6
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
            "volumeMounts": [
              {
                "name": "config",
                "mountPath": "/etc/cordum/safety.yaml",
                "subPath": "safety.yaml",
                "readOnly": true
              }
            ]
          }
        ],
        "volumes": [
          {
            "name": "config",
            "configMap": {
              "name": "cordum-config"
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
  "kind": "Deployment",
  "metadata": {
    "name": "cordum-scheduler",
    "labels": {
      "app": "cordum-scheduler",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-scheduler"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cordum-scheduler",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "serviceAccountName": "cordum",
        "securityContext": {
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "runAsGroup": 65532,
          "fsGroup": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "containers": [
          {
            "name": "scheduler",
            "image": "cordum-scheduler:v0.9.7",
            "securityContext": {
              "readOnlyRootFilesystem": true,
              "allowPrivilegeEscalation": false
            },
            "ports": [
              {
                "name": "metrics",
                "containerPort": 9090
              }
            ],
            "env": [
              {
                "name": "NATS_URL",
                "value": "nats://nats:4222"
              },
              {
                "name": "REDIS_URL",
                "value": "redis://redis:6379"
              },
              {
                "name": "SAFETY_KERNEL_ADDR",
                "value": "cordum-safety-kernel:50051"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/metrics",
                "port": "metrics"
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "livenessProbe": {
              "httpGet": {
                "path": "/metrics",
                "port": "metrics"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3,
              "failureThreshold": 6
            },
            "resources": {
              "limits": {
                "cpu": "750m",
                "memory": "768Mi"
              },
              "requests": {
                "cpu": "150m",
                "memory": "256Mi"
              }
            },
            "volumeMounts": [
              {
                "name": "config",
                "mountPath": "/etc/cordum/pools.yaml",
                "subPath": "pools.yaml",
                "readOnly": true
              },
              {
                "name": "config",
                "mountPath": "/etc/cordum/timeouts.yaml",
                "subPath": "timeouts.yaml",
                "readOnly": true
              }
            ]
          }
        ],
        "volumes": [
          {
            "name": "config",
            "configMap": {
              "name": "cordum-config"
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
  "kind": "Deployment",
  "metadata": {
    "name": "cordum-workflow-engine",
    "labels": {
      "app": "cordum-workflow-engine",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-workflow-engine"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cordum-workflow-engine",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "serviceAccountName": "cordum",
        "securityContext": {
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "runAsGroup": 65532,
          "fsGroup": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "containers": [
          {
            "name": "workflow-engine",
            "image": "cordum-workflow-engine:v0.9.7",
            "securityContext": {
              "readOnlyRootFilesystem": true,
              "allowPrivilegeEscalation": false
            },
            "ports": [
              {
                "name": "http",
                "containerPort": 9093
              }
            ],
            "env": [
              {
                "name": "NATS_URL",
                "value": "nats://nats:4222"
              },
              {
                "name": "REDIS_URL",
                "value": "redis://redis:6379"
              },
              {
                "name": "SAFETY_KERNEL_ADDR",
                "value": "cordum-safety-kernel:50051"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "livenessProbe": {
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3,
              "failureThreshold": 6
            },
            "resources": {
              "limits": {
                "cpu": "750m",
                "memory": "768Mi"
              },
              "requests": {
                "cpu": "150m",
                "memory": "256Mi"
              }
            },
            "volumeMounts": [
              {
                "name": "config",
                "mountPath": "/etc/cordum/timeouts.yaml",
                "subPath": "timeouts.yaml",
                "readOnly": true
              }
            ]
          }
        ],
        "volumes": [
          {
            "name": "config",
            "configMap": {
              "name": "cordum-config"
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
  "kind": "Deployment",
  "metadata": {
    "name": "nats",
    "labels": {
      "app": "nats",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
    "strategy": {
      "type": "Recreate"
    },
    "selector": {
      "matchLabels": {
        "app": "nats"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "nats",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "serviceAccountName": "cordum",
        "securityContext": {
          "runAsNonRoot": true,
          "runAsUser": 1000,
          "runAsGroup": 1000,
          "fsGroup": 1000,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "containers": [
          {
            "name": "nats",
            "image": "nats:2.12",
            "args": [
              "-c",
              "/etc/nats/nats.conf"
            ],
            "securityContext": {
              "readOnlyRootFilesystem": true,
              "allowPrivilegeEscalation": false
            },
            "ports": [
              {
                "name": "client",
                "containerPort": 4222
              }
            ],
            "readinessProbe": {
              "tcpSocket": {
                "port": "client"
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "livenessProbe": {
              "tcpSocket": {
                "port": "client"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3,
              "failureThreshold": 6
            },
            "resources": {
              "requests": {
                "cpu": "100m",
                "memory": "256Mi"
              },
              "limits": {
                "cpu": "500m",
                "memory": "512Mi"
              }
            },
            "volumeMounts": [
              {
                "name": "data",
                "mountPath": "/data"
              },
              {
                "name": "config",
                "mountPath": "/etc/nats",
                "readOnly": true
              }
            ]
          }
        ],
        "volumes": [
          {
            "name": "data",
            "persistentVolumeClaim": {
              "claimName": "nats"
            }
          },
          {
            "name": "config",
            "configMap": {
              "name": "cordum-nats-config"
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
  "kind": "Deployment",
  "metadata": {
    "name": "redis",
    "labels": {
      "app": "redis",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
    "strategy": {
      "type": "Recreate"
    },
    "selector": {
      "matchLabels": {
        "app": "redis"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "redis",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "serviceAccountName": "cordum",
        "securityContext": {
          "runAsNonRoot": true,
          "runAsUser": 999,
          "runAsGroup": 999,
          "fsGroup": 999,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "containers": [
          {
            "name": "redis",
            "image": "redis:7.2",
            "args": [
              "redis-server",
              "--dir",
              "/data",
              "--appendonly",
              "yes"
            ],
            "securityContext": {
              "readOnlyRootFilesystem": true,
              "allowPrivilegeEscalation": false
            },
            "ports": [
              {
                "name": "client",
                "containerPort": 6379
              }
            ],
            "readinessProbe": {
              "tcpSocket": {
                "port": "client"
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "livenessProbe": {
              "tcpSocket": {
                "port": "client"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3,
              "failureThreshold": 6
            },
            "resources": {
              "requests": {
                "cpu": "100m",
                "memory": "256Mi"
              },
              "limits": {
                "cpu": "500m",
                "memory": "512Mi"
              }
            },
            "volumeMounts": [
              {
                "name": "data",
                "mountPath": "/data"
              }
            ]
          }
        ],
        "volumes": [
          {
            "name": "data",
            "persistentVolumeClaim": {
              "claimName": "redis"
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
  "kind": "Deployment",
  "metadata": {
    "name": "cordum-dashboard",
    "labels": {
      "app": "cordum-dashboard",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "cordum-dashboard"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cordum-dashboard",
          "app.kubernetes.io/part-of": "cordum"
        }
      },
      "spec": {
        "serviceAccountName": "cordum",
        "securityContext": {
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "runAsGroup": 65532,
          "fsGroup": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "containers": [
          {
            "name": "dashboard",
            "image": "cordum-dashboard:v0.9.7",
            "securityContext": {
              "readOnlyRootFilesystem": true,
              "allowPrivilegeEscalation": false
            },
            "ports": [
              {
                "name": "http",
                "containerPort": 8080
              }
            ],
            "env": [
              {
                "name": "GATEWAY_URL",
                "value": "http://cordum-api-gateway:8081"
              },
              {
                "name": "API_KEY",
                "valueFrom": {
                  "secretKeyRef": {
                    "name": "cordum-secrets",
                    "key": "API_KEY"
                  }
                }
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/",
                "port": "http"
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
            },
            "livenessProbe": {
              "httpGet": {
                "path": "/",
                "port": "http"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3,
              "failureThreshold": 6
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
  "kind": "Ingress",
  "metadata": {
    "name": "cordum",
    "labels": {
      "app": "cordum",
      "app.kubernetes.io/part-of": "cordum"
    },
    "namespace": "cordum"
  },
  "spec": {
    "ingressClassName": "nginx",
    "rules": [
      {
        "http": {
          "paths": [
            {
              "path": "/api/v1",
              "pathType": "Prefix",
              "backend": {
                "service": {
                  "name": "cordum-api-gateway",
                  "port": {
                    "name": "http"
                  }
                }
              }
            },
            {
              "path": "/health",
              "pathType": "Exact",
              "backend": {
                "service": {
                  "name": "cordum-api-gateway",
                  "port": {
                    "name": "http"
                  }
                }
              }
            }
          ]
        }
      },
      {
        "http": {
          "paths": [
            {
              "path": "/",
              "pathType": "Prefix",
              "backend": {
                "service": {
                  "name": "cordum-dashboard",
                  "port": {
                    "name": "http"
                  }
                }
              }
            }
          ]
        }
      }
    ]
  }
}
