//! Generates an nginx configuration that serves routes as ingress-nginx does. It implements the annotations that decide
//! whether a request gets through, and when it times out. Does no I/O.
//!
//! The rules and their defaults come from
//! kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations.

use super::proxy::{PLAIN_PORT, PORT, TLS_PORT};
use super::table::{PathKind, Route};
use super::{affinity, cors, rate, redirect, tls_versions};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

/// The name of the default server, which has the default certificate.
pub const DEFAULT_SERVER: &str = "_";

/// How nginx terminates TLS.
#[derive(Debug, Default)]
pub struct Tls {
    /// `ssl-protocols` of the controller's ConfigMap, if the manifests have it.
    pub versions: Option<String>,
    /// The hosts with a certificate of their own. Others get that of the default server.
    pub hosts: BTreeSet<String>,
}

/// The name of the file under `/keys` with the certificate and key of a server.
pub fn key_file(server: &str) -> String {
    format!("{}.pem", server.replace('*', "_"))
}

fn certificate(server: &str) -> String {
    let file = key_file(server);
    format!("ssl_certificate /keys/{file}; ssl_certificate_key /keys/{file};")
}

/// The nginx configuration for all routes, with one server for each host. Of two equal paths, the first wins.
///
/// The configuration sets OpenSSL's security level to 0, so that only `ssl_protocols` limits the TLS versions. At
/// higher levels, OpenSSL 3 fails every handshake older than TLS 1.2.
pub fn configuration(routes: &[Route], tls: &Tls) -> String {
    let mut hosts: BTreeMap<Option<&str>, Vec<&Route>> = BTreeMap::new();
    for route in routes {
        hosts.entry(route.host.as_deref()).or_default().push(route);
    }
    // Requests for unknown hosts go to the default server.
    hosts.entry(None).or_default();
    let servers: String = hosts.iter().map(|(host, routes)| server(*host, routes, tls)).collect();
    let shared = routes.iter().flat_map(|route| rate::zone(route).into_iter().chain(affinity::balancer(route)));
    let shared: String = shared.collect::<BTreeSet<String>>().into_iter().collect();
    let versions = tls.versions.as_deref().unwrap_or(tls_versions::DEFAULT);
    let default_certificate = certificate(DEFAULT_SERVER);
    format!(
        "daemon off;
error_log stderr warn;
pid /tmp/nginx.pid;
events {{}}
http {{
  access_log off;
  client_body_temp_path /tmp/body;
  proxy_temp_path /tmp/proxy;
  fastcgi_temp_path /tmp/fastcgi;
  uwsgi_temp_path /tmp/uwsgi;
  scgi_temp_path /tmp/scgi;
  server_names_hash_bucket_size 128;
  map $http_upgrade $connection_upgrade {{ default upgrade; '' ''; }}
  map $server_port $client_scheme {{ default https; {PLAIN_PORT} http; }}
  limit_req_log_level notice;
  ssl_protocols {versions};
  ssl_ciphers DEFAULT:@SECLEVEL=0;
  {default_certificate}
{shared}{servers}}}
"
    )
}

fn server(host: Option<&str>, routes: &[&Route], tls: &Tls) -> String {
    let default = if host.is_none() { " default_server" } else { "" };
    let mut used_locations = BTreeSet::new();
    let mut text = format!("{}    listen {PORT}{default};\n    listen {PLAIN_PORT}{default};\n", server_start(host));
    let host_certificate = host.filter(|host| tls.hosts.contains(*host)).map(certificate).unwrap_or_default();
    // Writing to a String cannot fail.
    let _ = writeln!(text, "    listen {TLS_PORT} ssl{default}; {host_certificate}");
    for route in routes {
        for location in locations(route).into_iter().filter(|location| used_locations.insert(location.clone())) {
            let _ = write!(text, "    location {location} {{\n{}    }}\n", directives(route));
        }
    }
    if !used_locations.contains("/") {
        text.push_str("    location / { return 404; }\n");
    }
    text + "  }\n"
}

