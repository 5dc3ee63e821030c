//! When the system is in order, what its clients do, and how much of a disturbance they may notice.

use super::model::{Only, Ref};
use super::store::SecretKey;
use crate::duration::HumanDuration;
use crate::yaml::Located;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

/// When the system is in order. All serving workloads of the overlay ready is understood.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default, rename_all = "camelCase")]
pub struct SteadyState {
    /// How long to wait for it after applying the overlay.
    pub within: HumanDuration,
    /// Jobs that must have completed.
    pub completed_jobs: Vec<Ref>,
}

impl Default for SteadyState {
    fn default() -> Self {
        Self { within: HumanDuration::from_secs(300), completed_jobs: vec![] }
    }
}

/// Work that clients hand in and expect to be done exactly once.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Pipeline {
    pub name: Located<String>,
    /// The workload that accepts the work.
    pub workload: Ref,
    /// The workloads that do the work.
    #[serde(default)]
    pub workers: Vec<Ref>,
    /// `POST` here hands in a job.
    pub submit_url: String,
    /// `GET` here, with `{id}` replaced, tells the state of a job.
    pub status_url: String,
    /// The header that carries the key, and the secret it comes from.
    #[serde(default)]
    pub key_header: Option<String>,
    #[serde(default)]
    pub key: Option<SecretKey>,
    /// The entry of `tokens` for which clients send a valid token, in place of a key.
    #[serde(default)]
    pub token: Option<Ref>,
    /// States from which a job does not move on, as `status_url` names them, in whatever case.
    pub final_states: Vec<String>,
    /// The one in which every job ends when nothing is wrong.
    pub done_state: String,
    /// An accepted job is done this long after its acceptance, when nothing is wrong.
    pub done_within: HumanDuration,
    #[serde(default)]
    pub promise: Option<Ref>,
    #[serde(default)]
    pub overlays: Only,
}

/// The limits that promises set to faults and to drains.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Objectives {
    #[serde(default)]
    pub failover: Vec<Failover>,
    #[serde(default)]
    pub consensus: Vec<Consensus>,
    #[serde(default)]
    pub drain: Option<Drain>,
    #[serde(default)]
    pub jobs: Option<Jobs>,
}

/// What clients ask of a Service, and what they may notice of disturbances. Without an entry, a Service with several replicas is
/// held to the limits of each scenario.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Serving {
    /// What reports call it. The name of the Service where nothing else is asked of it than its pods are probed for.
    #[serde(default)]
    pub name: Option<Located<String>>,
    /// The Service, where `url` does not say which.
    #[serde(default)]
    pub service: Option<Located<String>>,
    /// What clients ask for, in place of what its pods are probed for, such as `http://shop.shop.svc/cart`; with the schemes of
    /// [`SCHEMES`].
    #[serde(default)]
    pub url: Option<Located<String>>,
    /// The HTTP status of a good answer. Without it those below 500 are, and of what pods are probed for all: programs tell probes of
    /// trouble while they still serve.
    #[serde(default)]
    pub expect: Option<u16>,
    /// The entry of `tokens` whose token clients send along. For URLs that are answered over HTTP.
    #[serde(default)]
    pub token: Option<Ref>,
    /// How many requests clients send, new connections and kept ones together. Without it twenty, or as many as show whether more fail
    /// than `errors_at_most`.
    #[serde(default)]
    pub requests_per_second: Option<u32>,
    /// Longest time without an answer.
    #[serde(default)]
    pub unavailable_at_most: Option<HumanDuration>,
    /// Share of requests that may fail, whatever happens. Those without an answer count as failed.
    #[serde(default)]
    pub errors_at_most: Option<Percent>,
    /// 99 of 100 requests take no longer, whatever happens. Less than [`CLIENTS_WAIT`].
    #[serde(default)]
    pub p99: Option<HumanDuration>,
    /// Limits of their own for what nobody plans: pods, nodes or the API server are lost.
    #[serde(default)]
    pub unplanned: RequestLimits,
    /// Without it, this says what is [expected](crate::expectation::SERVES) of every deployment.
    #[serde(default)]
    pub promise: Option<Ref>,
    #[serde(default)]
    pub overlays: Only,
}

