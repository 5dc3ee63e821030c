resources: [visits.yaml]
