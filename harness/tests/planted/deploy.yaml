apiVersion: v1
kind: Secret
metadata: {name: planted-secret, namespace: planted}
stringData:
  VALUE: plnt-secret-object-1
  URL: redis://app:plnt-secret-url-2@cache:6379
  ODD: 'plnt-odd&<Zr>=/+ %w9'
  SHORT: k9Q
  LONG: plnt-LONGbbbbbbbbbbccccccccccddddddddddeeeeeeeeeeffffffffffgggggggggghhhhhhhhhhiiiiiiiiiijjjjjjjjjj
  MULTI: |
    plnt-words of a line, and more
    second line with plnt-spaces
    plnt-token-of-a-line
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: planted-config
  namespace: planted
  annotations:
    example.com/marker: marker-annotation
    example.com/api-token: plnt-annotation-3
    example.com/said: plnt-secret-object-1
data:
  app.conf: |
    marker-config
    password: "plnt-config-4"
    upstream: nats://plnt-config-token-4@nats:4222
    copied plnt-secret-object-1
  app.key: plnt-config-key-11
binaryData:
  # password=plnt-binary-12
  binary.conf: cGFzc3dvcmQ9cGxudC1iaW5hcnktMTI=
---
apiVersion: v1
kind: Service
metadata: {name: cache, namespace: planted}
spec:
  selector: {app: cache}
  ports: [{name: redis, port: 6379}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cache, namespace: planted}
spec:
  selector: {matchLabels: {app: cache}}
  template:
    metadata: {labels: {app: cache}}
    spec:
      containers:
        - name: redis
          image: redis:7
          command: [redis-server]
          args: [--save, "", --requirepass, plnt-argument-5]
          ports: [{name: redis, containerPort: 6379}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: bus, namespace: planted}
spec:
  selector: {matchLabels: {app: bus}}
  template:
    metadata: {labels: {app: bus}}
    spec:
      containers:
        - name: nats
          image: nats:2
          command: [nats-server]
          args: [--jetstream, --store_dir, /tmp/bus, --http_port, "8222", --name, marker-bus, --auth, plnt-bus-21]
          ports: [{name: client, containerPort: 4222}, {name: monitor, containerPort: 8222}]
---
# All ingress is denied: its status is queried through its node.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: bus, namespace: planted}
spec:
  podSelector: {matchLabels: {app: bus}}
  policyTypes: [Ingress]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: talker, namespace: planted}
spec:
  selector: {matchLabels: {app: talker}}
  template:
    metadata: {labels: {app: talker}}
    spec:
      containers:
        - name: talker
          image: busybox:1
          env:
            - {name: MARKER, value: marker-environment}
            - {name: DATABASE_PASSWORD, value: plnt-environment-6}
            - {name: SLASH_PASSWORD, value: /plnt-slash-13}
            - {name: DOLLAR_PASSWORD, value: "$$plnt-dollar-14"}
            - {name: PERCENT_PASSWORD, value: "%plnt-percent-15"}
            - {name: STAR_TOKEN, value: "*plnt-star-16"}
            - {name: SMTP_CREDS, value: plnt-credentials-17}
            - {name: DSN, value: "host=db user=app pass=plnt-dsn-18"}
            - name: ODD
              valueFrom: {secretKeyRef: {name: planted-secret, key: ODD}}
            - name: LONG
              valueFrom: {secretKeyRef: {name: planted-secret, key: LONG}}
            - name: MULTI
              valueFrom: {secretKeyRef: {name: planted-secret, key: MULTI}}
            - name: VALUE
              valueFrom: {secretKeyRef: {name: planted-secret, key: VALUE}}
          command:
            - sh
            - -c
            - |
              echo "marker-log $VALUE"
              echo "from the URL: plnt-secret-url-2"
              echo "connecting to redis://:plnt-log-url-7@cache:6379"
              echo "Authorization: Bearer plnt-bearer-token-8"
              echo "{\"password\": \"plnt-json-9\"}"
              echo "encoded $(printf %s "user:$VALUE" | base64)"
              echo "marker-bare $DATABASE_PASSWORD"
              echo "$SLASH_PASSWORD $DOLLAR_PASSWORD $PERCENT_PASSWORD $STAR_TOKEN $SMTP_CREDS $DSN"
              echo "bare plnt-config-4 plnt-argument-5 plnt-annotation-3 plnt-config-key-11 plnt-binary-12 plnt-dsn-18"
              echo "odd $ODD"
              echo 'as Go writes JSON "plnt-odd\u0026\u003cZr\u003e=/+ %w9"'
              echo 'as HTML plnt-odd&amp;&lt;Zr&gt;=/+ %w9'
              echo "in a URL plnt-odd%26%3cZr%3e%3d%2f%2b%20%25w9"
              echo "in a form plnt-odd%26%3CZr%3E%3D%2F%2B+%25w9"
              echo "marker-hex $(printf %s "$VALUE" | od -An -tx1 | tr -d ' \n')"
              echo "twice $(printf %s "$VALUE" | base64 | tr -d '\n' | base64)"
              echo "wrapped:"; printf %s "pre$LONG" | base64
              echo "split:"; printf '%s\n%s\n' "$(printf %s "$LONG" | cut -c1-50)" "$(printf %s "$LONG" | cut -c51-)"
              echo "lines:"; printf '%s\n' "$MULTI"
              echo "one line: $(printf %s "$MULTI" | tr '\n' ' ')"
              echo "AUTH plnt-auth-19"
              echo "Set-Cookie: sid=plnt-cookie-20; Path=/"
              echo "-----BEGIN PRIVATE KEY-----"
              echo "plntprivatekey10"
              echo "-----END PRIVATE KEY-----"
              exec sleep 600
          readinessProbe: {exec: {command: ["false"]}, timeoutSeconds: 10}
