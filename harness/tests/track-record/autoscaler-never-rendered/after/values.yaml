autoscaling: {enabled: true, minReplicas: 2}
