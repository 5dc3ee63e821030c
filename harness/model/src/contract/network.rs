//! The network rules of a contract, and the expected result of each connection in the network matrix. Each rule is a
//! *row* of a table in the document that the contract is based on. A *cell* of the matrix is the connection from one
//! source to one port of one destination.
//!
//! A connection must be allowed by both the source's egress and the destination's ingress. An end is *restricted* if it
//! is listed under `restrictedEgress` or `restrictedIngress`, and then allows only what a row lists. For an
//! unrestricted end, a row can still state that a connection must work. A cell is *open*, which means undecided, if no
//! row covers it and no restriction denies it.

use super::reference::{OverlayFilter, Ref};
use gauntlet_manifests::selector::Labels;
use gauntlet_manifests::yaml::Located;
use serde::{Deserialize, Serialize};

/// The allowed connections between workloads and peers. A connection must be allowed at both of its ends.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Network {
    /// Workloads that only listed sources may reach. A peer without labels stands for every pod of its namespace.
    #[serde(default)]
    pub restricted_ingress: Vec<Ref>,
    /// Workloads that may only reach listed destinations. A peer without labels stands for every pod of its namespace.
    #[serde(default)]
    pub restricted_egress: Vec<Ref>,
    /// Hosts with private addresses (RFC 1918) are probed too. `outside` does not cover them, so that only a row with
    /// `anywhere` lets a restricted workload reach them.
    #[serde(default)]
    pub excludes_private_ranges: bool,
    /// Sources and destinations that the document names and that are not workloads of the system.
    #[serde(default)]
    pub peers: Vec<Peer>,
    /// Allowed incoming connections.
    #[serde(default)]
    pub ingress: Vec<Rule>,
    /// Allowed outgoing connections.
    #[serde(default)]
    pub egress: Vec<Rule>,
    /// Connections on which the document is ambiguous: they are probed and reported, but never pass or fail.
    #[serde(default)]
    pub open: Vec<Rule>,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The restrictions were generated and not yet confirmed by a person: none of them affects the verdict.
    #[serde(default)]
    pub unconfirmed: bool,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// Pods outside the system, identified by namespace and labels.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Peer {
    /// The name by which rows refer to the peer.
    pub name: Located<String>,
    /// The namespace of the peer's pods.
    pub namespace: String,
    /// The labels of the peer's pods.
    #[serde(default)]
    pub labels: Labels,
    /// Generated and not yet confirmed by a person: its connections are reported, but do not affect the verdict.
    #[serde(default)]
    pub unconfirmed: bool,
}

/// A row of connections. Its ends are workloads, peers, or one of `dns`, `api-server`, `nodes`, `outside` (external
/// hosts), `metadata` (the cloud's metadata service) and `anywhere`.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Rule {
    /// The sources of the connections.
    pub from: Vec<Ref>,
    /// The destinations of the connections.
    pub to: Vec<Ref>,
    /// The destination ports; empty means every port.
    #[serde(default)]
    pub ports: Vec<Located<u16>>,
    /// The protocols of the connections.
    #[serde(default = "tcp")]
    pub protocols: Vec<Protocol>,
    /// The row of the document that this entry comes from or, for an `open` row, why the document does not decide it.
    /// Defaults to the sources and destinations.
    #[serde(default)]
    pub reference: String,
    /// Generated and not yet confirmed by a person: the connections it covers are reported, but do not affect the
    /// verdict.
    #[serde(default)]
    pub unconfirmed: bool,
}

fn tcp() -> Vec<Protocol> {
    vec![Protocol::Tcp]
}

#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    schemars::JsonSchema,
    strum::Display,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Protocol {
    Tcp,
    Udp,
}

/// Peers that every cluster has: its DNS, API server and nodes, external hosts, and the cloud's metadata service.
/// `anywhere` matches everything.
pub const BUILTIN_PEERS: [&str; 6] = ["dns", "api-server", "nodes", "outside", "metadata", ANYWHERE];

const ANYWHERE: &str = "anywhere";

