---
{
  "apiVersion": "v1",
  "kind": "Secret",
  "metadata": {
    "name": "db",
    "namespace": "voting"
  },
  "stringData": {
    "password": "only-for-tests",
    "url": "postgresql://postgres:only-for-tests@db/postgres"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "db",
    "namespace": "voting"
  },
  "spec": {
    "ports": [
      {
        "name": "postgres",
        "port": 5432
      }
    ],
    "selector": {
      "app": "db"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "redis",
    "namespace": "voting"
  },
  "spec": {
    "ports": [
      {
        "name": "redis",
        "port": 6379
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
  "kind": "Service",
  "metadata": {
    "name": "result",
    "namespace": "voting"
  },
  "spec": {
    "ports": [
      {
        "name": "http",
        "nodePort": 31001,
        "port": 8081,
        "targetPort": "http"
      }
    ],
    "selector": {
      "app": "result"
    },
    "type": "NodePort"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "vote",
    "namespace": "voting"
  },
  "spec": {
    "ports": [
      {
        "name": "http",
        "nodePort": 31000,
        "port": 8080,
        "targetPort": "http"
      }
    ],
    "selector": {
      "app": "vote"
    },
    "type": "NodePort"
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "labels": {
      "app": "result"
    },
    "name": "result",
    "namespace": "voting"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "result"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "result"
        }
      },
      "spec": {
        "containers": [
          {
            "image": "dockersamples/examplevotingapp_result",
            "name": "result",
            "ports": [
              {
                "containerPort": 80,
                "name": "http"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/",
                "port": "http"
              },
              "periodSeconds": 2,
              "timeoutSeconds": 5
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
    "labels": {
      "app": "vote"
    },
    "name": "vote",
    "namespace": "voting"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "vote"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "vote"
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
                    "key": "url",
                    "name": "db"
                  }
                }
              }
            ],
            "image": "dockersamples/examplevotingapp_vote",
            "name": "vote",
            "ports": [
              {
                "containerPort": 80,
                "name": "http"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/",
                "port": "http"
              },
              "periodSeconds": 2,
              "timeoutSeconds": 5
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
    "labels": {
      "app": "worker"
    },
    "name": "worker",
    "namespace": "voting"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "worker"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "worker"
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
                    "key": "url",
                    "name": "db"
                  }
                }
              }
            ],
            "image": "dockersamples/examplevotingapp_worker",
            "name": "worker"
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
      "app": "db"
    },
    "name": "db",
    "namespace": "voting"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "db"
      }
    },
    "serviceName": "db",
    "template": {
      "metadata": {
        "labels": {
          "app": "db"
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
                    "name": "db"
                  }
                }
              },
              {
                "name": "PGDATA",
                "value": "/var/lib/postgresql/data/votes"
              }
            ],
            "image": "postgres:15-alpine",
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
  "apiVersion": "apps/v1",
  "kind": "StatefulSet",
  "metadata": {
    "labels": {
      "app": "redis"
    },
    "name": "redis",
    "namespace": "voting"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "redis"
      }
    },
    "serviceName": "redis",
    "template": {
      "metadata": {
        "labels": {
          "app": "redis"
        }
      },
      "spec": {
        "containers": [
          {
            "args": [
              "redis-server",
              "--appendonly",
              "yes",
              "--appendfsync",
              "always"
            ],
            "image": "redis:7-alpine",
            "name": "redis",
            "ports": [
              {
                "containerPort": 6379,
                "name": "redis"
              }
            ],
            "readinessProbe": {
              "periodSeconds": 2,
              "tcpSocket": {
                "port": "redis"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/data",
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
