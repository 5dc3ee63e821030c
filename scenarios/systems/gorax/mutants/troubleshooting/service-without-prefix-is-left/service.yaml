apiVersion: v1
kind: Service
metadata:
  name: gorax-api
  namespace: gorax-prod
spec:
  selector: {app: gorax, component: api}
  ports: [{name: http, port: 80, targetPort: http}]