/// What the contract says of one cell.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "expected", content = "row")]
pub enum Expected {
    /// The connection is allowed by the named rows.
    Allowed(String),
    /// The connection is denied by the named restriction on one of its ends.
    Denied(String),
    /// The document does not decide the connection, for the given reason.
    Open(String),
}

impl Expected {
    pub fn word(&self) -> &'static str {
        match self {
            Self::Allowed(_) => "allowed",
            Self::Denied(_) => "denied",
            Self::Open(_) => "left open",
        }
    }

    pub fn row(&self) -> &str {
        match self {
            Self::Allowed(row) | Self::Denied(row) | Self::Open(row) => row,
        }
    }
}

/// A connection to look up in the contract. `from` and `to` are names of workloads or peers, and are `None` for an end
/// that the contract does not name.
#[derive(Debug, Clone, Copy)]
pub struct Flow<'a> {
    pub from: Option<&'a str>,
    pub to: Option<&'a str>,
    pub port: u16,
    pub protocol: Protocol,
}

impl Rule {
    /// The rule's sources and destinations, as text.
    pub(super) fn ends(&self) -> String {
        let names = |parties: &[Ref]| parties.iter().map(|party| party.as_str()).collect::<Vec<&str>>().join(", ");
        format!("{} to {}", names(&self.from), names(&self.to))
    }

    fn covers(&self, flow: Flow<'_>) -> bool {
        let among = |list: &[Ref], party: Option<&str>| {
            list.iter().any(|name| name.value == ANYWHERE || Some(name.value.as_str()) == party)
        };
        among(&self.from, flow.from)
            && among(&self.to, flow.to)
            && self.protocols.contains(&flow.protocol)
            && (self.ports.is_empty() || self.ports.iter().any(|port| port.value == flow.port))
    }
}

type Column = fn(&Rule) -> &[Ref];

