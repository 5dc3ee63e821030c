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
    "session.yaml": "apiVersion: api.cerbos.dev/v1\nresourcePolicy:\n  resource: session\n  version: default\n  rules:\n    - actions: [\"*\"]\n      effect: EFFECT_ALLOW\n      roles: [admin]\n    - actions: [\"*\"]\n      effect: EFFECT_ALLOW\n      roles: [user]\n      condition:\n        match:\n          expr: request.resource.attr.owner == request.principal.id\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "cerbos",
    "namespace": "volundr"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "AUTHORIZATION_ADAPTER": "CerbosAuthorizationAdapter",
    "CERBOS_ADDRESS": "cerbos:3593",
    "CORS_ORIGINS": "https://volundr.example.com",
    "CREDENTIAL_STORE": "infisical",
    "DATABASE_HOST": "postgres",
    "DATABASE_MAX_POOL_SIZE": "8",
    "DATABASE_NAME": "volundr",
    "DATABASE_PORT": "5432",
    "EVENTS_URL": "redis://events:6379",
    "IDENTITY_ADAPTER": "EnvoyHeaderIdentityAdapter",
    "INFISICAL_ADDRESS": "https://infisical.example.com",
    "LOG_FORMAT": "json",
    "OTEL_EXPORTER_OTLP_ENDPOINT": "https://telemetry.example.com",
    "SECRET_INJECTION": "csi",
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
  "data": {
    "envoy.yaml": "static_resources:\n  listeners:\n    - name: api\n      address:\n        socket_address: {address: 0.0.0.0, port_value: 8000}\n      filter_chains:\n        - filters:\n            - name: envoy.filters.network.http_connection_manager\n              typed_config:\n                \"@type\": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager\n                stat_prefix: api\n                # Streams of session states have pauses.\n                stream_idle_timeout: 0s\n                route_config:\n                  virtual_hosts:\n                    - name: api\n                      domains: [\"*\"]\n                      routes:\n                        - match: {prefix: /}\n                          route: {cluster: api, timeout: 0s}\n                http_filters:\n                  - name: envoy.filters.http.jwt_authn\n                    typed_config:\n                      \"@type\": type.googleapis.com/envoy.extensions.filters.http.jwt_authn.v3.JwtAuthentication\n                      providers:\n                        issuer:\n                          issuer: https://login.example.com\n                          audiences: [volundr]\n                          remote_jwks:\n                            http_uri:\n                              uri: https://login.example.com/keys\n                              cluster: issuer\n                              timeout: 5s\n                          claim_to_headers:\n                            - {header_name: x-auth-user-id, claim_name: sub}\n                            - {header_name: x-auth-roles, claim_name: roles}\n                      rules:\n                        - match: {path: /health}\n                        - match: {prefix: /}\n                          requires: {provider_name: issuer}\n                  - name: envoy.filters.http.router\n                    typed_config:\n                      \"@type\": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router\n  clusters:\n    - name: api\n      type: STATIC\n      load_assignment:\n        cluster_name: api\n        endpoints:\n          - lb_endpoints:\n              - endpoint:\n                  address:\n                    socket_address: {address: 127.0.0.1, port_value: 8080}\n    - name: issuer\n      type: LOGICAL_DNS\n      load_assignment:\n        cluster_name: issuer\n        endpoints:\n          - lb_endpoints:\n              - endpoint:\n                  address:\n                    socket_address: {address: login.example.com, port_value: 443}\n      transport_socket:\n        name: envoy.transport_sockets.tls\n        typed_config:\n          \"@type\": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext\n          sni: login.example.com\n          common_tls_context:\n            validation_context:\n              trusted_ca: {filename: /etc/ssl/certs/ca-certificates.crt}\n              match_typed_subject_alt_names:\n                - san_type: DNS\n                  matcher: {exact: login.example.com}\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "volundr-envoy",
    "namespace": "volundr"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "cerbos",
    "namespace": "volundr"
  },
  "spec": {
    "ports": [
      {
        "name": "http",
        "port": 3592,
        "targetPort": "http"
      },
      {
        "name": "grpc",
        "port": 3593,
        "targetPort": "grpc"
      }
    ],
    "selector": {
      "app": "cerbos"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "events",
    "namespace": "volundr"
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
      "app": "events"
    }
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
        "port": 8000,
        "targetPort": "envoy"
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
    "name": "cerbos",
    "namespace": "volundr"
  },
  "spec": {
    "replicas": 2,
    "selector": {
      "matchLabels": {
        "app": "cerbos"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "cerbos"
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
                      "app": "cerbos"
                    }
                  },
                  "topologyKey": "kubernetes.io/hostname"
                },
                "weight": 100
              }
            ]
          }
        },
        "automountServiceAccountToken": false,
        "containers": [
          {
            "image": "cerbos/cerbos:0.44.0",
            "name": "cerbos",
            "ports": [
              {
                "containerPort": 3592,
                "name": "http"
              },
              {
                "containerPort": 3593,
                "name": "grpc"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/_cerbos/health",
                "port": "http"
              },
              "periodSeconds": 2
            },
            "resources": {
              "limits": {
                "cpu": "500m",
                "memory": "256Mi"
              },
              "requests": {
                "cpu": "50m",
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
                "mountPath": "/policies",
                "name": "policies",
                "readOnly": true
              },
              {
                "mountPath": "/tmp",
                "name": "tmp"
              }
            ]
          }
        ],
        "securityContext": {
          "runAsGroup": 10004,
          "runAsNonRoot": true,
          "runAsUser": 10004,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "volumes": [
          {
            "configMap": {
              "name": "cerbos"
            },
            "name": "policies"
          },
          {
            "emptyDir": {},
            "name": "tmp"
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
    "name": "events",
    "namespace": "volundr"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "events"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "events"
        }
      },
      "spec": {
        "automountServiceAccountToken": false,
        "containers": [
          {
            "args": [
              "--save",
              "",
              "--appendonly",
              "no"
            ],
            "image": "redis:7.4",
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
            "resources": {
              "limits": {
                "cpu": "500m",
                "memory": "128Mi"
              },
              "requests": {
                "cpu": "50m",
                "memory": "32Mi"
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
            }
          }
        ],
        "securityContext": {
          "runAsGroup": 10003,
          "runAsNonRoot": true,
          "runAsUser": 10003,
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
            "resources": {
              "limits": {
                "cpu": "1",
                "memory": "1Gi"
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
              },
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/tmp",
                "name": "tmp"
              },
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
        "securityContext": {
          "fsGroup": 10002,
          "runAsGroup": 10002,
          "runAsNonRoot": true,
          "runAsUser": 10002,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "volumes": [
          {
            "emptyDir": {},
            "name": "tmp"
          },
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
            "resources": {
              "limits": {
                "cpu": "1",
                "memory": "1Gi"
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
              },
              "readOnlyRootFilesystem": true
            },
            "volumeMounts": [
              {
                "mountPath": "/tmp",
                "name": "tmp"
              },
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
        "securityContext": {
          "fsGroup": 10002,
          "runAsGroup": 10002,
          "runAsNonRoot": true,
          "runAsUser": 10002,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "volumes": [
          {
            "emptyDir": {},
            "name": "tmp"
          },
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
    "selector": {
      "matchLabels": {
        "app": "volundr"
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
          "app": "volundr"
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
                      "app": "volundr"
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
                "name": "GITHUB_TOKEN",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "github-token",
                    "name": "volundr-git"
                  }
                }
              },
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
            "lifecycle": {
              "preStop": {
                "sleep": {
                  "seconds": 5
                }
              }
            },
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
            },
            "resources": {
              "limits": {
                "cpu": "1",
                "memory": "512Mi"
              },
              "requests": {
                "cpu": "200m",
                "memory": "128Mi"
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
                "mountPath": "/tmp",
                "name": "tmp"
              }
            ]
          },
          {
            "args": [
              "--config-path",
              "/etc/envoy/envoy.yaml"
            ],
            "image": "envoyproxy/envoy:v1.40-latest",
            "lifecycle": {
              "preStop": {
                "sleep": {
                  "seconds": 5
                }
              }
            },
            "name": "envoy",
            "ports": [
              {
                "containerPort": 8000,
                "name": "envoy"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/health",
                "port": "envoy"
              },
              "periodSeconds": 2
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
                "mountPath": "/etc/envoy",
                "name": "envoy",
                "readOnly": true
              }
            ]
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
            "name": "migrations",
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
            }
          }
        ],
        "securityContext": {
          "fsGroup": 10001,
          "runAsGroup": 10001,
          "runAsNonRoot": true,
          "runAsUser": 10001,
          "seccompProfile": {
            "type": "RuntimeDefault"
          }
        },
        "serviceAccountName": "volundr",
        "volumes": [
          {
            "emptyDir": {},
            "name": "tmp"
          },
          {
            "configMap": {
              "name": "volundr-envoy"
            },
            "name": "envoy"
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
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "name": "cerbos",
    "namespace": "volundr"
  },
  "spec": {
    "minAvailable": 1,
    "selector": {
      "matchLabels": {
        "app": "cerbos"
      }
    }
  }
}
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "name": "volundr",
    "namespace": "volundr"
  },
  "spec": {
    "minAvailable": 1,
    "selector": {
      "matchLabels": {
        "app": "volundr"
      }
    }
  }
}
---
{
  "apiVersion": "autoscaling/v2",
  "kind": "HorizontalPodAutoscaler",
  "metadata": {
    "name": "volundr",
    "namespace": "volundr"
  },
  "spec": {
    "maxReplicas": 8,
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
      }
    ],
    "minReplicas": 2,
    "scaleTargetRef": {
      "apiVersion": "apps/v1",
      "kind": "Deployment",
      "name": "volundr"
    }
  }
}
---
{
  "apiVersion": "gateway.envoyproxy.io/v1alpha1",
  "kind": "SecurityPolicy",
  "metadata": {
    "name": "sessions",
    "namespace": "volundr"
  },
  "spec": {
    "jwt": {
      "providers": [
        {
          "audiences": [
            "volundr"
          ],
          "claimToHeaders": [
            {
              "claim": "sub",
              "header": "x-auth-user-id"
            }
          ],
          "issuer": "https://login.example.com",
          "name": "issuer",
          "remoteJWKS": {
            "uri": "https://login.example.com/keys"
          }
        }
      ]
    },
    "targetRefs": [
      {
        "group": "gateway.networking.k8s.io",
        "kind": "Gateway",
        "name": "sessions"
      }
    ]
  }
}
---
{
  "apiVersion": "gateway.networking.k8s.io/v1",
  "kind": "Gateway",
  "metadata": {
    "name": "sessions",
    "namespace": "volundr"
  },
  "spec": {
    "gatewayClassName": "envoy",
    "listeners": [
      {
        "hostname": "sessions.example.com",
        "name": "https",
        "port": 443,
        "protocol": "HTTPS",
        "tls": {
          "certificateRefs": [
            {
              "name": "volundr-tls"
            }
          ]
        }
      }
    ]
  }
}
---
{
  "apiVersion": "gateway.networking.k8s.io/v1",
  "kind": "HTTPRoute",
  "metadata": {
    "labels": {
      "app": "session"
    },
    "name": "session-a",
    "namespace": "volundr"
  },
  "spec": {
    "parentRefs": [
      {
        "name": "sessions"
      }
    ],
    "rules": [
      {
        "backendRefs": [
          {
            "name": "session-a",
            "port": 8081
          }
        ],
        "matches": [
          {
            "path": {
              "type": "PathPrefix",
              "value": "/a"
            }
          }
        ]
      }
    ]
  }
}
---
{
  "apiVersion": "gateway.networking.k8s.io/v1",
  "kind": "HTTPRoute",
  "metadata": {
    "labels": {
      "app": "session"
    },
    "name": "session-b",
    "namespace": "volundr"
  },
  "spec": {
    "parentRefs": [
      {
        "name": "sessions"
      }
    ],
    "rules": [
      {
        "backendRefs": [
          {
            "name": "session-b",
            "port": 8081
          }
        ],
        "matches": [
          {
            "path": {
              "type": "PathPrefix",
              "value": "/b"
            }
          }
        ]
      }
    ]
  }
}
---
{
  "apiVersion": "kyverno.io/v1",
  "kind": "ClusterPolicy",
  "metadata": {
    "name": "volundr-claims"
  },
  "spec": {
    "background": false,
    "rules": [
      {
        "match": {
          "any": [
            {
              "resources": {
                "kinds": [
                  "Pod"
                ],
                "namespaces": [
                  "volundr"
                ]
              }
            }
          ]
        },
        "name": "own-claims-only",
        "validate": {
          "failureAction": "Enforce",
          "foreach": [
            {
              "deny": {
                "conditions": {
                  "all": [
                    {
                      "key": "{{ element }}",
                      "operator": "AnyIn",
                      "value": [
                        "session-*",
                        "home-*"
                      ]
                    },
                    {
                      "key": "{{ element }}",
                      "operator": "AnyNotIn",
                      "value": [
                        "session-{{ request.object.metadata.labels.session || 'none' }}",
                        "home-{{ request.object.metadata.labels.user || 'none' }}"
                      ]
                    }
                  ]
                }
              },
              "list": "request.object.spec.volumes[?persistentVolumeClaim].persistentVolumeClaim.claimName"
            }
          ],
          "message": "A pod may not mount the files of another session or the home of another user."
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
    ],
    "tls": [
      {
        "hosts": [
          "volundr.example.com"
        ],
        "secretName": "volundr-tls"
      }
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "cerbos",
    "namespace": "volundr"
  },
  "spec": {
    "ingress": [
      {
        "from": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "volundr"
              }
            }
          }
        ],
        "ports": [
          {
            "port": "grpc",
            "protocol": "TCP"
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "cerbos"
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
    "name": "events",
    "namespace": "volundr"
  },
  "spec": {
    "ingress": [
      {
        "from": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "volundr"
              }
            }
          }
        ],
        "ports": [
          {
            "port": "redis",
            "protocol": "TCP"
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "events"
      }
    },
    "policyTypes": [
      "Ingress",
      "Egress"
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "session",
    "namespace": "volundr"
  },
  "spec": {
    "egress": [
      {
        "ports": [
          {
            "port": "envoy",
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "podSelector": {
              "matchLabels": {
                "app": "volundr"
              }
            }
          }
        ]
      },
      {
        "ports": [
          {
            "port": 53,
            "protocol": "UDP"
          },
          {
            "port": 53,
            "protocol": "TCP"
          }
        ],
        "to": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "kube-system"
              }
            },
            "podSelector": {
              "matchLabels": {
                "k8s-app": "kube-dns"
              }
            }
          }
        ]
      },
      {
        "to": [
          {
            "ipBlock": {
              "cidr": "0.0.0.0/0",
              "except": [
                "10.0.0.0/8",
                "100.64.0.0/10",
                "169.254.0.0/16",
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
                "kubernetes.io/metadata.name": "envoy-gateway-system"
              }
            },
            "podSelector": {
              "matchLabels": {
                "gateway.envoyproxy.io/owning-gateway-name": "sessions",
                "gateway.envoyproxy.io/owning-gateway-namespace": "volundr"
              }
            }
          },
          {
            "podSelector": {
              "matchLabels": {
                "app": "volundr"
              }
            }
          }
        ],
        "ports": [
          {
            "port": "broker",
            "protocol": "TCP"
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "session"
      }
    },
    "policyTypes": [
      "Ingress",
      "Egress"
    ]
  }
}
---
{
  "apiVersion": "networking.k8s.io/v1",
  "kind": "NetworkPolicy",
  "metadata": {
    "name": "volundr",
    "namespace": "volundr"
  },
  "spec": {
    "ingress": [
      {
        "from": [
          {
            "namespaceSelector": {
              "matchLabels": {
                "kubernetes.io/metadata.name": "ingress-nginx"
              }
            },
            "podSelector": {
              "matchLabels": {
                "app.kubernetes.io/component": "controller",
                "app.kubernetes.io/name": "ingress-nginx"
              }
            }
          },
          {
            "podSelector": {
              "matchLabels": {
                "app": "session"
              }
            }
          }
        ],
        "ports": [
          {
            "port": "envoy",
            "protocol": "TCP"
          }
        ]
      }
    ],
    "podSelector": {
      "matchLabels": {
        "app": "volundr"
      }
    },
    "policyTypes": [
      "Ingress"
    ]
  }
}
