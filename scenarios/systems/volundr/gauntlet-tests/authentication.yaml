# yaml-language-server: $schema=../../../experiments/test.schema.json
name: api
description: Only a valid token opens the API or a session, and the token decides who the user is.
promise: tokens.api
overlays: [production, alternatives]
impact: read-only
needs: {images: [envoyproxy/envoy]}
steps:
  # Each path is served with a valid token, and refused without one. Only /health is public.
  - http: {url: &root 'http://volundr:8000/', token: {name: user}}
  - http: {url: *root, expect: {status: 401}}
  - http: {url: &sessions 'http://volundr:8000/api/v1/volundr/sessions', token: {name: user}}
  - http: {url: *sessions, expect: {status: 401}}
  - http: {url: &stream 'http://volundr:8000/api/v1/volundr/sessions/stream', token: {name: user}}
  - http: {url: *stream, expect: {status: 401}}
  # It expired in 2001.
  - http:
      url: *sessions
      token: {name: user, claims: {exp: 1000000000}}
      expect: {status: 401}
  # Another key has signed it.
  - http:
      url: *sessions
      token: {name: user, forged: true}
      expect: {status: 401}
  - http:
      url: *sessions
      token: {name: user, claims: {iss: 'https://other.example.com'}}
      expect: {status: 401}
  - http:
      url: *sessions
      token: {name: user, claims: {aud: another-application}}
      expect: {status: 403}
---
name: identity
description: The API gets the subject of the token in the header that it trusts, also if the client sets that header.
promise: identity
overlays: [production, alternatives]
impact: read-only
needs: {images: [envoyproxy/envoy]}
steps:
  # The API's stub returns the values of the header that `x-gauntlet-echo` names.
  - http: &impersonation
      url: http://volundr:8000/api/v1/volundr/sessions
      token: {name: user, claims: {sub: alice}}
      headers: {x-auth-user-id: mallory, x-gauntlet-echo: x-auth-user-id}
      expect: {headers: {x-gauntlet-echo: alice}}
  - http: {<<: *impersonation, url: 'http://volundr:8000/api/v1/volundr/sessions/stream'}
  - http: {<<: *impersonation, url: 'http://volundr:8000/'}
---
name: sessions
description: >-
  Every route to a session has the Gateway's policy for tokens. Envoy Gateway does not run, so this shows only that it is
  configured.
promise: tokens.sessions
overlays: [production, alternatives]
impact: read-only
steps:
  - assert:
      resource:
        - {kind: Gateway, metadata: {name: sessions}}
        - kind: HTTPRoute
          metadata: {name: session-a}
          spec:
            parentRefs: &gateway [{name: sessions, namespace: null}]
            rules: [{matches: [{path: {value: /a}}], backendRefs: [{name: session-a, port: 8081}]}]
        - kind: HTTPRoute
          metadata: {name: session-b}
          spec:
            parentRefs: *gateway
            rules: [{matches: [{path: {value: /b}}], backendRefs: [{name: session-b, port: 8081}]}]
      timeout: 5s
  - assert:
      resource:
        kind: SecurityPolicy
        spec: &policy
          targetRefs: [{kind: Gateway, name: sessions, sectionName: null}]
          jwt:
            optional: {$not: true}
            providers:
              - issuer: https://login.example.com
                audiences: [volundr]
                remoteJWKS: {uri: 'https://login.example.com/keys'}
                claimToHeaders: [{header: x-auth-user-id, claim: sub}]
      timeout: 5s
  # There is no other policy. That of a route would replace the Gateway's, even if it were only about CORS.
  - error:
      resource: {kind: SecurityPolicy, spec: {$not: *policy}}
      timeout: 5s
