---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "guestbook",
      "tier": "frontend"
    },
    "name": "frontend",
    "namespace": "guestbook"
  },
  "spec": {
    "ports": [
      {
        "port": 80
      }
    ],
    "selector": {
      "app": "guestbook",
      "tier": "frontend"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "redis",
      "role": "follower",
      "tier": "backend"
    },
    "name": "redis-follower",
    "namespace": "guestbook"
  },
  "spec": {
    "ports": [
      {
        "port": 6379
      }
    ],
    "selector": {
      "app": "redis",
      "role": "follower",
      "tier": "backend"
    }
  }
}
---
{
  "apiVersion": "v1",
  "kind": "Service",
  "metadata": {
    "labels": {
      "app": "redis",
      "role": "leader",
      "tier": "backend"
    },
    "name": "redis-leader",
    "namespace": "guestbook"
  },
  "spec": {
    "ports": [
      {
        "port": 6379,
        "targetPort": 6379
      }
    ],
    "selector": {
      "app": "redis",
      "role": "leader",
      "tier": "backend"
    }
  }
}
---
{
  "apiVersion": "apps/v1",
  "kind": "Deployment",
  "metadata": {
    "name": "frontend",
    "namespace": "guestbook"
  },
  "spec": {
    "replicas": 3,
    "selector": {
      "matchLabels": {
        "app": "guestbook",
        "tier": "frontend"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "guestbook",
          "tier": "frontend"
        }
      },
      "spec": {
        "containers": [
          {
            "env": [
              {
                "name": "GET_HOSTS_FROM",
                "value": "dns"
              }
            ],
            "image": "us-docker.pkg.dev/google-samples/containers/gke/gb-frontend:v5",
            "name": "php-redis",
            "ports": [
              {
                "containerPort": 80
              }
            ],
            "resources": {
              "requests": {
                "cpu": "100m",
                "memory": "100Mi"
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
    "labels": {
      "app": "redis",
      "role": "follower",
      "tier": "backend"
    },
    "name": "redis-follower",
    "namespace": "guestbook"
  },
  "spec": {
    "replicas": 2,
    "selector": {
      "matchLabels": {
        "app": "redis"
      }
    },
    "template": {
      "metadata": {
        "labels": {
          "app": "redis",
          "role": "follower",
          "tier": "backend"
        }
      },
      "spec": {
        "containers": [
          {
            "image": "us-docker.pkg.dev/google-samples/containers/gke/gb-redis-follower:v2",
            "name": "follower",
            "ports": [
              {
                "containerPort": 6379
              }
            ],
            "resources": {
              "requests": {
                "cpu": "100m",
                "memory": "100Mi"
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
    "labels": {
      "app": "redis",
      "role": "leader",
      "tier": "backend"
    },
    "name": "redis-leader",
    "namespace": "guestbook"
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
          "role": "leader",
          "tier": "backend"
        }
      },
      "spec": {
        "containers": [
          {
            "image": "docker.io/redis:6.0.5",
            "name": "leader",
            "ports": [
              {
                "containerPort": 6379
              }
            ],
            "resources": {
              "requests": {
                "cpu": "100m",
                "memory": "100Mi"
              }
            }
          }
        ]
      }
    }
  }
}
