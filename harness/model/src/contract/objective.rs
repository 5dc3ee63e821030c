//! The steady state, client traffic, and the limits on what clients may notice of a disruption.

use super::reference::{OverlayFilter, Ref};
use super::request::Request;
use super::store::SecretKey;
use crate::Situation;
use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::yaml::Located;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

/// The steady state. It always includes that all serving workloads of the overlay are ready.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "camelCase")]
pub struct SteadyState {
    /// How long to wait for it after applying the overlay.
    pub within: HumanDuration,
    /// The workloads, all of them Jobs, that must have completed.
    pub completed_jobs: Vec<Ref>,
}

impl Default for SteadyState {
    fn default() -> Self {
        Self { within: HumanDuration::from_secs(300), completed_jobs: vec![] }
    }
}

/// Jobs that clients submit and expect to be done exactly once.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Pipeline {
    /// The name by which other entries and reports refer to it.
    pub name: Located<String>,
    /// The workload that accepts the work.
    pub workload: Ref,
    /// The workloads that do the work.
    #[serde(default)]
    pub workers: Vec<Ref>,
    /// Submits a job. `{value}` and `{id}` are a name that no other job has.
    pub submit: Located<Request>,
    /// Reads the state of the job `{id}`. If the response is JSON, `ends` and `runs` are read from it too.
    pub status: Located<Request>,
    /// The request header that carries `key`.
    pub key_header: Option<String>,
    /// The Secret key that holds the clients' API key.
    pub key: Option<SecretKey>,
    /// The entry of `tokens` for which clients send a valid token, in place of a key.
    pub token: Option<Ref>,
    /// The states in which a job has ended, as `status` reports them. Case-insensitive.
    pub final_states: Vec<String>,
    /// The final state of a successful job.
    pub done_state: String,
    /// The longest time from acceptance to completion of a job, without faults.
    pub done_within: HumanDuration,
    /// The id of the promise that checks of the pipeline count for.
    pub promise: Option<Ref>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

impl Pipeline {
    /// Whether this workload accepts or executes the pipeline's jobs.
    pub fn involves(&self, workload: &str) -> bool {
        self.workers.iter().chain([&self.workload]).any(|name| name.value == workload)
    }
}

/// The limits that must be met during faults and drains.
#[derive(Debug, Clone, Default, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "camelCase")]
pub struct Objectives {
    /// Limits for stores that lose a primary.
    pub failover: Vec<Failover>,
    /// Limits for JetStream and etcd stores that lose members.
    pub consensus: Vec<Consensus>,
    /// Limits while nodes are drained.
    pub drain: Option<Drain>,
    /// Limits for the jobs of pipelines.
    pub jobs: Option<Jobs>,
}

/// The requests that clients send to a Service, and the limits during disruptions. Without an entry, a Service with
/// several replicas must meet each scenario's default limits.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Serving {
    /// The name in reports. Without `service` and `url`, it is also the name of the Service.
    pub name: Option<Located<String>>,
    /// The Service, if `url` does not identify it.
    pub service: Option<Located<String>>,
    /// The URL that clients request instead of the pods' probe. Its scheme is `http`, `https`, `h2c`, `h2`, `ws`,
    /// `wss`, `sse`, `sses`, `grpc`, `grpcs`, `redis`, `sentinel`, `nats` or `tcp`.
    pub url: Option<Located<String>>,
    /// The HTTP status of a successful response. By default, any status below 500 is a success. If clients request the
    /// path of the pods' probe, any status is a success, because programs may fail their probes while they still serve.
    pub expect: Option<u16>,
    /// The entry of `tokens` whose token clients send. For HTTP URLs only.
    pub token: Option<Ref>,
    /// The request rate, from 1 to 1000, over new and reused connections together. Defaults to 20, or to the rate
    /// needed to detect more failures than `planned.errorsAtMost`.
    pub requests_per_second: Option<u32>,
    /// The longest time without an answer.
    pub unavailable_at_most: Option<HumanDuration>,
    /// The limits for planned disruptions: restarts, releases and drains.
    #[serde(default)]
    pub planned: RequestLimits,
    /// A separate limit for rolling restarts and upgrades.
    pub rollouts: Option<RolloutLimit>,
    /// The id of the promise under which the endpoint's checks are reported. Without it, they are reported under a
    /// built-in check.
    pub promise: Option<Ref>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
    /// Whether the entry was inferred for a store that was recognised in the manifests, and is not written in the
    /// contract.
    #[serde(skip)]
    pub is_inferred: bool,
}

