# Records are objects in a bucket that a Job has opened to all.
name: minio
title: MinIO
document: FINDINGS.md
overlays: {default: {path: deploy.yaml, default: true}}

records:
  - name: objects
    write: {put: 'http://minio/notes/{id}', body: '{value}'}
    read: {get: 'http://minio/notes/{id}', value: body}
