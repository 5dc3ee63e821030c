---
{
  "apiVersion": "v1",
  "kind": "Namespace",
  "metadata": {
    "name": "volundr"
  }
}
---
{
  "apiVersion": "storage.k8s.io/v1",
  "kind": "StorageClass",
  "metadata": {
    "name": "shared-files"
  },
  "parameters": {
    "server": "files.example.com",
    "share": "/volundr"
  },
  "provisioner": "nfs.csi.k8s.io",
  "reclaimPolicy": "Delete",
  "volumeBindingMode": "Immediate"
}
---
{
  "apiVersion": "v1",
  "kind": "ServiceAccount",
  "metadata": {
    "name": "volundr",
    "namespace": "volundr"
  }
}
---
{
  "apiVersion": "rbac.authorization.k8s.io/v1",
  "kind": "Role",
  "metadata": {
    "name": "volundr",
    "namespace": "volundr"
  },
  "rules": [
    {
      "apiGroups": [
        ""
      ],
      "resources": [
        "services",
        "persistentvolumeclaims"
      ],
      "verbs": [
        "get",
        "list",
        "watch",
        "create",
        "delete"
      ]
    },
    {
      "apiGroups": [
        "apps"
      ],
      "resources": [
        "deployments"
      ],
      "verbs": [
        "get",
        "list",
        "watch",
        "create",
        "patch",
        "delete"
      ]
    },
    {
      "apiGroups": [
        "gateway.networking.k8s.io"
      ],
      "resources": [
        "httproutes"
      ],
      "verbs": [
        "get",
        "list",
        "watch",
        "create",
        "delete"
      ]
    }
  ]
}
---
{
  "apiVersion": "rbac.authorization.k8s.io/v1",
  "kind": "RoleBinding",
  "metadata": {
    "name": "volundr",
    "namespace": "volundr"
  },
  "roleRef": {
    "apiGroup": "rbac.authorization.k8s.io",
    "kind": "Role",
    "name": "volundr"
  },
  "subjects": [
    {
      "kind": "ServiceAccount",
      "name": "volundr",
      "namespace": "volundr"
    }
  ]
}
---
{
  "apiVersion": "v1",
  "data": {
    "AUTHORIZATION_ADAPTER": "AllowAll",
    "CORS_ORIGINS": "*",
    "CREDENTIAL_STORE": "memory",
    "DATABASE_HOST": "postgres",
    "DATABASE_MAX_POOL_SIZE": "20",
    "DATABASE_NAME": "volundr",
    "DATABASE_PORT": "5432",
    "IDENTITY_ADAPTER": "AllowAll",
    "LOG_FORMAT": "text",
    "SECRET_INJECTION": "memory",
    "SESSION_STORAGE_CLASS": "shared-files"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "volundr",
    "namespace": "volundr"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "postgres",
    "namespace": "volundr"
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
    "name": "session-a",
    "namespace": "volundr"
  },
  "spec": {
    "ports": [
      {
        "name": "broker",
        "port": 8081,
        "targetPort": "broker"
      }
    ],
    "selector": {
      "app": "session",
      "session": "a"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "session-b",
    "namespace": "volundr"
  },
  "spec": {
    "ports": [
      {
        "name": "broker",
        "port": 8081,
        "targetPort": "broker"
      }
    ],
    "selector": {
      "app": "session",
      "session": "b"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "volundr",
    "namespace": "volundr"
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
      "app": "volundr"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "PersistentVolumeClaim",
  "metadata": {
    "name": "home-ada",
    "namespace": "volundr"
  },
  "spec": {
    "accessModes": [
      "ReadWriteMany"
    ],
    "resources": {
      "requests": {
        "storage": "1Gi"
      }
    },
    "storageClassName": "shared-files"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "PersistentVolumeClaim",
  "metadata": {
    "name": "session-a",
    "namespace": "volundr"
  },
  "spec": {
    "accessModes": [
      "ReadWriteMany"
    ],
    "resources": {
      "requests": {
        "storage": "1Gi"
      }
    },
    "storageClassName": "shared-files"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "PersistentVolumeClaim",
  "metadata": {
    "name": "session-b",
    "namespace": "volundr"
  },
  "spec": {
    "accessModes": [
      "ReadWriteMany"
    ],
    "resources": {
      "requests": {
        "storage": "1Gi"
      }
    },
    "storageClassName": "shared-files"
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "name": "session-a",
    "namespace": "volundr"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "session",
        "session": "a"
      }
    },
    "strategy": {
      "type": "Recreate"
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "session",
          "session": "a",
          "user": "ada"
        }
      },
      "spec": {
        "automountServiceAccountToken": false,
        "containers": [
          {
            "image": "volundr-skuld:latest",
            "name": "skuld",
            "ports": [
              {
                "containerPort": 8081,
                "name": "broker"
              }
            ],
            "readinessProbe": {
              "periodSeconds": 2,
              "tcpSocket": {
                "port": "broker"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/session",
                "name": "files"
              },
              {
                "mountPath": "/home/user",
                "name": "home"
              }
            ]
          }
        ],
        "volumes": [
          {
            "name": "files",
            "persistentVolumeClaim": {
              "claimName": "session-a"
            }
          },
          {
            "name": "home",
            "persistentVolumeClaim": {
              "claimName": "home-ada"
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
    "name": "session-b",
    "namespace": "volundr"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "session",
        "session": "b"
      }
    },
    "strategy": {
      "type": "Recreate"
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "session",
          "session": "b",
          "user": "ada"
        }
      },
      "spec": {
        "automountServiceAccountToken": false,
        "containers": [
          {
            "image": "volundr-skuld:latest",
            "name": "skuld",
            "ports": [
              {
                "containerPort": 8081,
                "name": "broker"
              }
            ],
            "readinessProbe": {
              "periodSeconds": 2,
              "tcpSocket": {
                "port": "broker"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/session",
                "name": "files"
              },
              {
                "mountPath": "/home/user",
                "name": "home"
              }
            ]
          }
        ],
        "volumes": [
          {
            "name": "files",
            "persistentVolumeClaim": {
              "claimName": "session-b"
            }
          },
          {
            "name": "home",
            "persistentVolumeClaim": {
              "claimName": "home-ada"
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
    "name": "volundr",
    "namespace": "volundr"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "volundr"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "volundr"
        }
      },
      "spec": {
        "containers": [
          {
            "env": [
              {
                "name": "DATABASE_USERNAME",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "username",
                    "name": "volundr-db"
                  }
                }
              },
              {
                "name": "DATABASE_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "password",
                    "name": "volundr-db"
                  }
                }
              },
              {
                "name": "ANTHROPIC_API_KEY",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "api-key",
                    "name": "volundr-anthropic-api"
                  }
                }
              }
            ],
            "envFrom": [
              {
                "configMapRef": {
                  "name": "volundr"
                }
              }
            ],
            "image": "volundr-api:latest",
            "livenessProbe": {
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "initialDelaySeconds": 5,
              "periodSeconds": 10
            },
            "name": "volundr",
            "ports": [
              {
                "containerPort": 8080,
                "name": "http"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/health",
                "port": "http"
              },
              "periodSeconds": 2
            }
          }
        ],
        "initContainers": [
          {
            "env": [
              {
                "name": "DATABASE_USERNAME",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "username",
                    "name": "volundr-db"
                  }
                }
              },
              {
                "name": "DATABASE_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "password",
                    "name": "volundr-db"
                  }
                }
              },
              {
                "name": "DATABASE_URL",
                "value": "postgresql://$(DATABASE_USERNAME):$(DATABASE_PASSWORD)@postgres:5432/volundr"
              }
            ],
            "envFrom": [
              {
                "configMapRef": {
                  "name": "volundr"
                }
              }
            ],
            "image": "volundr-migrations:latest",
            "name": "migrations"
          }
        ],
        "serviceAccountName": "volundr"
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
    "namespace": "volundr"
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
                "name": "POSTGRES_DB",
                "value": "volundr"
              },
              {
                "name": "PGDATA",
                "value": "/var/lib/postgresql/data/pgdata"
              },
              {
                "name": "POSTGRES_USER",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "username",
                    "name": "volundr-db"
                  }
                }
              },
              {
                "name": "POSTGRES_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "password",
                    "name": "volundr-db"
                  }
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
              "periodSeconds": 2,
              "tcpSocket": {
                "port": "postgres"
              }
            },
            "resources": {
              "limits": {
                "cpu": "1",
                "memory": "512Mi"
              },
              "requests": {
                "cpu": "100m",
                "memory": "128Mi"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/var/lib/postgresql/data",
                "name": "data"
              }
            ]
          }
        ]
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
  "apiVersion": "networking.k8s.io/v1",
  "kind": "Ingress",
  "metadata": {
    "annotations": {
      "nginx.ingress.kubernetes.io/proxy-buffering": "off",
      "nginx.ingress.kubernetes.io/proxy-read-timeout": "3600"
    },
    "name": "volundr",
    "namespace": "volundr"
  },
  "spec": {
    "ingressClassName": "nginx",
    "rules": [
      {
        "host": "volundr.example.com",
        "http": {
          "paths": [
            {
              "backend": {
                "service": {
                  "name": "volundr",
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