/// Limits on error rate and latency during planned disruptions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "camelCase")]
pub struct RequestLimits {
    /// The share of requests that may fail.
    pub errors_at_most: Option<Percent>,
    /// The limit on the 99th percentile of latency. It must be less than the clients' timeout of 3 seconds.
    pub p99: Option<HumanDuration>,
}

/// What is promised of a Service while its pods are replaced by a rolling update.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct RolloutLimit {
    /// The share of requests that may fail.
    pub errors_at_most: Percent,
    /// The id of the promise that all checks of the Service during a rollout count for.
    pub promise: Ref,
}

impl Serving {
    /// The limit for rollouts, if there is one and this situation is a rollout.
    pub fn rollout_limit(&self, situation: &Situation) -> Option<&RolloutLimit> {
        self.rollouts.as_ref().filter(|_| matches!(situation, Situation::Restarted | Situation::Upgraded))
    }

    /// The Service behind the endpoint; `None` if the contract does not identify it.
    pub fn service(&self) -> Option<&str> {
        let stated_service = self.service.as_ref().map(|service| service.value.as_str());
        match &self.url {
            Some(url) => stated_service.or_else(|| service_of(&url.value)),
            None => stated_service.or(self.name.as_ref().map(|name| name.value.as_str())),
        }
    }

    /// Whether the entry describes the Service's default endpoint rather than an additional one.
    pub fn is_of_service(&self) -> bool {
        self.name.as_ref().is_none_or(|name| Some(name.value.as_str()) == self.service())
    }

    /// Requests per second; `None` for the clients' default.
    pub fn rate(&self) -> Option<u32> {
        let share = self.planned.errors_at_most.filter(|share| share.0 > 0.0);
        self.requests_per_second.or_else(|| share.map(Percent::detecting_rate))
    }

    /// The entry's location in the contract.
    pub fn place(&self) -> Option<&Located<String>> {
        self.name.as_ref().or(self.service.as_ref()).or(self.url.as_ref())
    }
}

/// The Service whose in-cluster DNS name is the host of a URL.
fn service_of(url: &str) -> Option<&str> {
    let host = url.split_once("://")?.1.split(['/', ':']).next()?;
    let inside = host.strip_suffix(".cluster.local").unwrap_or(host);
    let (service, rest) = inside.split_once('.').unwrap_or((inside, "svc"));
    (rest == "svc" || rest.ends_with(".svc")).then_some(service)
}

/// A percentage, written as `0.1%`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Percent(pub f64);

impl Percent {
    /// Returns a request rate that is high enough to test this limit: 15 s must contain so many requests that the limit
    /// allows two failures. For 0.1%, that is 134 requests a second. The rate is at least 20, and at most what a client
    /// can send while other clients run too.
    fn detecting_rate(self) -> u32 {
        const AT_MOST: f64 = 200.0;
        (2.0 * 100.0 / self.0 / 15.0).ceil().clamp(20.0, AT_MOST) as u32
    }
}

impl<'de> Deserialize<'de> for Percent {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
    }
}

impl serde::Serialize for Percent {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{}%", self.0))
    }
}

impl std::str::FromStr for Percent {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let share = text.strip_suffix('%').and_then(|number| number.trim().parse().ok());
        let share = share.filter(|share| (0.0..=100.0).contains(share));
        share.map(Self).ok_or_else(|| Error::input(format!("`{text}` is not a percentage from `0%` to `100%`")))
    }
}

/// The request timeout of Service clients.
pub const CLIENTS_WAIT: HumanDuration = HumanDuration::from_secs(3);

/// The URL schemes that clients support: HTTP/1.1, HTTP/2, WebSocket, server-sent events and the gRPC health protocol,
/// each plain and [over TLS](OVER_TLS); a write and read on Redis, directly or on the primary that a Sentinel names; a
/// publish and receive on NATS; and a bare TCP connection.
pub const SCHEMES: [&str; 14] =
    ["http", "https", "h2c", "h2", "ws", "wss", "sse", "sses", "grpc", "grpcs", "redis", "sentinel", "nats", "tcp"];

