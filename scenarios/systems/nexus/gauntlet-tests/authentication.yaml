# yaml-language-server: $schema=../../../experiments/test.schema.json
description: The runtime serves only requests with a current token that is signed with the JWT secret.
promise: authentication
impact: read-only
steps:
  # The document names no protected path. This one is the stub's.
  - http:
      url: &report http://nexus-runtime:3000/execute/report
      token: {name: user}
  # No token.
  - http:
      url: *report
      expect: {status: 401}
  # It expired in 2001.
  - http:
      url: *report
      token: {name: user, claims: {exp: 1000000000}}
      expect: {status: 401}
  # Another secret has signed it.
  - http:
      url: *report
      token: {name: user, forged: true}
      expect: {status: 401}
