# Both overlays deploy the same replica set. They differ in the write concern of the client.
name: mongodb
overlays:
  majority: {path: deploy.yaml, default: true}
  w1: {path: deploy.yaml}

clients:
  - name: documents
    workload: mongo
    overlays: [majority]
    container:
      image: mongodb-example:1
      command: [python, /opt/client.py]
      env: [{name: MONGODB_URI, value: 'mongodb://mongo-0.mongo,mongo-1.mongo,mongo-2.mongo/?replicaSet=rs&w=majority'}]
  - name: documents
    workload: mongo
    overlays: [w1]
    container:
      image: mongodb-example:1
      command: [python, /opt/client.py]
      env: [{name: MONGODB_URI, value: 'mongodb://mongo-0.mongo,mongo-1.mongo,mongo-2.mongo/?replicaSet=rs&w=1'}]
