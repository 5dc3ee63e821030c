# The certificate is stored under a name that the controller does not read.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: key-without-its-certificate
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: ingress.routes/certificate-fits
resources:
  - ../../../deploy/production
patches:
  # The template of the base, which is applied here.
  - target:
      kind: Secret
      name: prod-gorax-tls
    patch: |
      - op: remove
        path: /metadata/annotations
      - op: replace
        path: /type
        value: Opaque
      - op: remove
        path: /stringData
      - op: add
        path: /data
        value:
          cert.pem: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJyakNDQVZTZ0F3SUJBZ0lVY05aZU9sTXBsSTlpeHpLRDI3YWhPejRRT3gwd0NnWUlLb1pJemowRUF3SXcKRnpFVk1CTUdBMVVFQXd3TVlYQnBMbWR2Y21GNExtbHZNQ0FYRFRJMk1USXlNVEl5TVRNMU9Wb1lEekl4TWpZeApNVEkzTWpJeE16VTVXakFYTVJVd0V3WURWUVFEREF4aGNHa3VaMjl5WVhndWFXOHdXVEFUQmdjcWhrak9QUUlCCkJnZ3Foa2pPUFFNQkJ3TkNBQVQ0YkVwaVhtcFY4eFRRNlF5MXMvcnJiYzVGWCtBQjV0Yk94U05peVFWOE9jMFIKRk5JUldqNTdCcVhETVI0ZVUyTnhxS1c3VHhQRjRLQXNUS1NNYWJCa28zd3dlakFkQmdOVkhRNEVGZ1FVUm1NRApPMktvTVZpZHdrQi8xU1gvbXQ1TkRhQXdId1lEVlIwakJCZ3dGb0FVUm1NRE8yS29NVmlkd2tCLzFTWC9tdDVOCkRhQXdLZ1lEVlIwUkJDTXdJWUlNWVhCcExtZHZjbUY0TG1sdmdoRjNaV0pvYjI5cmN5NW5iM0poZUM1cGJ6QU0KQmdOVkhSTUJBZjhFQWpBQU1Bb0dDQ3FHU000OUJBTUNBMGdBTUVVQ0lRRENXSEoxVGN5YW5XYWs3cmFqQkhzYQpROTMxR1BUSHFNemFpZ29RYnM1NjV3SWdCZW9YeGFuTEQ2MTR0VWwzQmN1L214U0lTSVJwU3ZEM09pTVhROUt6CjVoWT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo=
          tls.key: LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0tLS0tCk1JR0hBZ0VBTUJNR0J5cUdTTTQ5QWdFR0NDcUdTTTQ5QXdFSEJHMHdhd0lCQVFRZzY0b290azdNZkRiY0ZjcGYKcmJxMXRweHhyTkxQaDVyeTJsS1hpdVordmhDaFJBTkNBQVQ0YkVwaVhtcFY4eFRRNlF5MXMvcnJiYzVGWCtBQgo1dGJPeFNOaXlRVjhPYzBSRk5JUldqNTdCcVhETVI0ZVUyTnhxS1c3VHhQRjRLQXNUS1NNYWJCawotLS0tLUVORCBQUklWQVRFIEtFWS0tLS0tCg==
