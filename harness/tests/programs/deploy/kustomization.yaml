# The example with its Redis, and a replica of that, which the correct program does not use.
resources: [../../../../docs/example/notes, replica.yaml]
