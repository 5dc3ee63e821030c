---
{
  "apiVersion": "v1",
  "data": {
    "archive.sh": "# Archives a file of the write-ahead log: its path, then its name. It gets its name once it is whole, and is never replaced.\nset -eu\narchived=\"/archive/log/$2\"\nif [ -e \"$archived\" ]; then exec cmp -s \"$1\" \"$archived\"; fi\nmkdir -p /archive/log\ncp \"$1\" \"/archive/log/.$2\"\nsync \"/archive/log/.$2\"\nmv \"/archive/log/.$2\" \"$archived\"\n",
    "backup.sh": "# Takes a base backup of the running server. It gets its name once it is whole.\nset -eu\nstamp=$(date -u +%Y%m%dT%H%M%SZ)\npart=\"/archive/.base-$stamp\"\ntrap 'rm -rf \"$part\"' EXIT\npg_basebackup --no-password --checkpoint=fast --format=tar --gzip --wal-method=fetch --pgdata=\"$part\"\nmv \"$part\" \"/archive/base-$stamp\"\necho \"wrote base-$stamp\"\n",
    "pg_hba.conf": "local all all trust\nhost all all all scram-sha-256\nhost replication postgres all scram-sha-256\n",
    "restore.sh": "# Unpacks the base backup BACKUP for the server to take, and tells it to recover to the moment UNTIL from the archived log.\nset -eu\nrestored=/archive/.restored\nrm -rf \"$restored\" /archive/restored\nmkdir -m 0700 \"$restored\"\ntar -xzf \"/archive/base-$BACKUP/base.tar.gz\" -C \"$restored\"\npg_verifybackup --no-parse-wal --manifest-path=\"/archive/base-$BACKUP/backup_manifest\" \"$restored\"\n# An earlier recovery has left its settings.\nsed -i '/^\\(restore_command\\|recovery_target\\)/d' \"$restored/postgresql.auto.conf\"\ncat >> \"$restored/postgresql.auto.conf\" << END\nrestore_command = 'cp \"/archive/log/%f\" \"%p\"'\nrecovery_target_time = '$UNTIL'\nrecovery_target_action = 'promote'\nEND\ntouch \"$restored/recovery.signal\"\nmv \"$restored\" /archive/restored\n",
    "take-restored.sh": "# Puts what was restored, where there is something, in the place of the server's data.\nset -eu\n[ -d /archive/restored ] || exit 0\nrm -rf \"$PGDATA.restored\"\ncp -a /archive/restored \"$PGDATA.restored\"\nrm -rf \"$PGDATA\"\nmv \"$PGDATA.restored\" \"$PGDATA\"\nrm -rf /archive/restored\n"
  },
  "kind": "ConfigMap",
  "metadata": {
    "name": "postgres-single-mf8bchbhd5",
    "namespace": "ledger"
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Secret",
  "metadata": {
    "name": "postgres-single",
    "namespace": "ledger"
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
      "app": "postgres-single"
    },
    "name": "postgres-single",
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
      "app": "postgres-single"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "PersistentVolumeClaim",
  "metadata": {
    "name": "postgres-archive",
    "namespace": "ledger"
  },
  "spec": {
    "accessModes": [
      "ReadWriteMany"
    ],
    "resources": {
      "requests": {
        "storage": "2Gi"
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
      "app": "postgres-single"
    },
    "name": "postgres-single",
    "namespace": "ledger"
  },
  "spec": {
    "replicas": 1,
    "selector": {
      "matchLabels": {
        "app": "postgres-single"
      }
    },
    "serviceName": "postgres-single",
    "template": {
      "metadata": {
        "labels": {
          "app": "postgres-single"
        }
      },
      "spec": {
        "automountServiceAccountToken": false,
        "containers": [
          {
            "args": [
              "-c",
              "hba_file=/scripts/pg_hba.conf",
              "-c",
              "archive_mode=on",
              "-c",
              "archive_command=sh /scripts/archive.sh \"%p\" \"%f\"",
              "-c",
              "archive_timeout=60"
            ],
            "env": [
              {
                "name": "PGDATA",
                "value": "/var/lib/postgresql/data/pgdata"
              },
              {
                "name": "POSTGRES_PASSWORD",
                "valueFrom": {
                  "secretKeyRef": {
                    "key": "password",
                    "name": "postgres-single"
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
              "exec": {
                "command": [
                  "sh",
                  "-c",
                  "[ \"$(psql -U postgres -XAtqc \"SELECT pg_is_in_recovery()\")\" = f ]"
                ]
              },
              "periodSeconds": 3,
              "timeoutSeconds": 5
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
                "mountPath": "/scripts",
                "name": "scripts"
              },
              {
                "mountPath": "/var/lib/postgresql/data",
                "name": "data"
              },
              {
                "mountPath": "/archive",
                "name": "archive"
              }
            ]
          }
        ],
        "initContainers": [
          {
            "command": [
              "sh",
              "/scripts/take-restored.sh"
            ],
            "env": [
              {
                "name": "PGDATA",
                "value": "/var/lib/postgresql/data/pgdata"
              }
            ],
            "image": "postgres:15",
            "name": "take-restored",
            "resources": {
              "limits": {
                "memory": "256Mi"
              },
              "requests": {
                "cpu": "50m",
                "memory": "32Mi"
              }
            },
            "volumeMounts": [
              {
                "mountPath": "/scripts",
                "name": "scripts"
              },
              {
                "mountPath": "/var/lib/postgresql/data",
                "name": "data"
              },
              {
                "mountPath": "/archive",
                "name": "archive"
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
        "terminationGracePeriodSeconds": 60,
        "volumes": [
          {
            "configMap": {
              "name": "postgres-single-mf8bchbhd5"
            },
            "name": "scripts"
          },
          {
            "name": "archive",
            "persistentVolumeClaim": {
              "claimName": "postgres-archive"
            }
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
    "name": "postgres-backup",
    "namespace": "ledger"
  },
  "spec": {
    "concurrencyPolicy": "Forbid",
    "jobTemplate": {
      "spec": {
        "backoffLimit": 2,
        "template": {
          "metadata": {
            "labels": {
              "app": "postgres-backup"
            }
          },
          "spec": {
            "automountServiceAccountToken": false,
            "containers": [
              {
                "command": [
                  "sh",
                  "/scripts/backup.sh"
                ],
                "env": [
                  {
                    "name": "PGHOST",
                    "value": "postgres-single"
                  },
                  {
                    "name": "PGUSER",
                    "value": "postgres"
                  },
                  {
                    "name": "PGPASSWORD",
                    "valueFrom": {
                      "secretKeyRef": {
                        "key": "password",
                        "name": "postgres-single"
                      }
                    }
                  }
                ],
                "image": "postgres:15",
                "name": "backup",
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
                    "mountPath": "/archive",
                    "name": "archive"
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
                  "name": "postgres-single-mf8bchbhd5"
                },
                "name": "scripts"
              },
              {
                "name": "archive",
                "persistentVolumeClaim": {
                  "claimName": "postgres-archive"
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
    "name": "postgres-restore",
    "namespace": "ledger"
  },
  "spec": {
    "concurrencyPolicy": "Forbid",
    "jobTemplate": {
      "spec": {
        "backoffLimit": 0,
        "template": {
          "metadata": {
            "labels": {
              "app": "postgres-restore"
            }
          },
          "spec": {
            "automountServiceAccountToken": false,
            "containers": [
              {
                "command": [
                  "sh",
                  "/scripts/restore.sh"
                ],
                "image": "postgres:15",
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
                    "mountPath": "/archive",
                    "name": "archive"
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
                  "name": "postgres-single-mf8bchbhd5"
                },
                "name": "scripts"
              },
              {
                "name": "archive",
                "persistentVolumeClaim": {
                  "claimName": "postgres-archive"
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
