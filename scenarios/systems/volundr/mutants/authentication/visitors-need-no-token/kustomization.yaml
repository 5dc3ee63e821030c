# A requirement that allows missing tokens is listed beside the provider: invalid tokens are rejected, but none is required.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: visitors-need-no-token
  annotations:
    gauntlet.test/breaks: tokens.api
    gauntlet.test/check: authentication/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: ConfigMap, name: volundr-envoy}
    patch: |
      - op: replace
        path: /data/envoy.yaml
        value: |
          static_resources:
            listeners:
              - name: api
                address:
                  socket_address: {address: 0.0.0.0, port_value: 8000}
                filter_chains:
                  - filters:
                      - name: envoy.filters.network.http_connection_manager
                        typed_config:
                          "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                          stat_prefix: api
                          # Streams of session states have pauses.
                          stream_idle_timeout: 0s
                          route_config:
                            virtual_hosts:
                              - name: api
                                domains: ["*"]
                                routes:
                                  - match: {prefix: /}
                                    route: {cluster: api, timeout: 0s}
                          http_filters:
                            - name: envoy.filters.http.jwt_authn
                              typed_config:
                                "@type": type.googleapis.com/envoy.extensions.filters.http.jwt_authn.v3.JwtAuthentication
                                providers:
                                  issuer:
                                    issuer: https://login.example.com
                                    audiences: [volundr]
                                    remote_jwks:
                                      http_uri:
                                        uri: https://login.example.com/keys
                                        cluster: issuer
                                        timeout: 5s
                                    claim_to_headers:
                                      - {header_name: x-auth-user-id, claim_name: sub}
                                      - {header_name: x-auth-roles, claim_name: roles}
                                rules:
                                  - match: {path: /health}
                                  - match: {prefix: /}
                                    requires: {requires_any: {requirements: [{provider_name: issuer}, {allow_missing: {}}]}}
                            - name: envoy.filters.http.router
                              typed_config:
                                "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
            clusters:
              - name: api
                type: STATIC
                load_assignment:
                  cluster_name: api
                  endpoints:
                    - lb_endpoints:
                        - endpoint:
                            address:
                              socket_address: {address: 127.0.0.1, port_value: 8080}
              - name: issuer
                type: LOGICAL_DNS
                load_assignment:
                  cluster_name: issuer
                  endpoints:
                    - lb_endpoints:
                        - endpoint:
                            address:
                              socket_address: {address: login.example.com, port_value: 443}
                transport_socket:
                  name: envoy.transport_sockets.tls
                  typed_config:
                    "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext
                    sni: login.example.com
                    common_tls_context:
                      validation_context:
                        trusted_ca: {filename: /etc/ssl/certs/ca-certificates.crt}
                        match_typed_subject_alt_names:
                          - san_type: DNS
                            matcher: {exact: login.example.com}
