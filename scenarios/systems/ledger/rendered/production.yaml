---
{
  "apiVersion": "v1",
  "kind": "ServiceAccount",
  "metadata": {
    "name": "postgres",
    "namespace": "ledger"
  }
}
---
{
  "apiVersion": "rbac.authorization.k8s.io/v1",
  "kind": "Role",
  "metadata": {
    "name": "postgres",
    "namespace": "ledger"
  },
  "rules": [
    {
      "apiGroups": [
        ""
      ],
      "resources": [
        "pods"
      ],
      "verbs": [
        "get",
        "patch"
      ]
    }
  ]
}
---
{
  "apiVersion": "rbac.authorization.k8s.io/v1",
  "kind": "RoleBinding",
  "metadata": {
    "name": "postgres",
    "namespace": "ledger"
  },
  "roleRef": {
    "apiGroup": "rbac.authorization.k8s.io",
    "kind": "Role",
    "name": "postgres"
  },
  "subjects": [
    {
      "kind": "ServiceAccount",
      "name": "postgres",
      "namespace": "ledger"
    }
  ]
}
---
{
  "apiVersion": "v1",
  "data": {
    "patroni.yml": "scope: ledger\netcd3:\n  hosts: [etcd-0.etcd:2379, etcd-1.etcd:2379, etcd-2.etcd:2379]\nrestapi:\n  listen: 0.0.0.0:8008\nbootstrap:\n  dcs:\n    # The primary's lease. Without it another one takes over.\n    ttl: 20\n    loop_wait: 5\n    retry_timeout: 5\n    # What is confirmed is on a replica, too.\n    synchronous_mode: true\n    postgresql:\n      use_pg_rewind: true\n      parameters:\n        max_connections: 100\n        shared_buffers: 32MB\n  initdb:\n    - encoding: UTF8\n    - locale: C.UTF-8\n    - data-checksums\n  pg_hba:\n    - local all all trust\n    - host all all all scram-sha-256\n    - host replication all all scram-sha-256\npostgresql:\n  listen: 0.0.0.0:5432\n  data_dir: /home/postgres/pgdata/data\n  pgpass: /tmp/pgpass\n  authentication:\n    superuser: {username: postgres}\n    replication: {username: standby}\n  callbacks:\n    on_start: python3 /etc/patroni/role.py\n    on_role_change: python3 /etc/patroni/role.py\n",
    "role.py": "\"\"\"Labels this pod with its role, by which the Service of the primary finds it. Patroni calls it with an event and the role.\"\"\"\nimport json\nimport os\nimport ssl\nimport sys\nimport urllib.request\n\nACCOUNT = \"/var/run/secrets/kubernetes.io/serviceaccount\"\nROLE = \"primary\" if sys.argv[2] in (\"master\", \"primary\") else \"replica\"\n\nhost, port = os.environ[\"KUBERNETES_SERVICE_HOST\"], os.environ[\"KUBERNETES_SERVICE_PORT\"]\npod = \"/api/v1/namespaces/{POD_NAMESPACE}/pods/{POD_NAME}\".format(**os.environ)\nwith open(ACCOUNT + \"/token\") as file:\n    token = file.read()\nrequest = urllib.request.Request(\n    \"https://{}:{}{}\".format(\"[%s]\" % host if \":\" in host else host, port, pod),\n    data=json.dumps({\"metadata\": {\"labels\": {\"role\": ROLE}}}).encode(),\n    headers={\"Authorization\": \"Bearer \" + token, \"Content-Type\": \"application/merge-patch+json\"},\n    method=\"PATCH\",\n)\nurllib.request.urlopen(request, timeout=10, context=ssl.create_default_context(cafile=ACCOUNT + \"/ca.crt\")).read()\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "patroni-tfm7t2f76f",
    "namespace": "ledger"
  }
}
---
{
  "apiVersion": "v1",
  "data": {
    "pgbouncer.ini": "[databases]\n* = host=postgres-primary port=5432\n\n[pgbouncer]\nlisten_addr = 0.0.0.0\nlisten_port = 5432\nauth_type = scram-sha-256\nauth_file = /etc/pgbouncer-users/userlist.txt\npool_mode = transaction\ndefault_pool_size = 10\nmax_client_conn = 200\nignore_startup_parameters = extra_float_digits\n; A primary that is lost is not waited for longer than another one takes to be there.\nserver_connect_timeout = 2\nserver_login_retry = 1\nunix_socket_dir =\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "pgbouncer-2f5m58d89b",
    "namespace": "ledger"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Secret",
  "metadata": {
    "name": "postgres",
    "namespace": "ledger"
  },
  "stringData": {
    "replication": "only-for-tests-too",
    "superuser": "only-for-tests",
    "userlist.txt": "\"postgres\" \"only-for-tests\"\n"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "pgbouncer"
    },
    "name": "database",
    "namespace": "ledger"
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
      "app": "pgbouncer"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "etcd"
    },
    "name": "etcd",
    "namespace": "ledger"
  },
  "spec": {
    "clusterIP": "None",
    "ports": [
      {
        "name": "client",
        "port": 2379
      },
      {
        "name": "peer",
        "port": 2380
      }
    ],
    "publishNotReadyAddresses": true,
    "selector": {
      "app": "etcd"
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
    "name": "postgres-members",
    "namespace": "ledger"
  },
  "spec": {
    "clusterIP": "None",
    "ports": [
      {
        "name": "postgres",
        "port": 5432
      },
      {
        "name": "patroni",
        "port": 8008
      }
    ],
    "publishNotReadyAddresses": true,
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
      "app": "postgres"
    },
    "name": "postgres-primary",
    "namespace": "ledger"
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
      "app": "postgres",
      "role": "primary"
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "labels": {
      "app": "pgbouncer"
    },
    "name": "pgbouncer",
    "namespace": "ledger"
  },
  "spec": {
    "replicas": 2,
    "selector": {
      "matchLabels": {
        "app": "pgbouncer"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "pgbouncer"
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
                      "app": "pgbouncer"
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
            "args": [
              "pgbouncer",
              "/etc/pgbouncer/pgbouncer.ini"
            ],
            "image": "edoburu/pgbouncer:1.18.0",
            "lifecycle": {
              "preStop": {
                "exec": {
                  "command": [
                    "sleep",
                    "5"
                  ]
                }
              }
            },
            "name": "pgbouncer",
            "ports": [
              {
                "containerPort": 5432,
                "name": "postgres"
              }
            ],
            "readinessProbe": {
              "periodSeconds": 3,
              "tcpSocket": {
                "port": "postgres"
              }
            },
            "resources": {
              "limits": {
                "memory": "128Mi"
              },
              "requests": {
                "cpu": "50m",
                "memory": "32Mi"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/pgbouncer",
                "name": "config"
              },
              {
                "mountPath": "/etc/pgbouncer-users",
                "name": "users"
              }
            ]
          }
        ],
        "securityContext": {
          "runAsGroup": 70,
          "runAsNonRoot": true,
          "runAsUser": 70
        },
        "volumes": [
          {
            "configMap": {
              "name": "pgbouncer-2f5m58d89b"
            },
            "name": "config"
          },
          {
            "name": "users",
            "secret": {
              "items": [
                {
                  "key": "userlist.txt",
                  "path": "userlist.txt"
                }
              ],
              "secretName": "postgres"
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
    "labels": {
      "app": "etcd"
    },
    "name": "etcd",
    "namespace": "ledger"
  },
  "spec": {
    "podManagementPolicy": "Parallel",
    "replicas": 3,
    "selector": {
      "matchLabels": {
        "app": "etcd"
      }
    },
    "serviceName": "etcd",
    "template": {
      "metadata": {
        "labels": {
          "app": "etcd"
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
                      "app": "etcd"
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
            "command": [
              "/usr/local/bin/etcd",
              "--name=$(POD_NAME)",
              "--data-dir=/var/lib/etcd/data",
              "--listen-client-urls=http://0.0.0.0:2379",
              "--advertise-client-urls=http://$(POD_NAME).etcd:2379",
              "--listen-peer-urls=http://0.0.0.0:2380",
              "--initial-advertise-peer-urls=http://$(POD_NAME).etcd:2380",
              "--initial-cluster=etcd-0=http://etcd-0.etcd:2380,etcd-1=http://etcd-1.etcd:2380,etcd-2=http://etcd-2.etcd:2380",
              "--initial-cluster-token=ledger"
            ],
            "env": [
              {
                "name": "POD_NAME",
                "valueFrom": {
                  "fieldRef": {
                    "fieldPath": "metadata.name"
                  }
                }
              }
            ],
            "image": "quay.io/coreos/etcd:v3.5.15",
            "name": "etcd",
            "ports": [
              {
                "containerPort": 2379,
                "name": "client"
              },
              {
                "containerPort": 2380,
                "name": "peer"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/health",
                "port": "client"
              },
              "periodSeconds": 3
            },
            "resources": {
              "limits": {
                "memory": "256Mi"
              },
              "requests": {
                "cpu": "50m",
                "memory": "64Mi"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/var/lib/etcd",
                "name": "data"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 1000,
          "runAsGroup": 1000,
          "runAsNonRoot": true,
          "runAsUser": 1000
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
  "apiVersion": "apps/v1",
  "kind": "StatefulSet",
  "metadata": {
    "labels": {
      "app": "postgres"
    },
    "name": "postgres",
    "namespace": "ledger"
  },
  "spec": {
    "podManagementPolicy": "Parallel",
    "replicas": 3,
    "selector": {
      "matchLabels": {
        "app": "postgres"
      }
    },
    "serviceName": "postgres-members",
    "template": {
      "metadata": {
        "labels": {
          "app": "postgres"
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
                      "app": "postgres"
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
            "args": [
              "python3 /etc/patroni/role.py on_start replica || exit 1\npatroni /etc/patroni/patroni.yml &\ntrap 'kill $!; wait $!; exit $?' TERM\nwait $!\n"
            ],
            "command": [
              "sh",
              "-c"
            ],
            "env": [
              {
                "name": "POD_NAME",
                "valueFrom": {
                  "fieldRef": {
                    "fieldPath": "metadata.name"
                  }
                }
              },
              {
                "name": "POD_NAMESPACE",
                "valueFrom": {
                  "fieldRef": {
                    "fieldPath": "metadata.namespace"
                  }
                }
              },
              {
                "name": "POD_IP",
                "valueFrom": {
                  "fieldRef": {
                    "fieldPath": "status.podIP"
                  }
                }
              },
              {
                "name": "PATRONI_NAME",
                "value": "$(POD_NAME)"
              },
              {
                "name": "PATRONI_RESTAPI_CONNECT_ADDRESS",
                "value": "$(POD_IP):8008"
              },
              {
                "name": "PATRONI_POSTGRESQL_CONNECT_ADDRESS",
                "value": "$(POD_IP):5432"
              },
              {
                "name": "PATRONI_SUPERUSER_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "superuser",
                    "name": "postgres"
                  }
                }
              },
              {
                "name": "PATRONI_REPLICATION_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "replication",
                    "name": "postgres"
                  }
                }
              }
            ],
            "image": "patroni:3.0.2",
            "name": "postgres",
            "ports": [
              {
                "containerPort": 5432,
                "name": "postgres"
              },
              {
                "containerPort": 8008,
                "name": "patroni"
              }
            ],
            "readinessProbe": {
              "httpGet": {
                "path": "/readiness",
                "port": "patroni"
              },
              "periodSeconds": 3
            },
            "resources": {
              "limits": {
                "memory": "512Mi"
              },
              "requests": {
                "cpu": "100m",
                "memory": "128Mi"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/etc/patroni",
                "name": "config"
              },
              {
                "mountPath": "/home/postgres/pgdata",
                "name": "data"
              }
            ]
          }
        ],
        "securityContext": {
          "fsGroup": 999,
          "runAsGroup": 999,
          "runAsNonRoot": true,
          "runAsUser": 999
        },
        "serviceAccountName": "postgres",
        "terminationGracePeriodSeconds": 60,
        "volumes": [
          {
            "configMap": {
              "name": "patroni-tfm7t2f76f"
            },
            "name": "config"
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
    "name": "etcd",
    "namespace": "ledger"
  },
  "spec": {
    "maxUnavailable": 1,
    "selector": {
      "matchLabels": {
        "app": "etcd"
      }
    }
  }
}
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "name": "pgbouncer",
    "namespace": "ledger"
  },
  "spec": {
    "maxUnavailable": 1,
    "selector": {
      "matchLabels": {
        "app": "pgbouncer"
      }
    }
  }
}
---
{
  "apiVersion": "policy/v1",
  "kind": "PodDisruptionBudget",
  "metadata": {
    "name": "postgres",
    "namespace": "ledger"
  },
  "spec": {
    "maxUnavailable": 1,
    "selector": {
      "matchLabels": {
        "app": "postgres"
      }
    }
  }
}
