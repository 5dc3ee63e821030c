//! Decides where a confined program may connect. Input chooses what a renderer fetches, and can make it print the
//! answer. So an address that is not public needs the user's word.

use gauntlet_findings::Error;
use ipnet::IpNet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs};
use std::str::FromStr;
use std::{fmt, fs};

/// The ranges of addresses that are not public, each with the word for its kind.
pub(crate) const NOT_PUBLIC: [(&str, &str); 15] = [
    ("127.0.0.0/8", "loopback"),
    ("::1/128", "loopback"),
    // Linux takes the unspecified address for loopback.
    ("0.0.0.0/8", "loopback"),
    ("::/128", "loopback"),
    ("169.254.0.0/16", "link-local"),
    ("fe80::/10", "link-local"),
    ("10.0.0.0/8", "private"),
    ("172.16.0.0/12", "private"),
    ("192.168.0.0/16", "private"),
    ("fc00::/7", "private"),
    ("fec0::/10", "private"),
    // The ranges of carriers and VPNs, and of protocol assignments. Clouds serve metadata there.
    ("100.64.0.0/10", "private"),
    ("192.0.0.0/24", "private"),
    // Azure's host, as its virtual machines reach it.
    ("168.63.129.16/32", "private"),
    // Local translation to IPv4.
    ("64:ff9b:1::/48", "private"),
];

const DNS_PORT: u16 = 53;

/// The ports to which resolvers connect a UDP socket only to learn the route to an address that they have found.
const ROUTE_PROBES: [u16; 3] = [0, 9, DNS_PORT];

/// The kind of an address that is not public, such as `loopback`.
fn kind_of(address: IpAddr) -> Option<&'static str> {
    let address = match address {
        // NAT64 carries an IPv4 address in the last four bytes.
        IpAddr::V6(address) if address.segments()[..6] == [0x64, 0xff9b, 0, 0, 0, 0] => {
            Ipv4Addr::from_bits(address.to_bits() as u32).into()
        }
        other => other.to_canonical(),
    };
    let contains_address = |range: &str| range.parse::<IpNet>().is_ok_and(|range| range.contains(&address));
    NOT_PUBLIC.into_iter().find(|(range, _)| contains_address(range)).map(|(_, kind)| kind)
}

/// A server that the user has named: `HOST`, `HOST:PORT`, or a URL, which stands for its host and port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Server {
    host: String,
    /// `None` stands for all ports.
    port: Option<u16>,
}

#[derive(Debug, thiserror::Error)]
#[error("expected HOST or HOST:PORT, such as charts.example.com or 10.0.0.7:8080")]
pub struct NotAServer;

impl FromStr for Server {
    type Err = NotAServer;

    fn from_str(text: &str) -> Result<Self, NotAServer> {
        if let Ok(address) = text.parse::<IpAddr>() {
            return Ok(Self { host: address.to_string(), port: None });
        }
        let url: http::Uri = text.parse().map_err(|_| NotAServer)?;
        let authority = url.authority().ok_or(NotAServer)?;
        let host = authority.host();
        let has_invalid_port = url.port_u16().is_none() && !authority.as_str().ends_with(host);
        if host.is_empty() || host.contains('*') || has_invalid_port {
            return Err(NotAServer);
        }
        let usual_port = match url.scheme_str() {
            Some("http") => Some(80),
            Some("https" | "oci") => Some(443),
            _ => None,
        };
        Ok(Self { host: host.trim_matches(['[', ']']).to_owned(), port: url.port_u16().or(usual_port) })
    }
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.port {
            None => f.write_str(&self.host),
            Some(port) if self.host.contains(':') => write!(f, "[{}]:{port}", self.host),
            Some(port) => write!(f, "{}:{port}", self.host),
        }
    }
}

impl From<SocketAddr> for Server {
    fn from(address: SocketAddr) -> Self {
        Self { host: address.ip().to_string(), port: Some(address.port()) }
    }
}

impl Server {
    /// Whether the server has this address. Its name is resolved now, as the program has just done.
    fn is_at(&self, address: SocketAddr) -> bool {
        if self.port.is_some_and(|port| port != address.port()) {
            return false;
        }
        let resolved = (self.host.as_str(), address.port()).to_socket_addrs();
        resolved.into_iter().flatten().any(|own| own.ip().to_canonical() == address.ip())
    }
}

/// The servers to which this machine sends DNS queries.
pub(crate) fn name_servers() -> Vec<Server> {
    let settings = fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
    let values = settings.lines().filter_map(|line| line.trim().strip_prefix("nameserver"));
    let hosts = values.filter_map(|value| value.trim().split([' ', '\t', '%']).next());
    // Resolvers fall back to this machine.
    hosts.chain(["127.0.0.1"]).map(|host| Server { host: host.to_owned(), port: Some(DNS_PORT) }).collect()
}

