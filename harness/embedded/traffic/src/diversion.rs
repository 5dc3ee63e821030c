//! A pod that answers for hosts outside of the cluster.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use serde::{Deserialize, Serialize};

/// Only pods with this label get [`ADDRESS`] for a diverted name.
pub const LABEL: &str = "gauntlet.test/diverted";

/// The address of all diverted names. To NetworkPolicies it is a public one (RFC 2544).
pub const ADDRESS: Ipv4Addr = Ipv4Addr::new(198, 19, 0, 1);

/// TCP connections to these ports of these hosts go to one port of a pod.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Diversion {
    /// IPv4 addresses, and domains as [`subdomain`] reads them.
    pub hosts: BTreeSet<String>,
    pub ports: BTreeSet<u16>,
    pub to: std::net::SocketAddr,
}

/// What `name` has before `domain`: nothing for the domain itself, and `None` for a name outside of it.
/// A `*` in the domain stands for the rest of its label.
pub fn subdomain<'a>(name: &'a str, domain: &str) -> Option<&'a str> {
    domain.rsplit('.').try_fold(name, |name, wanted| {
        let (rest, label) = name.rsplit_once('.').unwrap_or(("", name));
        let fits = wanted.split_once('*').map_or(label == wanted, |(start, _)| label.starts_with(start));
        (fits && !label.is_empty()).then_some(rest)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_domain_is_compared_label_by_label() {
        for (name, expected) in [
            ("s3.north.example", Some("")),
            ("my.dumps.s3-fips.north.example", Some("my.dumps")),
            ("db.north.example", None),
            ("north.example", None),
            ("s3.north.example.svc.cluster.local", None),
        ] {
            assert_eq!(subdomain(name, "s3*.*.example"), expected, "{name}");
        }
    }
}
