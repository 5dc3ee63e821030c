resources: [notes.yaml]