/// How the rules of one end treat a connection.
enum End<'a> {
    Listed(&'a str),
    /// Listed by an unconfirmed row.
    Unconfirmed(&'a str),
    NotListed,
    Unrestricted,
}

impl Network {
    /// How one end treats a connection. `rules` are the egress rows for a source, and the ingress rows for a
    /// destination. `column` returns the matching field of a rule, `from` or `to`.
    fn end<'a>(&'a self, rules: &'a [Rule], is_restricted: bool, column: Column, flow: Flow<'_>) -> End<'a> {
        let covering = || rules.iter().filter(|rule| rule.covers(flow));
        match covering().find(|rule| !rule.unconfirmed).or_else(|| covering().next()) {
            Some(rule) if rule.unconfirmed => End::Unconfirmed(&rule.reference),
            Some(rule) => End::Listed(&rule.reference),
            None if !is_restricted => End::Unrestricted,
            None => self.doubt(column, flow).map_or(End::NotListed, |rule| End::Unconfirmed(&rule.reference)),
        }
    }

    /// Finds an unconfirmed `open` row that covers the flow. Gauntlet generates such a row for a NetworkPolicy rule
    /// that it cannot interpret. That rule may allow the flow, so this end does not count as denying it. A row with
    /// `anywhere` at this end is ignored, because it stands for a rule of the other end.
    fn doubt(&self, column: Column, flow: Flow<'_>) -> Option<&Rule> {
        let names_this_end = |rule: &Rule| !column(rule).iter().any(|name| name.value == ANYWHERE);
        self.open.iter().find(|rule| rule.unconfirmed && rule.covers(flow) && names_this_end(rule))
    }

    /// All rows of `ingress`, `egress` and `open`.
    pub fn rules(&self) -> impl Iterator<Item = &Rule> {
        self.ingress.iter().chain(&self.egress).chain(&self.open)
    }

    /// A copy in which all ingress rows, egress rows and peers are confirmed. It is used to report what the outcome
    /// would be if a person confirmed them.
    pub fn assumed(&self) -> Self {
        let mut assumed = self.clone();
        assumed.ingress.iter_mut().chain(&mut assumed.egress).for_each(|rule| rule.unconfirmed = false);
        assumed.peers.iter_mut().for_each(|peer| peer.unconfirmed = false);
        assumed
    }

    pub fn restricts_ingress(&self, workload: &str) -> bool {
        self.restricted_ingress.iter().any(|name| name.value == workload)
    }

    pub fn restricts_egress(&self, workload: &str) -> bool {
        self.restricted_egress.iter().any(|name| name.value == workload)
    }

    /// Returns whether the contract allows the connection, denies it or leaves it open.
    pub fn expect(&self, flow: Flow<'_>) -> Expected {
        if let Some(rule) = self.open.iter().find(|rule| !rule.unconfirmed && rule.covers(flow)) {
            return Expected::Open(rule.reference.clone());
        }
        let is_party = |peer: &&Peer| [flow.from, flow.to].contains(&Some(peer.name.value.as_str()));
        if let Some(peer) = self.peers.iter().filter(|peer| peer.unconfirmed).find(is_party) {
            return Expected::Open(format!("unconfirmed: the peer {}", peer.name.value));
        }
        let restricts_egress = flow.from.is_some_and(|from| self.restricts_egress(from));
        let egress_end = self.end(&self.egress, restricts_egress, |rule| &rule.from, flow);
        let restricts_ingress = flow.to.is_some_and(|to| self.restricts_ingress(to));
        let ingress_end = self.end(&self.ingress, restricts_ingress, |rule| &rule.to, flow);
        let from = flow.from.unwrap_or("a stranger");
        let to = flow.to.unwrap_or("a stranger");
        match (egress_end, ingress_end) {
            (End::NotListed, _) => Expected::Denied(format!("no egress row of {from} lists it")),
            (_, End::NotListed) => Expected::Denied(format!("no ingress row of {to} lists it")),
            (End::Unconfirmed(row), _) | (_, End::Unconfirmed(row)) => Expected::Open(format!("unconfirmed: {row}")),
            (End::Listed(a), End::Listed(b)) => Expected::Allowed(format!("{a}; {b}")),
            (End::Listed(row), End::Unrestricted) | (End::Unrestricted, End::Listed(row)) => {
                Expected::Allowed(row.to_owned())
            }
            (End::Unrestricted, End::Unrestricted) => Expected::Open("no row speaks of it".to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NETWORK: &str = "
promise: p
restrictedIngress: [db]
restrictedEgress: [api, web]
peers: [{name: prometheus, namespace: monitoring}]
ingress:
  - {from: [api, web, batch], to: [db], ports: [5432, 5433], reference: in db}
  - {from: [prometheus], to: [api], ports: [9090], reference: scraped}
egress:
  - {from: [api], to: [db], ports: [5432], reference: out api}
  - {from: [api, web], to: [dns], ports: [53], protocols: [tcp, udp], reference: out dns}
  - {from: [web], to: [api], ports: [80], reference: out web}
  - {from: [web], to: [anywhere], ports: [443], reference: out anywhere}
open:
  - {from: [batch], to: [db], ports: [5433], reference: could be meant}
";

    fn expected(from: Option<&str>, to: Option<&str>, port: u16, protocol: Protocol) -> String {
        let network: Network = gauntlet_manifests::yaml::parse("n", NETWORK).unwrap();
        let expected = network.expect(Flow { from, to, port, protocol });
        format!("{}: {}", expected.word(), expected.row())
    }

    #[test]
    fn unconfirmed_row_leaves_its_cells_open() {
        use Protocol::Tcp;
        let text = NETWORK
            .replace("reference: out api", "reference: out api, unconfirmed: true")
            .replace("reference: scraped", "reference: scraped, unconfirmed: true");
        let network: Network = gauntlet_manifests::yaml::parse("n", &text).unwrap();
        let expected = |network: &Network, from, to, port| {
            let flow = Flow { from: Some(from), to: Some(to), port, protocol: Tcp };
            network.expect(flow).word()
        };
        for (from, to, port, now, assumed) in [
            ("api", "db", 5432, "left open", "allowed"),
            ("api", "db", 5433, "denied", "denied"),
            ("batch", "db", 5432, "allowed", "allowed"),
            ("prometheus", "api", 9090, "left open", "allowed"),
        ] {
            assert_eq!(expected(&network, from, to, port), now, "{from} {to} {port}");
            assert_eq!(expected(&network.assumed(), from, to, port), assumed, "{from} {to} {port}");
        }
    }

    #[test]
    fn unconfirmed_peer_is_not_judged() {
        let text = NETWORK.replace("namespace: monitoring}", "namespace: monitoring, unconfirmed: true}");
        let network: Network = gauntlet_manifests::yaml::parse("n", &text).unwrap();
        for (to, port, assumed) in [("api", 9090, "allowed"), ("db", 5432, "denied")] {
            let flow = Flow { from: Some("prometheus"), to: Some(to), port, protocol: Protocol::Tcp };
            assert_eq!(network.expect(flow).word(), "left open");
            assert_eq!(network.assumed().expect(flow).word(), assumed);
        }
    }

    #[test]
    fn unconfirmed_open_row_neither_denies_nor_allows() {
        let doubts = "open:
  - {from: [anywhere], to: [db], ports: [5432], reference: an address, unconfirmed: true}
  - {from: [api], to: [anywhere], reference: a block, unconfirmed: true}
";
        let text = format!("{}{doubts}", NETWORK.split("open:").next().unwrap());
        let network: Network = gauntlet_manifests::yaml::parse("n", &text).unwrap();
        for (from, to, port, says) in [
            (None, Some("db"), 5432, "left open"),
            (None, Some("db"), 5433, "denied"),
            (Some("api"), Some("db"), 5432, "allowed"),
            (Some("web"), Some("db"), 5432, "denied"),
            (Some("api"), Some("outside"), 443, "left open"),
            (Some("api"), Some("db"), 5433, "left open"),
            (Some("api"), Some("db"), 1, "denied"),
        ] {
            let flow = Flow { from, to, port, protocol: Protocol::Tcp };
            assert_eq!(network.expect(flow).word(), says, "{from:?} to {to:?} {port}");
            assert_eq!(network.assumed().expect(flow).word(), says, "{from:?} to {to:?} {port}");
        }
    }

    #[test]
    fn a_cell_needs_both_of_its_ends() {
        use Protocol::{Tcp, Udp};
        for (from, to, port, protocol, says) in [
            (Some("api"), Some("db"), 5432, Tcp, "allowed: out api; in db"),
            (Some("api"), Some("db"), 5433, Tcp, "denied: no egress row of api lists it"),
            (Some("api"), Some("db"), 5432, Udp, "denied: no egress row of api lists it"),
            (Some("web"), Some("db"), 5432, Tcp, "denied: no egress row of web lists it"),
            (Some("batch"), Some("db"), 5432, Tcp, "allowed: in db"),
            (Some("batch"), Some("db"), 5433, Tcp, "left open: could be meant"),
            (None, Some("db"), 5432, Tcp, "denied: no ingress row of db lists it"),
            (Some("web"), Some("api"), 80, Tcp, "allowed: out web"),
            (None, Some("api"), 80, Tcp, "left open: no row speaks of it"),
            (Some("prometheus"), Some("api"), 9090, Tcp, "allowed: scraped"),
            (Some("api"), Some("dns"), 53, Udp, "allowed: out dns"),
            (Some("batch"), Some("dns"), 53, Udp, "left open: no row speaks of it"),
            (Some("api"), Some("outside"), 443, Tcp, "denied: no egress row of api lists it"),
            (Some("web"), Some("outside"), 443, Tcp, "allowed: out anywhere"),
            (Some("web"), None, 443, Tcp, "allowed: out anywhere"),
            (Some("api"), None, 443, Tcp, "denied: no egress row of api lists it"),
        ] {
            assert_eq!(expected(from, to, port, protocol), says, "{from:?} to {to:?} {port}/{protocol}");
        }
    }
}