/// How many requests may fail, and how long the others may take. What is absent is not limited here.
#[derive(Debug, Clone, Copy, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default, rename_all = "camelCase")]
pub struct RequestLimits {
    pub errors_at_most: Option<Percent>,
    /// Less than [`CLIENTS_WAIT`].
    pub p99: Option<HumanDuration>,
}

impl Serving {
    /// The limits that count while something planned happens (restarts, releases, drains), or else while something is lost.
    pub fn limits(&self, is_planned: bool) -> RequestLimits {
        let own = if is_planned { RequestLimits::default() } else { self.unplanned };
        RequestLimits { errors_at_most: own.errors_at_most.or(self.errors_at_most), p99: own.p99.or(self.p99) }
    }

    /// The Service that answers; `None` where the contract does not tell.
    pub fn service(&self) -> Option<&str> {
        let named = self.service.as_ref().map(|service| service.value.as_str());
        match &self.url {
            Some(url) => named.or_else(|| service_of(&url.value)),
            None => named.or(self.name.as_ref().map(|name| name.value.as_str())),
        }
    }

    /// Whether it is about what clients ask anyway, and nothing that is asked besides.
    pub fn is_of_service(&self) -> bool {
        self.name.as_ref().is_none_or(|name| Some(name.value.as_str()) == self.service())
    }

    /// How many requests clients send a second; `None` leaves it to them.
    pub fn rate(&self) -> Option<u32> {
        let share = self.errors_at_most.filter(|share| share.0 > 0.0);
        self.requests_per_second.or_else(|| share.map(Percent::shown_by))
    }

    /// Where the contract has it.
    pub fn place(&self) -> Option<&Located<String>> {
        self.name.as_ref().or(self.service.as_ref()).or(self.url.as_ref())
    }
}

/// The Service whose name inside a cluster is the host of a URL.
fn service_of(url: &str) -> Option<&str> {
    let host = url.split_once("://")?.1.split(['/', ':']).next()?;
    let inside = host.strip_suffix(".cluster.local").unwrap_or(host);
    let (service, rest) = inside.split_once('.').unwrap_or((inside, "svc"));
    (rest == "svc" || rest.ends_with(".svc")).then_some(service)
}

/// A share of a hundred, written as `0.1%`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Percent(pub f64);

impl Percent {
    /// The rate of requests by which one more failure than may be shows within a quarter of a minute, as far as clients can send so
    /// many beside others.
    fn shown_by(self) -> u32 {
        const AT_MOST: f64 = 200.0;
        (2.0 * 100.0 / self.0 / 15.0).ceil().clamp(20.0, AT_MOST) as u32
    }
}

impl<'de> Deserialize<'de> for Percent {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let share = text.strip_suffix('%').and_then(|number| number.trim().parse().ok());
        let share = share.filter(|share| (0.0..=100.0).contains(share));
        share.map(Self).ok_or_else(|| D::Error::custom(format!("`{text}` is not a percentage from `0%` to `100%`")))
    }
}

/// How long clients of Services wait for an answer.
pub const CLIENTS_WAIT: HumanDuration = HumanDuration::from_secs(3);

/// How clients can ask a Service: HTTP/1.1, HTTP/2, a WebSocket, server-sent events and the gRPC health protocol, each without TLS and
/// [over TLS](OVER_TLS); a value written to a Redis and read, the same of the primary that a Sentinel names, a message published to a
/// NATS server and received, and a TCP connection alone.
pub const SCHEMES: [&str; 14] =
    ["http", "https", "h2c", "h2", "ws", "wss", "sse", "sses", "grpc", "grpcs", "redis", "sentinel", "nats", "tcp"];

/// Those that speak TLS.
pub const OVER_TLS: [&str; 5] = ["https", "h2", "wss", "sses", "grpcs"];

/// Whether clients speak TLS where a URL leads.
pub fn is_over_tls(url: &str) -> bool {
    url.split_once("://").is_some_and(|(scheme, _)| OVER_TLS.contains(&scheme))
}

/// Those whose URLs have to name a port, and are not answered with an HTTP status.
pub const WITH_PORT: [&str; 6] = ["grpc", "grpcs", "redis", "sentinel", "nats", "tcp"];

