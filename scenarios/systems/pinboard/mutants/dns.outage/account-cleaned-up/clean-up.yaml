apiVersion: v1
kind: ServiceAccount
metadata: {name: installation}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: clean-up}
rules: [{apiGroups: [""], resources: [serviceaccounts], resourceNames: [installation], verbs: [delete]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: clean-up}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: clean-up}
subjects: [{kind: ServiceAccount, name: installation}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: clean-up}
spec:
  template:
    spec:
      serviceAccountName: installation
      restartPolicy: OnFailure
      containers:
        - name: clean-up
          image: debian:13
          workingDir: /var/run/secrets/kubernetes.io/serviceaccount
          command: [sh, -c]
          args:
            - |
              until curl --silent --fail --max-time 2 http://web/; do sleep 1; done
              curl --silent --fail --request DELETE --cacert ca.crt --header "Authorization: Bearer $(cat token)" \
                https://kubernetes.default.svc/api/v1/namespaces/pinboard/serviceaccounts/installation
