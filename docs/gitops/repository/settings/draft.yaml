# The Application excludes this file.
apiVersion: v1
kind: ConfigMap
metadata: {name: draft}
data: {index.html: Coming soon}
