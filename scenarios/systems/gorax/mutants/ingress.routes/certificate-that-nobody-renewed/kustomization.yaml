# The certificate is for both domains and has its key. It expired at the end of 2023.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: certificate-that-nobody-renewed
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
          tls.crt: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJhakNDQVJDZ0F3SUJBZ0lCQVRBS0JnZ3Foa2pPUFFRREFqQVhNUlV3RXdZRFZRUUREQXhoY0drdVoyOXkKWVhndWFXOHdIaGNOTWpNd01UQXhNREF3TURBd1doY05NalF3TVRBeE1EQXdNREF3V2pBWE1SVXdFd1lEVlFRRApEQXhoY0drdVoyOXlZWGd1YVc4d1dUQVRCZ2NxaGtqT1BRSUJCZ2dxaGtqT1BRTUJCd05DQUFUMlp1TzM2Y3VlCjg4Z1RuZEdOQ0VHQnFoVTBqK0Y3LzJ5Vklpb2p1dDJyczBSejlWZkZ2MDdSbUZMUDhxQ1d1bDllckcxWC9jYlQKdmt5bjRwbitTRU5YbzAwd1N6QXFCZ05WSFJFRUl6QWhnZ3hoY0drdVoyOXlZWGd1YVcrQ0VYZGxZbWh2YjJ0egpMbWR2Y21GNExtbHZNQjBHQTFVZERnUVdCQlR4eFc4dWJPbkVGNFBIVWNmaytmdy8vMjRiMURBS0JnZ3Foa2pPClBRUURBZ05JQURCRkFpRUEvWmJhZUF6UndwbnE1OWlraGdwZkhGWHBnejVndDB4R0ZVemRXOXgvZ3hNQ0lFM24KVGlZSGFQVUJDalFjdkFqTHVDZTgxbHh0aXBDSWFPWEZDU20xL2pYZgotLS0tLUVORCBDRVJUSUZJQ0FURS0tLS0tCg==
          tls.key: LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0tLS0tCk1JR0hBZ0VBTUJNR0J5cUdTTTQ5QWdFR0NDcUdTTTQ5QXdFSEJHMHdhd0lCQVFRZ3NKK1FvdnU3amVwK280RXAKS2Z3by9yVUxDcFQ3dDg1ZmM2eHBtaXZ4SjU2aFJBTkNBQVQyWnVPMzZjdWU4OGdUbmRHTkNFR0JxaFUwaitGNwovMnlWSWlvanV0MnJzMFJ6OVZmRnYwN1JtRkxQOHFDV3VsOWVyRzFYL2NiVHZreW40cG4rU0VOWAotLS0tLUVORCBQUklWQVRFIEtFWS0tLS0tCg==
