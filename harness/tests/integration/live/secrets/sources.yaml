# Each pod exits unless its Secrets have the keys and the values that their sources imply.
apiVersion: v1
kind: Secret
metadata: {name: tls, namespace: north}
type: kubernetes.io/tls
data:
  tls.crt: ENC[AES256_GCM,data:YQ==,iv:Yg==,tag:Yw==,type:str]
  tls.key: ENC[AES256_GCM,data:YQ==,iv:Yg==,tag:Yw==,type:str]
sops: {version: 3.9.0}
---
apiVersion: v1
kind: Secret
metadata: {name: mail, namespace: north}
stringData:
  SENDER: postmaster
  MAIL_TOKEN: ENC[AES256_GCM,data:YQ==,iv:Yg==,tag:Yw==,type:str]
sops: {version: 3.9.0}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: north}
data:
  REGION: ENC[AES256_GCM,data:YQ==,iv:Yg==,tag:Yw==,type:str]
sops: {version: 3.9.0}
---
apiVersion: v1
kind: Secret
metadata: {name: plain, namespace: north}
stringData: {GREETING: welcome}
---
apiVersion: bitnami.com/v1alpha1
kind: SealedSecret
metadata: {name: registry, namespace: north}
spec:
  encryptedData: {.dockerconfigjson: AgBhYmM=}
  template: {type: kubernetes.io/dockerconfigjson}
---
apiVersion: external-secrets.io/v1
kind: ClusterExternalSecret
metadata: {name: server}
spec:
  namespaceSelectors: [{}]
  externalSecretSpec:
    data: [{secretKey: PASSWORD, remoteRef: {key: db, property: password}}]
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: from-vault, namespace: north}
spec:
  dataFrom: [{extract: {key: db}}]
  target:
    name: client
    template: {data: {LOGIN: "shop:{{ .password }}"}}
---
apiVersion: v1
kind: Pod
metadata: {name: reader, namespace: north}
spec:
  terminationGracePeriodSeconds: 1
  imagePullSecrets: [{name: registry}]
  volumes:
    - name: all
      projected: {sources: [{secret: {name: tls}}, {secret: {name: unlisted, items: [{key: token, path: token}]}}]}
  containers:
    - name: main
      image: busybox:1.36
      command: [sh, -ec]
      args:
        - |
          grep -q CERTIFICATE /all/tls.crt
          test -s /all/token
          test "$LOGIN $SENDER $GREETING" = "shop:$PASSWORD postmaster welcome"
          test -n "$MAIL_TOKEN" -a -n "$REGION"
          test "$(env | grep -c AES256)" = 0
          exec sleep 3600
      volumeMounts: [{name: all, mountPath: /all}]
      envFrom:
        - secretRef: {name: mail}
        - secretRef: {name: plain}
        - secretRef: {name: server}
        - secretRef: {name: client}
        - configMapRef: {name: settings}
---
apiVersion: batch/v1
kind: Job
metadata: {name: reader, namespace: south}
spec:
  template:
    spec:
      restartPolicy: Never
      volumes: [{name: one, secret: {secretName: unlisted}}]
      containers:
        - name: main
          image: busybox:1.36
          command: [sh, -ec, 'test -f /licence; test -n "$WORD"']
          volumeMounts: [{name: one, mountPath: /licence, subPath: licence}]
          env: [{name: WORD, valueFrom: {secretKeyRef: {name: server, key: PASSWORD}}}]