/// Where one program may connect, and where it was refused.
#[derive(Debug, Default)]
pub(crate) struct Destinations {
    pub is_public_allowed: bool,
    pub servers: Vec<Server>,
    refused: Vec<SocketAddr>,
}

impl Destinations {
    /// Decides a connection, and remembers a refusal.
    pub fn admit(&mut self, address: SocketAddr) -> bool {
        let is_allowed_as_public = self.is_public_allowed && kind_of(address.ip()).is_none();
        if is_allowed_as_public || self.servers.iter().any(|server| server.is_at(address)) {
            // A name such as `localhost` has several addresses, and a program tries them until one works.
            self.refused.retain(|refused| refused.port() != address.port() || refused.is_ipv4() == address.is_ipv4());
            return true;
        }
        if self.is_public_allowed && !ROUTE_PROBES.contains(&address.port()) {
            self.refused.push(address);
        }
        false
    }

    /// The error that names the refused address of which a failed program's `complaint` speaks. A program may also try
    /// an address without needing it, as Helm does that of a default API server.
    pub fn refusal(&self, complaint: &str) -> Option<Error> {
        // Go names the address. git and ssh name the host as it was written, and the port.
        let is_named = |address: &&SocketAddr| {
            complaint.contains(&address.to_string()) || complaint.contains(&format!(" port {}", address.port()))
        };
        let address = self.refused.iter().rfind(is_named)?;
        let kind = kind_of(address.ip())?;
        let message = format!("it fetches from {address}, which is withheld because it is a {kind} address");
        Some(
            Error::input(message)
                .hint(format!("if you trust the input, pass --allow-fetch {address}, or the server's name")),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn destinations(servers: &[&str]) -> Destinations {
        let servers = servers.iter().map(|server| server.parse().unwrap()).collect();
        Destinations { is_public_allowed: true, servers, refused: vec![] }
    }

    #[test]
    fn only_public_addresses_need_no_word_of_the_user() {
        assert!(NOT_PUBLIC.iter().all(|(range, _)| range.parse::<IpNet>().is_ok()));
        for (address, expected) in [
            ("203.0.113.7", None),
            ("172.32.0.1", None),
            ("2001:db8::1", None),
            ("64:ff9b::203.0.113.7", None),
            ("127.8.0.1", Some("loopback")),
            ("0.0.0.0", Some("loopback")),
            ("::ffff:127.0.0.1", Some("loopback")),
            ("169.254.0.7", Some("link-local")),
            ("172.31.255.255", Some("private")),
            ("100.100.0.1", Some("private")),
            ("fd00::7", Some("private")),
            ("64:ff9b::10.0.0.7", Some("private")),
        ] {
            assert_eq!(kind_of(address.parse().unwrap()), expected, "{address}");
        }
    }

    #[test]
    fn a_named_server_allows_its_own_address_and_port() {
        for (server, address, expected) in [
            ("10.0.0.7", "10.0.0.7:22", true),
            ("10.0.0.7", "10.0.0.8:22", false),
            ("10.0.0.7:8080", "10.0.0.7:8081", false),
            ("localhost:8080", "127.0.0.1:8080", true),
            ("https://me:secret@10.0.0.7/charts", "10.0.0.7:443", true),
            ("https://10.0.0.7/charts", "10.0.0.7:80", false),
            ("fd00::7", "[fd00::7]:80", true),
            ("[fd00::7]:80", "[fd00::7]:80", true),
        ] {
            assert_eq!(destinations(&[server]).admit(address.parse().unwrap()), expected, "{server} {address}");
        }
    }

    #[test]
    fn a_server_is_printed_without_credentials_and_nonsense_is_refused() {
        assert_eq!("http://me:secret@[::1]/a".parse::<Server>().unwrap().to_string(), "[::1]:80");
        for text in ["", "/charts", "*.example.com", "10.0.0.0/8", "host:http", "host:70000", "a b"] {
            assert!(text.parse::<Server>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_refusal_counts_if_the_program_complains_of_it_and_no_other_address_of_the_name_worked() {
        let mut destinations = destinations(&["127.0.0.1:8080"]);
        for address in ["10.0.0.7:53", "[::1]:8080", "127.0.0.1:8080"] {
            destinations.admit(address.parse().unwrap());
        }
        assert_eq!(destinations.refusal("dial tcp [::1]:8080"), None);
        destinations.admit("10.0.0.7:80".parse().unwrap());
        assert_eq!(destinations.refusal("a template fails"), None);
        assert!(
            destinations.refusal("connect to host git port 80").unwrap().hints[0].contains("--allow-fetch 10.0.0.7:80")
        );
    }
}