/// More would measure the clients.
pub const REQUESTS_PER_SECOND_AT_MOST: u32 = 1000;

/// How a store survives the loss of a primary.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Failover {
    pub store: Ref,
    pub budget: FailoverBudget,
    /// Share of plainly acknowledged writes that may be lost, in percent.
    pub plain_loss_percent: f64,
    /// Writes acknowledged by a replica too that may be lost.
    pub replicated_loss: u64,
    /// The lost member is back, in sync, this long after it was allowed to come back.
    pub rejoin_within: HumanDuration,
    pub promise: Ref,
    /// These figures were proposed by a program and not yet confirmed by a person: their promise counts for nothing.
    #[serde(default, alias = "guessed")]
    pub unconfirmed: bool,
}

/// `node_timeout_factor` times the live node timeout, plus `plus`, at most `at_most`. Only a Redis Cluster has such a timeout: of others
/// `at_most` alone counts.
#[derive(Debug, Clone, Copy, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct FailoverBudget {
    #[serde(default)]
    pub node_timeout_factor: f64,
    #[serde(default)]
    pub plus: HumanDuration,
    pub at_most: HumanDuration,
}

impl FailoverBudget {
    /// The time in which clients are served again.
    pub fn for_node_timeout(&self, node_timeout: std::time::Duration) -> std::time::Duration {
        (node_timeout.mul_f64(self.node_timeout_factor) + self.plus.0).min(self.at_most.0)
    }
}

/// How a store whose members vote survives the loss of some of them.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Consensus {
    pub store: Ref,
    /// The time in which clients are served again after a member was lost.
    pub resume: ElectionBudget,
    /// The same after a quorum came back: elections that begin before enough members are up come to nothing.
    pub restore: ElectionBudget,
    /// Every replica is current again this long after the lost members were allowed to come back.
    pub whole_within: HumanDuration,
    /// How long before a member was lost it may have confirmed acknowledgements of a consumer that are forgotten with it.
    pub forgotten_acks_within: HumanDuration,
    /// Longest time in which others that rely on the store get nothing done while one member is lost.
    #[serde(default)]
    pub unavailable_at_most: Vec<Unavailability>,
    pub promise: Ref,
    /// These figures were proposed by a program and not yet confirmed by a person: their promise counts for nothing.
    #[serde(default, alias = "guessed")]
    pub unconfirmed: bool,
}

/// As long as `elections` elections at their slowest take, plus `plus`, at most `at_most`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ElectionBudget {
    pub elections: u32,
    pub plus: HumanDuration,
    pub at_most: HumanDuration,
}

impl ElectionBudget {
    /// The time in which clients are served again, where one election takes `slowest` at the most.
    pub fn for_election(&self, slowest: std::time::Duration) -> std::time::Duration {
        (slowest * self.elections + self.plus.0).min(self.at_most.0)
    }
}

/// What clients may notice while nodes are drained one after the other.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Drain {
    /// One node is empty after this long.
    pub within: HumanDuration,
    /// Longest time in which no operation of a kind succeeds.
    pub unavailable_at_most: Vec<Unavailability>,
    /// Share of plainly acknowledged writes that may be lost, in percent.
    pub plain_loss_percent: f64,
    pub promise: Ref,
    /// These figures were proposed by a program and not yet confirmed by a person: their promise counts for nothing.
    #[serde(default, alias = "guessed")]
    pub unconfirmed: bool,
}

/// How long clients may go without a successful operation.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Unavailability {
    /// A store or a pipeline.
    pub of: Ref,
    pub window: HumanDuration,
    /// Of a pipeline: how many requests its pods may cut, by ending before they have answered. Their outcome is unknown. Other unknown
    /// outcomes, of time-outs and errors of servers, `window` limits.
    #[serde(default, rename = "cutAtMost")]
    pub cut_at_most: Option<u64>,
}

