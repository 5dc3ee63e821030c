# docs/ha-setup.md of the chart: two replicas on a ReadWriteMany volume, with an external database and queue.
replicaCount: 2
persistence:
  accessModes: [ReadWriteMany]
podDisruptionBudget: {maxUnavailable: 1}
gitea:
  config:
    database: {DB_TYPE: postgres, HOST: 'database:5432', NAME: gitea, USER: gitea, PASSWD: trial-password}
    cache: {ADAPTER: redis, HOST: 'redis://queue:6379/0'}
    session: {PROVIDER: redis, PROVIDER_CONFIG: 'redis://queue:6379/0'}
    queue: {TYPE: redis, CONN_STR: 'redis://queue:6379/0'}
    indexer: {ISSUE_INDEXER_TYPE: db, REPO_INDEXER_ENABLED: false}
extraDeploy:
  - apiVersion: v1
    kind: Service
    metadata: {name: database}
    spec: {selector: {app: database}, ports: [{port: 5432}]}
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: database}
    spec:
      serviceName: database
      selector: {matchLabels: {app: database}}
      template:
        metadata: {labels: {app: database}}
        spec:
          containers:
            - name: postgres
              image: postgres:15
              env:
                - {name: POSTGRES_USER, value: gitea}
                - {name: POSTGRES_PASSWORD, value: trial-password}
                - {name: PGDATA, value: /var/lib/postgresql/data/gitea}
              ports: [{containerPort: 5432}]
              readinessProbe:
                exec: {command: [pg_isready, -h, localhost, -U, gitea]}
                periodSeconds: 2
                timeoutSeconds: 5
              volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
      volumeClaimTemplates:
        - metadata: {name: data}
          spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  - apiVersion: v1
    kind: Service
    metadata: {name: queue}
    spec: {selector: {app: queue}, ports: [{port: 6379}]}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: queue}
    spec:
      strategy: {type: Recreate}
      selector: {matchLabels: {app: queue}}
      template:
        metadata: {labels: {app: queue}}
        spec:
          containers:
            - name: redis
              image: redis:7.0
              ports: [{containerPort: 6379}]
              readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 2}