/// The schemes that use TLS.
pub const OVER_TLS: [&str; 5] = ["https", "h2", "wss", "sses", "grpcs"];

/// Whether a URL's scheme uses TLS.
pub fn is_over_tls(url: &str) -> bool {
    url.split_once("://").is_some_and(|(scheme, _)| OVER_TLS.contains(&scheme))
}

/// The schemes that require a port and return no HTTP status.
pub const WITH_PORT: [&str; 6] = ["grpc", "grpcs", "redis", "sentinel", "nats", "tcp"];

/// The maximum request rate. Higher rates would measure the clients, not the system.
pub const REQUESTS_PER_SECOND_AT_MOST: u32 = 1000;

/// How a store survives the loss of a primary.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Failover {
    /// The entry of `stores` that the limits are for.
    pub store: Ref,
    /// The time in which clients must be served again.
    pub budget: FailoverBudget,
    /// The share of writes acknowledged by the primary alone that may be lost, in percent.
    pub plain_loss_percent: f64,
    /// How many writes that a replica also acknowledged may be lost.
    pub replicated_loss: u64,
    /// The time for the lost member to rejoin and sync, from when it may restart.
    pub rejoin_within: HumanDuration,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The limits were generated and not yet confirmed by a person: their promise does not affect the verdict.
    #[serde(default)]
    pub unconfirmed: bool,
    /// Whether these are the default limits of the store's kind, which nobody has promised.
    #[serde(skip)]
    pub is_inferred: bool,
}

/// The time limit for a failover. For a Redis Cluster, the limit is `nodeTimeoutFactor` times the running cluster's
/// node timeout, plus `plus`, and at most `atMost`. For other stores, the limit is `atMost`.
#[derive(Debug, Clone, Copy, PartialEq, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct FailoverBudget {
    /// The multiple of a Redis Cluster's node timeout.
    #[serde(default)]
    pub node_timeout_factor: f64,
    /// The time that is added to that multiple.
    #[serde(default)]
    pub plus: HumanDuration,
    /// The upper bound of the time.
    pub at_most: HumanDuration,
}

impl FailoverBudget {
    /// The time within which clients must be served again, given the cluster's node timeout.
    pub fn for_node_timeout(&self, node_timeout: std::time::Duration) -> std::time::Duration {
        let seconds = (node_timeout.as_secs_f64() * self.node_timeout_factor).max(0.0);
        let scaled = std::time::Duration::try_from_secs_f64(seconds).unwrap_or(self.at_most.0);
        scaled.saturating_add(self.plus.0).min(self.at_most.0)
    }
}

/// How a consensus-based store survives the loss of members.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Consensus {
    /// The entry of `stores` that the limits are for.
    pub store: Ref,
    /// The time in which clients are served again after a member was lost.
    pub resume: ElectionBudget,
    /// The time in which clients are served again after the quorum is restored. This limit is separate from `resume`,
    /// because elections fail if they begin before enough members are up.
    pub restore: ElectionBudget,
    /// The time for every replica to catch up, from when the lost members may restart.
    pub whole_within: HumanDuration,
    /// Consumer acknowledgements that a member confirmed within this time before its loss may be lost with it.
    pub forgotten_acks_within: HumanDuration,
    /// The longest unavailability of the store's dependents while one member is down.
    #[serde(default)]
    pub unavailable_at_most: Vec<Unavailability>,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The limits were generated and not yet confirmed by a person: their promise does not affect the verdict.
    #[serde(default)]
    pub unconfirmed: bool,
}

/// A time: `elections` times the longest election time, plus `plus`, and at most `atMost`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ElectionBudget {
    /// The number of elections that may be needed; at least 1.
    pub elections: u32,
    /// The time that is added to that of the elections.
    pub plus: HumanDuration,
    /// The upper bound of the time.
    pub at_most: HumanDuration,
}

impl ElectionBudget {
    /// The time within which clients must be served again, if one election takes at most `slowest`.
    pub fn for_election(&self, slowest: std::time::Duration) -> std::time::Duration {
        slowest.saturating_mul(self.elections).saturating_add(self.plus.0).min(self.at_most.0)
    }
}