/// What happens to jobs under any single disturbance.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Jobs {
    pub lost: u64,
    pub duplicated: u64,
    /// Every accepted job has ended this long after the disturbance is over.
    pub settled_within: HumanDuration,
    pub promise: Ref,
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn the_failover_budget_follows_the_live_timeout_up_to_its_bound() {
        let budget = FailoverBudget {
            node_timeout_factor: 2.0,
            plus: HumanDuration::from_secs(2),
            at_most: HumanDuration::from_secs(15),
        };
        assert_eq!(budget.for_node_timeout(Duration::from_secs(5)), Duration::from_secs(12));
        assert_eq!(budget.for_node_timeout(Duration::from_secs(15)), Duration::from_secs(15));
    }

    #[test]
    fn an_endpoint_names_its_service_by_its_url() {
        let endpoint = |text: &str| crate::yaml::parse::<Serving>("e", text);
        for (text, service, is_of_service) in [
            ("{name: shop, url: 'http://web.shop.svc/health', errorsAtMost: 0.1%}", Some("web"), false),
            ("{name: web, url: 'http://web.shop.svc.cluster.local:81/'}", Some("web"), true),
            ("{name: web, unavailableAtMost: 2s}", Some("web"), true),
            ("{url: 'grpc://web:5000'}", Some("web"), true),
            ("{name: out, url: 'https://shop.example.com/'}", None, false),
            ("{name: out, url: 'https://shop.example.com/', service: web}", Some("web"), false),
        ] {
            let endpoint = endpoint(text).unwrap();
            assert_eq!((endpoint.service(), endpoint.is_of_service()), (service, is_of_service), "{text}");
        }
        for (text, rate) in [
            ("errorsAtMost: 0.1%", Some(134)),
            ("errorsAtMost: 0.01%", Some(200)),
            ("errorsAtMost: 5%", Some(20)),
            ("errorsAtMost: 0%", None),
            ("errorsAtMost: 0.1%, requestsPerSecond: 7", Some(7)),
            ("p99: 1s", None),
        ] {
            assert_eq!(endpoint(&format!("{{name: web, {text}}}")).unwrap().rate(), rate, "{text}");
        }
        for wrong in ["0.1", "101%", "many%"] {
            assert!(endpoint(&format!("{{name: web, errorsAtMost: '{wrong}'}}")).is_err(), "{wrong}");
        }
    }

    #[test]
    fn limits_count_in_every_situation_that_has_none_of_its_own() {
        let limits = |errors: Option<f64>, p99: Option<u64>| RequestLimits {
            errors_at_most: errors.map(Percent),
            p99: p99.map(HumanDuration::from_secs),
        };
        for (text, planned, unplanned) in [
            ("errorsAtMost: 1%, p99: 1s", limits(Some(1.0), Some(1)), limits(Some(1.0), Some(1))),
            ("errorsAtMost: 1%, unplanned: {errorsAtMost: 50%}", limits(Some(1.0), None), limits(Some(50.0), None)),
            ("p99: 1s, unplanned: {p99: 2s}", limits(None, Some(1)), limits(None, Some(2))),
            ("unplanned: {p99: 2s}", limits(None, None), limits(None, Some(2))),
            ("unavailableAtMost: 2s", limits(None, None), limits(None, None)),
        ] {
            let serving: Serving = crate::yaml::parse("e", &format!("{{name: web, {text}}}")).unwrap();
            assert_eq!([serving.limits(true), serving.limits(false)], [planned, unplanned], "{text}");
        }
    }

    #[test]
    fn a_url_says_whether_clients_speak_tls() {
        assert!(OVER_TLS.iter().all(|scheme| SCHEMES.contains(scheme)));
        for (url, expected) in [("https://a", true), ("grpcs://a:1", true), ("h2c://a", false), ("sse://a", false)] {
            assert_eq!(is_over_tls(url), expected, "{url}");
        }
    }

    #[test]
    fn the_budget_of_elections_follows_their_slowest_up_to_its_bound() {
        let budget =
            ElectionBudget { elections: 2, plus: HumanDuration::from_secs(2), at_most: HumanDuration::from_secs(30) };
        assert_eq!(budget.for_election(Duration::from_secs(9)), Duration::from_secs(20));
        assert_eq!(budget.for_election(Duration::from_secs(20)), Duration::from_secs(30));
    }
}