fn server_start(host: Option<&str>) -> String {
    format!("  server {{\n    server_name {};\n", host.unwrap_or(DEFAULT_SERVER))
}

/// The value of a directive in the `location` block that serves a route. That block may come from another Ingress with
/// the same host and path.
pub fn setting<'a>(configuration: &'a str, route: &Route, directive: &str) -> Option<&'a str> {
    let (_, server) = configuration.split_once(&server_start(route.host.as_deref()))?;
    let (server, _) = server.split_once("\n  }\n")?;
    let (_, location) = server.split_once(&format!("\n    location {} {{\n", locations(route).first()?))?;
    // The split above removed the newline after the server's last location, so do not require one.
    let (location, _) = location.split_once("\n    }")?;
    location.lines().find_map(|line| line.trim().strip_prefix(directive)?.strip_prefix(' ')?.strip_suffix(';'))
}

fn is_on(route: &Route, annotation: &str) -> bool {
    route.annotations.get(annotation).is_some_and(|value| value == "true")
}

/// Whether the route's path is a regex. The annotations `use-regex` and `rewrite-target` both turn it into one.
fn is_pattern(route: &Route) -> bool {
    is_on(route, "use-regex") || route.annotations.contains_key("rewrite-target")
}

/// The nginx `location` patterns for a route. A prefix matches whole path segments: `/api` matches `/api` and `/api/x`,
/// but not `/apis`.
fn locations(route: &Route) -> Vec<String> {
    let path = &route.path;
    match route.kind {
        _ if is_pattern(route) => vec![format!("~* \"^{path}\"")],
        PathKind::Exact => vec![format!("= {path}")],
        PathKind::Prefix if path.ends_with('/') => vec![path.clone()],
        PathKind::Prefix => vec![format!("{path}/"), format!("= {path}")],
    }
}