/// What clients may notice while nodes are drained one after the other.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Drain {
    /// The time limit for draining one node.
    pub within: HumanDuration,
    /// The longest unavailability of stores and pipelines.
    pub unavailable_at_most: Vec<Unavailability>,
    /// The share of writes acknowledged by a primary alone that may be lost, in percent.
    pub plain_loss_percent: f64,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The limits were generated and not yet confirmed by a person: their promise does not affect the verdict.
    #[serde(default)]
    pub unconfirmed: bool,
}

/// How long clients may go without a successful operation.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Unavailability {
    /// The name of a store or a pipeline.
    pub of: Ref,
    /// The longest time in which no operation succeeds.
    pub window: HumanDuration,
    /// For a pipeline: how many requests its pods may interrupt by terminating before they respond. Their outcome is
    /// unknown. Other unknown outcomes, from timeouts and server errors, are limited by `window`.
    pub interrupted_at_most: Option<u64>,
}

/// The time limit for jobs under any single disruption.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Jobs {
    /// The time after the disruption by which every accepted job must have ended.
    pub settled_within: HumanDuration,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
}

/// Applies the URL, expected status, token and rate from each of the contract's entries to the endpoint of the entry's
/// Service. An entry whose name differs from that of its Service adds a further endpoint instead.
pub fn with_request_settings<'a>(
    mut endpoints: Vec<Endpoint>,
    objectives: impl IntoIterator<Item = &'a Serving>,
) -> Vec<Endpoint> {
    for objective in objectives {
        let is_for_service = |endpoint: &&mut Endpoint| Some(endpoint.service.as_str()) == objective.service();
        let Some(endpoint) = endpoints.iter_mut().find(is_for_service) else { continue };
        let configured = Endpoint {
            url: objective.url.as_ref().map_or_else(|| endpoint.url.clone(), |url| url.value.clone()),
            expect: objective.expect,
            token: objective.token.as_ref().map(|name| name.value.clone()),
            is_from_contract: objective.url.is_some(),
            requests_per_second: objective.rate(),
            ..endpoint.clone()
        };
        match objective.name.as_ref().filter(|_| !objective.is_of_service()) {
            None => *endpoint = configured,
            Some(name) => endpoints.push(Endpoint { name: name.value.clone(), ..configured }),
        }
    }
    endpoints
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
        let endpoint = |text: &str| gauntlet_manifests::yaml::parse::<Serving>("e", text);
        for (text, service, is_of_service) in [
            ("{name: shop, url: 'http://web.shop.svc/health'}", Some("web"), false),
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
            ("planned: {errorsAtMost: 0.1%}", Some(134)),
            ("planned: {errorsAtMost: 0.01%}", Some(200)),
            ("planned: {errorsAtMost: 5%}", Some(20)),
            ("planned: {errorsAtMost: 0%}", None),
            ("planned: {errorsAtMost: 0.1%}, requestsPerSecond: 7", Some(7)),
            ("planned: {p99: 1s}", None),
        ] {
            assert_eq!(endpoint(&format!("{{name: web, {text}}}")).unwrap().rate(), rate, "{text}");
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
    fn election_budget_scales_with_election_time_up_to_its_bound() {
        let budget =
            ElectionBudget { elections: 2, plus: HumanDuration::from_secs(2), at_most: HumanDuration::from_secs(30) };
        assert_eq!(budget.for_election(Duration::from_secs(9)), Duration::from_secs(20));
        assert_eq!(budget.for_election(Duration::from_secs(20)), Duration::from_secs(30));
    }

    #[test]
    fn budgets_with_extreme_factors_stay_within_their_bounds() {
        let plus = HumanDuration::from_secs(1);
        let at_most = HumanDuration::from_secs(30);
        for (node_timeout_factor, expected) in [(1e300, at_most), (-1.0, plus), (f64::NAN, plus)] {
            assert_eq!(FailoverBudget { node_timeout_factor, plus, at_most }.for_node_timeout(plus.0), expected.0);
        }
        let budget = ElectionBudget { elections: u32::MAX, plus, at_most };
        assert_eq!(budget.for_election(std::time::Duration::MAX), at_most.0);
    }
}
