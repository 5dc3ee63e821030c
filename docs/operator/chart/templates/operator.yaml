apiVersion: apps/v1
kind: {{ .Values.kind }}
metadata:
  name: board-operator
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {app: board-operator}
  template:
    metadata:
      labels: {app: board-operator}
    spec:
      serviceAccountName: board-operator
      terminationGracePeriodSeconds: 10
      containers:
        - name: operator
          image: {{ .Values.image }}
          env:
            - {name: NAMESPACE, value: {{ .Release.Namespace }}}
            - {name: IMAGE, value: "{{ .Values.image }}"}
            - {name: GUARD_ALL_PODS, value: "{{ .Values.guardAllPods }}"}
            - {name: MAX_UNAVAILABLE, value: "{{ .Values.maxUnavailable }}"}
          ports: [{containerPort: 9443}, {containerPort: 9444}]
          readinessProbe: {tcpSocket: {port: 9443}, periodSeconds: 2}
          lifecycle:
            preStop: {exec: {command: [sleep, "3"]}}
          volumeMounts: [{name: tls, mountPath: /tls}]
      volumes: [{name: tls, secret: {secretName: board-operator}}]
---
apiVersion: v1
kind: Service
metadata:
  name: board-operator
spec:
  selector: {app: board-operator}
  ports: [{name: admission, port: 9443}, {name: conversion, port: 9444}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: board-operator
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: board-operator}
