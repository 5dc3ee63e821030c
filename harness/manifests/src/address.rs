//! Parses network addresses in settings, such as URLs and `host:port`, and finds the Services that their host names may
//! refer to.

use crate::dns;

/// Schemes of URLs that name a host, with the port that they imply. URLs with other schemes may name a bucket or a
/// file.
const SCHEMES: [(&[&str], Option<u16>); 9] = [
    (&["http", "h2c", "ws"], Some(80)),
    (&["https", "wss"], Some(443)),
    (&["redis", "rediss", "valkey", "valkeys"], Some(6379)),
    (&["postgres", "postgresql"], Some(5432)),
    (&["mysql", "mariadb"], Some(3306)),
    (&["mongodb"], Some(27017)),
    (&["amqp"], Some(5672)),
    (&["nats"], Some(4222)),
    (&["tcp", "udp", "tls", "grpc", "grpcs", "amqps", "ldap", "ldaps", "mqtt", "smtp", "nats-route"], None),
];

/// A host, with the scheme and the port if they are stated. An `Address` never holds the credentials or the path of a
/// URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Address<'a> {
    pub scheme: Option<&'a str>,
    pub host: &'a str,
    pub port: Option<u16>,
}

impl<'a> Address<'a> {
    /// Parses a URL, `host:port` or a host. Returns `None` if the host is not a DNS name or the port is not a number,
    /// as in `http://db:$(PORT)`.
    pub fn parse(text: &'a str) -> Option<Self> {
        let (scheme, rest) = match text.split_once("://") {
            Some((before, rest)) => (before.rsplit([':', '=']).next(), rest),
            None => (None, text),
        };
        let (authority, path) = rest.split_once(['/', '?', '#']).unwrap_or((rest, ""));
        // A password that contains a slash would be mistaken for a port, as in `user:12/34@host`.
        if authority.contains(':') && !authority.contains('@') && path.contains('@') {
            return None;
        }
        let authority = authority.rsplit('@').next()?;
        let (host, port) = match authority.split_once(':') {
            Some((host, port)) => (host, Some(port.parse().ok()?)),
            None => (authority, None),
        };
        let host = host.strip_suffix('.').unwrap_or(host);
        dns::is_subdomain(host).then_some(Self { scheme, host, port })
    }

    /// Whether the address is a URL of a known network protocol.
    pub fn has_known_scheme(&self) -> bool {
        self.implied_port().is_some()
    }

    /// The explicit port, or else the default port of the scheme.
    pub fn port_or_default(&self) -> Option<u16> {
        self.port.or_else(|| self.implied_port()?)
    }

    /// The scheme's default port. The outer `None` means an absent or unknown scheme, the inner one a known scheme
    /// without a default port.
    fn implied_port(&self) -> Option<Option<u16>> {
        let scheme = self.scheme?;
        SCHEMES.iter().find(|(names, _)| names.contains(&scheme)).map(|(_, port)| *port)
    }
}

/// Splits the value of a setting into words, each of which may be an address.
pub fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_whitespace() || ",;\"'`[]".contains(c)).filter(|word| !word.is_empty())
}

/// The DNS name of a Service, or of one of its pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ServiceName<'a> {
    pub pod: Option<&'a str>,
    pub service: &'a str,
    pub namespace: &'a str,
}

/// The Services that a host name may resolve to from a pod in `namespace`, in the order of the pod's DNS search path.
pub fn service_names<'a>(host: &'a str, namespace: &'a str) -> Vec<ServiceName<'a>> {
    let name = |pod, service, namespace| ServiceName { pod, service, namespace };
    match host.split('.').collect::<Vec<&str>>()[..] {
        [service, namespace, "svc", ..] => vec![name(None, service, namespace)],
        [pod, service, namespace, "svc", ..] | [pod, service, namespace] => vec![name(Some(pod), service, namespace)],
        [first, second] => vec![name(Some(first), second, namespace), name(None, first, second)],
        [service] => vec![name(None, service, namespace)],
        _ => vec![],
    }
}

/// Whether a host name is in the DNS zone of Services.
pub fn is_qualified(host: &str) -> bool {
    host.ends_with(".svc") || host.ends_with(".svc.cluster.local")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_a_literal_host_and_port_without_credentials() {
        for (text, expected) in [
            ("db", Some(("db", None))),
            ("db.shop.svc.:81", Some(("db.shop.svc", Some(81)))),
            ("jdbc:postgresql://db/orders?ssl=true", Some(("db", Some(5432)))),
            ("redis://:$(PASSWORD)@db:7000/0", Some(("db", Some(7000)))),
            ("postgres://me:1234/x@db/orders", None),
            ("http://db:$(PORT)", None),
            ("http://db.$(DOMAIN)", None),
            ("unix:///run/db.sock", None),
        ] {
            assert_eq!(
                Address::parse(text).map(|address| (address.host, address.port_or_default())),
                expected,
                "{text}"
            );
        }
    }
}
