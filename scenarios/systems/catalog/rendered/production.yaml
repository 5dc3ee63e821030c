---
{
  "apiVersion": "v1",
  "data": {
    "dump.sh": "# Writes a dump, which gets its name only once it is complete.\nset -euo pipefail\ntrap 'rm -f /dumps/partial' EXIT\nmariadb-dump --host=mariadb --user=catalog --single-transaction catalog | gzip > /dumps/partial\nmv /dumps/partial \"/dumps/catalog-$(date -u +%Y%m%dT%H%M%SZ).sql.gz\"\n",
    "restore.sh": "# Restores the dump of the time BACKUP, if it is intact.\nset -euo pipefail\ngzip --test \"/dumps/catalog-$BACKUP.sql.gz\"\ngunzip --stdout \"/dumps/catalog-$BACKUP.sql.gz\" | mariadb --host=mariadb --user=catalog catalog\n",
    "server.sh": "# Starts the server with the given options. The first start initialises its directory; an interrupted one begins again.\nset -eu\ndata=/var/lib/mysql/data\nif [ ! -d \"$data\" ]; then\n  rm -rf \"$data.new\"\n  mariadb-install-db --no-defaults --datadir=\"$data.new\" --skip-test-db --skip-name-resolve --innodb-log-file-size=8M\n  mv \"$data.new\" \"$data\"\n  sync -f \"$data\"\nfi\ncat > /tmp/accounts.sql << SQL\nCREATE DATABASE IF NOT EXISTS catalog;\nCREATE USER IF NOT EXISTS catalog IDENTIFIED BY '$MARIADB_PASSWORD';\nGRANT ALL ON catalog.* TO catalog;\nSQL\nexec mariadbd --no-defaults --datadir=\"$data\" --socket=/tmp/mariadb.sock --pid-file=/tmp/mariadb.pid --init-file=/tmp/accounts.sql \\\n  --skip-name-resolve --innodb-log-file-size=8M \"$@\"\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "catalog-scripts-cf9c5mcc29",
    "namespace": "catalog"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "name": "mariadb",
    "namespace": "catalog"
  },
  "spec": {
    "ports": [
      {
        "name": "mysql",
        "port": 3306
      }
    ],
    "selector": {
      "app": "mariadb"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "PersistentVolumeClaim",
  "metadata": {
    "name": "catalog-dumps",
    "namespace": "catalog"
  },
  "spec": {
    "accessModes": [
      "ReadWriteMany"
    ],
    "resources": {
      "requests": {
        "storage": "1Gi"
      }
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "StatefulSet",
  "metadata": {
    "name": "mariadb",
    "namespace": "catalog"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "mariadb"
      }
    },
    "serviceName": "mariadb",
    "template": {
      "metadata": {
        "labels": {
          "app": "mariadb"
        }
      },
      "spec": {
        "automountServiceAccountToken": false,
        "containers": [
          {
            "args": [
              "--innodb-flush-log-at-trx-commit=1"
            ],
            "command": [
              "bash",
              "/scripts/server.sh"
            ],
            "env": [
              {
                "name": "MARIADB_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "password",
                    "name": "mariadb"
                  }
                }
              }
            ],
            "image": "mariadb:10.11",
            "name": "mariadb",
            "ports": [
              {
                "containerPort": 3306,
                "name": "mysql"
              }
            ],
            "readinessProbe": {
              "exec": {
                "command": [
                  "sh",
                  "-c",
                  "MYSQL_PWD=$MARIADB_PASSWORD mariadb --host=127.0.0.1 --user=catalog --execute=\"SELECT 1\" catalog"
                ]
              },
              "periodSeconds": 2,
              "timeoutSeconds": 5
            },
            "resources": {
              "limits": {
                "memory": "1Gi"
              },
              "requests": {
                "cpu": "100m",
                "memory": "256Mi"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/var/lib/mysql",
                "name": "data"
              },
              {
                "mountPath": "/scripts",
                "name": "scripts"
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
        "volumes": [
          {
            "configMap": {
              "name": "catalog-scripts-cf9c5mcc29"
            },
            "name": "scripts"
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
  "apiVersion": "batch/v1",
  "kind": "CronJob",
  "metadata": {
    "name": "catalog-dump",
    "namespace": "catalog"
  },
  "spec": {
    "concurrencyPolicy": "Forbid",
    "jobTemplate": {
      "spec": {
        "backoffLimit": 2,
        "template": {
          "metadata": {
            "labels": {
              "app": "catalog-dump"
            }
          },
          "spec": {
            "automountServiceAccountToken": false,
            "containers": [
              {
                "command": [
                  "bash",
                  "/scripts/dump.sh"
                ],
                "env": [
                  {
                    "name": "MYSQL_PWD",
                    "valueFrom": {
                      "secretKeyRef": {
                        "key": "password",
                        "name": "mariadb"
                      }
                    }
                  }
                ],
                "image": "mariadb:10.11",
                "name": "dump",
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
                    "mountPath": "/scripts",
                    "name": "scripts"
                  },
                  {
                    "mountPath": "/dumps",
                    "name": "dumps"
                  }
                ]
              }
            ],
            "restartPolicy": "Never",
            "securityContext": {
              "fsGroup": 999,
              "runAsGroup": 999,
              "runAsNonRoot": true,
              "runAsUser": 999
            },
            "volumes": [
              {
                "configMap": {
                  "name": "catalog-scripts-cf9c5mcc29"
                },
                "name": "scripts"
              },
              {
                "name": "dumps",
                "persistentVolumeClaim": {
                  "claimName": "catalog-dumps"
                }
              }
            ]
          }
        }
      }
    },
    "schedule": "0 2 * * *"
  }
}
---
{
  "apiVersion": "batch/v1",
  "kind": "CronJob",
  "metadata": {
    "name": "catalog-restore",
    "namespace": "catalog"
  },
  "spec": {
    "concurrencyPolicy": "Forbid",
    "jobTemplate": {
      "spec": {
        "backoffLimit": 0,
        "template": {
          "metadata": {
            "labels": {
              "app": "catalog-restore"
            }
          },
          "spec": {
            "automountServiceAccountToken": false,
            "containers": [
              {
                "command": [
                  "bash",
                  "/scripts/restore.sh"
                ],
                "env": [
                  {
                    "name": "MYSQL_PWD",
                    "valueFrom": {
                      "secretKeyRef": {
                        "key": "password",
                        "name": "mariadb"
                      }
                    }
                  }
                ],
                "image": "mariadb:10.11",
                "name": "restore",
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
                    "mountPath": "/scripts",
                    "name": "scripts"
                  },
                  {
                    "mountPath": "/dumps",
                    "name": "dumps"
                  }
                ]
              }
            ],
            "restartPolicy": "Never",
            "securityContext": {
              "fsGroup": 999,
              "runAsGroup": 999,
              "runAsNonRoot": true,
              "runAsUser": 999
            },
            "volumes": [
              {
                "configMap": {
                  "name": "catalog-scripts-cf9c5mcc29"
                },
                "name": "scripts"
              },
              {
                "name": "dumps",
                "persistentVolumeClaim": {
                  "claimName": "catalog-dumps"
                }
              }
            ]
          }
        }
      }
    },
    "schedule": "0 0 1 1 *",
    "suspend": true
  }
}