fn directives(route: &Route) -> String {
    let Ok(backend) = &route.backend else { return "      return 503;\n".to_owned() };
    let seconds = |annotation: &str, default: u64| {
        // Non-numeric values are ignored.
        let value = route.annotations.get(annotation).and_then(|value| value.parse().ok());
        value.unwrap_or(default)
    };
    let size = route.annotations.get("proxy-body-size").map_or("1m", String::as_str);
    let scheme = match route.annotations.get("backend-protocol").map(|protocol| protocol.to_uppercase()).as_deref() {
        Some("HTTPS") => "https",
        _ => "http",
    };
    let rewrite =
        route.annotations.get("rewrite-target").map(|to| format!("      rewrite \"(?i){}\" {to} break;\n", route.path));
    // A CORS preflight is answered before the path is rewritten, and does not count against the rate limit.
    format!(
        "{}{}{}{}{}      client_max_body_size {size};
      proxy_http_version 1.1;
      proxy_set_header Host $host;
      proxy_set_header X-Forwarded-For $remote_addr;
      proxy_set_header X-Forwarded-Proto $client_scheme;
      proxy_set_header Upgrade $http_upgrade;
      proxy_set_header Connection $connection_upgrade;
      proxy_connect_timeout {}s;
      proxy_send_timeout {}s;
      proxy_read_timeout {}s;
      proxy_buffering off;
      add_header X-Upstream $upstream_header_time always;
      add_header X-Upstream-Address $upstream_addr always;
      proxy_pass {scheme}://{};
",
        redirect::directive(route).unwrap_or_default(),
        cors::directives(&route.annotations),
        rewrite.unwrap_or_default(),
        rate::directive(route).unwrap_or_default(),
        affinity::directive(route).unwrap_or_default(),
        seconds("proxy-connect-timeout", 5),
        seconds("proxy-send-timeout", 60),
        seconds("proxy-read-timeout", 60),
        affinity::upstream(route).as_ref().unwrap_or(backend),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inspections::ingress::table::routes;
    use crate::inspections::ingress::table::tests::{path, shop};
    use serde_json::{Value, json};

    fn configuration_with(annotations: &Value, paths: &Value) -> String {
        configuration(&routes(&shop(annotations, paths)), &Tls::default())
    }

    #[test]
    fn a_prefix_means_whole_parts_of_a_path() {
        let text =
            configuration_with(&Value::Null, &json!([path("/api", "Prefix", "web"), path("/health", "Exact", "web")]));
        for part in [
            "server_name shop.example;",
            "location /api/ {",
            "location = /api {",
            "location = /health {",
            "proxy_read_timeout 60s;",
        ] {
            assert!(text.contains(part), "{part} is not in {text}");
        }
        assert_eq!(text.matches("return 404").count(), 2);
    }

    #[test]
    fn annotations_change_what_gets_through() {
        let annotations = json!({
            "nginx.ingress.kubernetes.io/rewrite-target": "/$2",
            "nginx.ingress.kubernetes.io/proxy-read-timeout": "3600",
            "nginx.ingress.kubernetes.io/proxy-send-timeout": "1h",
            "nginx.ingress.kubernetes.io/proxy-body-size": "50m",
        });
        let text = configuration_with(&annotations, &json!([path("/api(/|$)(.*)", "ImplementationSpecific", "web")]));
        for part in [
            "location ~* \"^/api(/|$)(.*)\" {",
            "rewrite \"(?i)/api(/|$)(.*)\" /$2 break;",
            "proxy_read_timeout 3600s;",
            "proxy_send_timeout 60s;",
            "client_max_body_size 50m;",
        ] {
            assert!(text.contains(part), "{part} is not in {text}");
        }
    }

    #[test]
    fn a_setting_comes_from_the_location_that_serves_the_route() {
        let hour = json!({"nginx.ingress.kubernetes.io/proxy-read-timeout": "3600"});
        let paths = json!([path("/api", "Prefix", "web")]);
        let other = json!([path("/", "Prefix", "web")]);
        let read = |routes: &[Route], at: usize| {
            setting(&configuration(routes, &Tls::default()), &routes[at], "proxy_read_timeout").map(str::to_owned)
        };
        let mut both = routes(&shop(&hour, &paths));
        both.extend(routes(&shop(&Value::Null, &other)));
        assert_eq!([read(&both, 0), read(&both, 1)], [Some("3600s".to_owned()), Some("60s".to_owned())]);
        // An earlier Ingress has the same path.
        let mut both = routes(&shop(&Value::Null, &paths));
        both.extend(routes(&shop(&hour, &paths)));
        assert_eq!(read(&both, 1).as_deref(), Some("60s"));
        both[1].host = Some("other.example".to_owned());
        assert_eq!(read(&both, 1).as_deref(), Some("3600s"));
        assert_eq!(setting("", &both[1], "proxy_read_timeout"), None);
    }

    #[test]
    fn a_host_has_its_own_certificate_or_the_default_one() {
        let routes = routes(&shop(&Value::Null, &json!([path("/", "Prefix", "web")])));
        let own = Tls { versions: Some("TLSv1.3".to_owned()), hosts: ["shop.example".to_owned()].into() };
        for (tls, versions, has_own) in [(Tls::default(), "TLSv1.2 TLSv1.3", false), (own, "TLSv1.3", true)] {
            let text = configuration(&routes, &tls);
            assert!(text.contains(&format!("ssl_protocols {versions};")), "{text}");
            assert!(text.contains("ssl_certificate /keys/_.pem;"), "{text}");
            assert_eq!(text.contains("listen 8443 ssl; ssl_certificate /keys/shop.example.pem;"), has_own, "{text}");
        }
    }

    #[test]
    fn equal_paths_are_served_once() {
        let text = configuration_with(&Value::Null, &json!([path("/", "Prefix", "web"), path("/", "Prefix", "web")]));
        assert_eq!(text.matches("location / {\n").count(), 1);
    }
}
