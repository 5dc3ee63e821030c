resources: [prepare.yaml, web.yaml, check.yaml]
