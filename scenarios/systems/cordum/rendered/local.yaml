---
{
  "apiVersion": "v1",
  "kind": "Namespace",
  "metadata": {
    "name": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "ResourceQuota",
  "metadata": {
    "name": "cordum-quota",
    "namespace": "cordum"
  },
  "spec": {
    "hard": {
      "limits.cpu": "16",
      "limits.memory": "16Gi",
      "persistentvolumeclaims": "10",
      "pods": "50",
      "requests.cpu": "8",
      "requests.memory": "8Gi",
      "services": "20"
    }
  }
}
---
{
  "apiVersion": "v1",
  "automountServiceAccountToken": false,
  "kind": "ServiceAccount",
  "metadata": {
    "name": "cordum",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "nats.conf": "port: 4222\njetstream {\n  store_dir: /data/jetstream\n  sync_interval: \"1s\"\n}\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-nats-config",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "pools.yaml": "topics:\n  job.default: default\n  job.batch: batch\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-pools",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "safety.yaml": "default: allow\nrules:\n  - topic: job.forbidden\n    decision: deny\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-safety",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "timeouts.yaml": "dispatch_timeout_seconds: 30\nrunning_timeout_seconds: 60\nreconciler_interval_seconds: 5\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "cordum-timeouts",
    "namespace": "cordum"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cordum-api-gateway",
    "namespace": "cordum"
  },
  "spec": {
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
    ],
    "selector": {
      "app": "cordum-api-gateway"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cordum-context-engine",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "grpc",
        "port": 50070,
        "targetPort": "grpc"
      }
    ],
    "selector": {
      "app": "cordum-context-engine"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cordum-dashboard",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "http",
        "port": 8080,
        "targetPort": "http"
      }
    ],
    "selector": {
      "app": "cordum-dashboard"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cordum-safety-kernel",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "grpc",
        "port": 50051,
        "targetPort": "grpc"
      }
    ],
    "selector": {
      "app": "cordum-safety-kernel"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cordum-scheduler",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "metrics",
        "port": 9090,
        "targetPort": "metrics"
      }
    ],
    "selector": {
      "app": "cordum-scheduler"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cordum-workflow-engine",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "http",
        "port": 9093,
        "targetPort": "http"
      }
    ],
    "selector": {
      "app": "cordum-workflow-engine"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "nats",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "client",
        "port": 4222,
        "targetPort": "client"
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
    "name": "redis",
    "namespace": "cordum"
  },
  "spec": {
    "ports": [
      {
        "name": "redis",
        "port": 6379,
        "targetPort": "redis"
      }
    ],
    "selector": {
      "app": "redis"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "LimitRange",
  "metadata": {
    "name": "cordum-limits",
    "namespace": "cordum"
  },
  "spec": {
    "limits": [
      {
        "default": {
          "cpu": "500m",
          "memory": "256Mi"
        },
        "defaultRequest": {
          "cpu": "100m",
          "memory": "128Mi"
        },
        "type": "Container"
      }
    ]
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "labels": {
      "app": "cordum-api-gateway",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-api-gateway",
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
        "automountServiceAccountToken": false,
        "containers": [
          {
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
                    "key": "API_KEY",
                    "name": "cordum-api-key"
                  }
                }
              },
              {
                "name": "CORDUM_ADMIN_USERNAME",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "CORDUM_ADMIN_USERNAME",
                    "name": "cordum-admin-creds",
                    "optional": true
                  }
                }
              },
              {
                "name": "CORDUM_ADMIN_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "CORDUM_ADMIN_PASSWORD",
                    "name": "cordum-admin-creds",
                    "optional": true
                  }
                }
              },
              {
                "name": "CORDUM_ADMIN_EMAIL",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "CORDUM_ADMIN_EMAIL",
                    "name": "cordum-admin-creds",
                    "optional": true
                  }
                }
              }
            ],
            "image": "cordum-api-gateway:latest",
            "imagePullPolicy": "IfNotPresent",
            "livenessProbe": {
              "failureThreshold": 6,
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "api-gateway",
            "ports": [
              {
                "containerPort": 8080,
                "name": "grpc"
              },
              {
                "containerPort": 8081,
                "name": "http"
              },
              {
                "containerPort": 9092,
                "name": "metrics"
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
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/cordum/pools.yaml",
                "name": "pools",
                "readOnly": true,
                "subPath": "pools.yaml"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "configMap": {
              "name": "cordum-pools"
            },
            "name": "pools"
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
      "app": "cordum-context-engine",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-context-engine",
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
        "automountServiceAccountToken": false,
        "containers": [
          {
            "env": [
              {
                "name": "REDIS_URL",
                "value": "redis://redis:6379"
              }
            ],
            "image": "cordum-context-engine:latest",
            "imagePullPolicy": "IfNotPresent",
            "livenessProbe": {
              "failureThreshold": 6,
              "grpc": {
                "port": 50070
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "context-engine",
            "ports": [
              {
                "containerPort": 50070,
                "name": "grpc"
              }
            ],
            "readinessProbe": {
              "grpc": {
                "port": 50070
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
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
              "readOnlyRootFilesystem": true
            }
          }
        ],
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum"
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
      "app": "cordum-dashboard",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-dashboard",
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
        "automountServiceAccountToken": false,
        "containers": [
          {
            "env": [
              {
                "name": "GATEWAY_URL",
                "value": "http://cordum-api-gateway:8081"
              },
              {
                "name": "API_KEY",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "API_KEY",
                    "name": "cordum-api-key"
                  }
                }
              }
            ],
            "image": "cordum-dashboard:latest",
            "imagePullPolicy": "IfNotPresent",
            "livenessProbe": {
              "failureThreshold": 6,
              "httpGet": {
                "path": "/",
                "port": "http"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "dashboard",
            "ports": [
              {
                "containerPort": 8080,
                "name": "http"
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
              "readOnlyRootFilesystem": true
            }
          }
        ],
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum"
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
      "app": "cordum-safety-kernel",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-safety-kernel",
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
        "automountServiceAccountToken": false,
        "containers": [
          {
            "env": [
              {
                "name": "NATS_URL",
                "value": "nats://nats:4222"
              },
              {
                "name": "REDIS_URL",
                "value": "redis://redis:6379"
              }
            ],
            "image": "cordum-safety-kernel:latest",
            "imagePullPolicy": "IfNotPresent",
            "livenessProbe": {
              "failureThreshold": 6,
              "grpc": {
                "port": 50051
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "safety-kernel",
            "ports": [
              {
                "containerPort": 50051,
                "name": "grpc"
              }
            ],
            "readinessProbe": {
              "grpc": {
                "port": 50051
              },
              "periodSeconds": 5,
              "timeoutSeconds": 3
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
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/cordum/safety.yaml",
                "name": "safety",
                "readOnly": true,
                "subPath": "safety.yaml"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "configMap": {
              "name": "cordum-safety"
            },
            "name": "safety"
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
      "app": "cordum-scheduler",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-scheduler",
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
        "automountServiceAccountToken": false,
        "containers": [
          {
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
            "image": "cordum-scheduler:latest",
            "imagePullPolicy": "IfNotPresent",
            "livenessProbe": {
              "failureThreshold": 6,
              "httpGet": {
                "path": "/metrics",
                "port": "metrics"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "scheduler",
            "ports": [
              {
                "containerPort": 9090,
                "name": "metrics"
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
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/cordum/pools.yaml",
                "name": "pools",
                "readOnly": true,
                "subPath": "pools.yaml"
              },
              {
                "mountPath": "/etc/cordum/timeouts.yaml",
                "name": "timeouts",
                "readOnly": true,
                "subPath": "timeouts.yaml"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "configMap": {
              "name": "cordum-pools"
            },
            "name": "pools"
          },
          {
            "configMap": {
              "name": "cordum-timeouts"
            },
            "name": "timeouts"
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
      "app": "cordum-workflow-engine",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "cordum-workflow-engine",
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
        "automountServiceAccountToken": false,
        "containers": [
          {
            "env": [
              {
                "name": "NATS_URL",
                "value": "nats://nats:4222"
              },
              {
                "name": "REDIS_URL",
                "value": "redis://redis:6379"
              }
            ],
            "image": "cordum-workflow-engine:latest",
            "imagePullPolicy": "IfNotPresent",
            "livenessProbe": {
              "failureThreshold": 6,
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "timeoutSeconds": 3
            },
            "name": "workflow-engine",
            "ports": [
              {
                "containerPort": 9093,
                "name": "http"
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
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/cordum/timeouts.yaml",
                "name": "timeouts",
                "readOnly": true,
                "subPath": "timeouts.yaml"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 65532,
          "runAsGroup": 65532,
          "runAsNonRoot": true,
          "runAsUser": 65532,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "configMap": {
              "name": "cordum-timeouts"
            },
            "name": "timeouts"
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
      "app": "nats",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "nats",
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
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
        "automountServiceAccountToken": false,
        "containers": [
          {
            "args": [
              "-c",
              "/etc/nats/nats.conf"
            ],
            "image": "nats:2.12",
            "livenessProbe": {
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "tcpSocket": {
                "port": "client"
              }
            },
            "name": "nats",
            "ports": [
              {
                "containerPort": 4222,
                "name": "client"
              }
            ],
            "readinessProbe": {
              "periodSeconds": 5,
              "tcpSocket": {
                "port": "client"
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
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/nats",
                "name": "config",
                "readOnly": true
              },
              {
                "mountPath": "/data",
                "name": "data"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 1000,
          "runAsGroup": 1000,
          "runAsNonRoot": true,
          "runAsUser": 1000,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "configMap": {
              "name": "cordum-nats-config"
            },
            "name": "config"
          },
          {
            "emptyDir": {},
            "name": "data"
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
      "app": "redis",
      "app.kubernetes.io/part-of": "cordum"
    },
    "name": "redis",
    "namespace": "cordum"
  },
  "spec": {
    "replicas": 1,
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
        "automountServiceAccountToken": false,
        "containers": [
          {
            "args": [
              "redis-server",
              "--dir",
              "/data",
              "--appendonly",
              "yes"
            ],
            "image": "redis:7.2",
            "livenessProbe": {
              "initialDelaySeconds": 10,
              "periodSeconds": 10,
              "tcpSocket": {
                "port": "redis"
              }
            },
            "name": "redis",
            "ports": [
              {
                "containerPort": 6379,
                "name": "redis"
              }
            ],
            "readinessProbe": {
              "periodSeconds": 5,
              "tcpSocket": {
                "port": "redis"
              }
            },
            "resources": {
              "limits": {
                "cpu": "500m",
                "memory": "512Mi"
              },
              "requests": {
                "cpu": "100m",
                "memory": "256Mi"
              }
            },
            "securityContext": {
              "allowPrivilegeEscalation": false,
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/data",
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
        },
        "serviceAccountName": "cordum",
        "volumes": [
          {
            "emptyDir": {},
            "name": "data"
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
    "namespace": "cordum"
  },
  "spec": {
    "ingressClassName": "nginx",
    "rules": [
      {
        "http": {
          "paths": [
            {
              "backend": {
                "service": {
                  "name": "cordum-api-gateway",
                  "port": {
                    "name": "http"
                  }
                }
              },
              "path": "/api/v1",
              "pathType": "Prefix"
            },
            {
              "backend": {
                "service": {
                  "name": "cordum-api-gateway",
                  "port": {
                    "name": "http"
                  }
                }
              },
              "path": "/health",
              "pathType": "Exact"
            },
            {
              "backend": {
                "service": {
                  "name": "cordum-dashboard",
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
    ]
  }
}
