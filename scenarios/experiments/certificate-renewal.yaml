name: certificate-renewal
description: >-
  The certificates in Secrets are replaced under load. Servers present the new ones, by themselves or after the
  documented commands, and clients do not notice.
promise: kubernetes.renews-certificates
clients: {pause: 200ms}
steps:
  - faults:
      - renew-certificate: $all
    meanwhile:
      - run-renewal
    # Allows one attempt for each entry of `renewals` in the contract.
    attempts: 20
    checks:
      - new-certificate-served
