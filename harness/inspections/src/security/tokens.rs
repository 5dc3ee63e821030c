//! `security.tokens`: requests without a valid token are refused. Every pod that checks tokens gets requests without a
//! token, with tokens that each have one flaw, and with a valid token. If the valid one is refused too, the refusals
//! prove nothing.
//!
//! The issuer is not part of the deployment, which is given a key of the run in place of the issuer's: see [`tokens`].
//! Where a Gateway checks tokens, the requests go to an Envoy in its place: see [`gateway`]. A valid token
//! also determines the identity that the program gets: see [`identity`].

use super::gateway::{self, Gateway};
use super::identity;
use futures::future::join_all;
use gauntlet_cluster::forward::{self, Port};
use gauntlet_cluster::ready;
use gauntlet_cluster::tokens::{self, Keys, Signer, TokenFlaw};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::tokens::{AUTHORIZATION, TokenCheck};
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::finding::NoReadyPod;
use gauntlet_core::property::{Compared, PropertyDifference};
use gauntlet_core::{Check, CheckResult, Error, Finding, Info, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{InspectionContext, Plan, Scenario};
use kube::ResourceExt;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::Semaphore;

check_kinds! {
    TOKENS_REQUIRED = "tokens-required", "{subject} serves only requests with a valid token",
        "{subject} does not check tokens as promised: {finding}";
}

findings! {
    NotServed { requests: BTreeMap<String, Unserved> } = "not-served"
        => requests
            .iter()
            .map(|(request, what)| format!("{request}: {}", described(what)))
            .collect::<Vec<_>>()
            .join("; ");
    TokensNotChecked = "tokens-not-checked"
        => "the program that checks tokens does not run: a stand-in answers every request";
    NoTokensPromised = "no-tokens-promised" => "the contract does not say which requests need a token";
}

/// Maximum number of concurrent port forwards.
const AT_ONCE: usize = 16;

/// Request timeout. The pod that checks tokens already has the keys.
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);

/// NetworkPolicies admit a new pod with a delay.
const ADMITTED_WITHIN: Duration = Duration::from_secs(30);

pub struct SecurityTokens;

impl Scenario for SecurityTokens {
    fn info(&self) -> Info {
        Info {
            name: "security.tokens",
            summary: "requests without a token, or with one that is not valid, are refused, \
                      and those with a valid one served",
            deadline: HumanDuration::from_secs(420),
            disturbs_nothing: true,
            expected: HumanDuration::from_secs(5),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        deployment.tokens().next().ok_or(NoTokensPromised)?;
        let identities = deployment.tokens().flat_map(|it| &it.identity).map(|identity| &identity.promise);
        Ok(vec![
            Plan::inspection(|ctx| self.run(ctx)).judges(deployment.tokens().map(|it| &it.promise).chain(identities)),
        ])
    }
}

impl SecurityTokens {
    async fn run(&self, ctx: &InspectionContext) -> Result<(), Error> {
        let promised: Vec<&TokenCheck> = tokens::checked(ctx.deployment()).collect();
        let gateways = gateway::promised(ctx.deployment());
        if promised.is_empty() && gateways.is_empty() {
            ctx.inapplicable(TokensNotChecked);
            return Ok(());
        }
        ctx.without_fault();
        ctx.phase(Phase::Observe);
        ctx.view().complete().await;
        let keys = tokens::own()?;
        let mut results = Vec::new();
        for check in promised {
            results.extend(check_tokens(ctx, keys, check).await?);
        }
        for (gateway, promised) in gateways {
            results.extend(check_gateway(ctx, keys, gateway, &promised).await?);
        }
        ctx.phase(Phase::Judge);
        results.into_iter().for_each(|result| ctx.record(result));
        Ok(())
    }
}

/// The token that a request presents, identified by its flaw; `None` for no token.
type PresentedToken = Option<TokenFlaw>;

/// A request and its response status, or the error.
#[derive(Debug)]
struct Exchange {
    pod: String,
    path: String,
    shown: PresentedToken,
    status: Result<u16, String>,
}

fn check_of(ctx: &InspectionContext, promised: &TokenCheck) -> Check {
    let check = ctx.check(TOKENS_REQUIRED, promised.promise.as_str());
    check.about(Subject::workload(promised.workload.as_str())).when(Situation::NoFault)
}

async fn check_tokens(ctx: &InspectionContext, keys: &Keys, promised: &TokenCheck) -> Result<Vec<CheckResult>, Error> {
    let check = check_of(ctx, promised);
    let Some(workload) = ctx.deployment().workload(promised.workload.as_str()) else {
        return Ok(vec![check.unknown(NoReadyPod)]);
    };
    let mut pods = ready::pods_of(workload, &ctx.view().snapshot());
    pods.retain(|pod| ready::is_ready(pod));
    if pods.is_empty() {
        return Ok(vec![check.unknown(NoReadyPod)]);
    }
    let pods: Vec<(String, String)> =
        pods.iter().map(|pod| (pod.namespace().unwrap_or_default(), pod.name_any())).collect();
    let ports: Vec<Port<'_>> =
        pods.iter().map(|(namespace, pod)| Port { namespace, pod, number: promised.port }).collect();
    let has_key = promised.secret.is_some() || !tokens::changed(ctx.deployed_objects(), &keys.published()).is_empty();
    let signer = Signer::load(ctx.access(), ctx.deployment(), promised).await?;
    let required = judge(&check, &probe_all(ctx, &signer, promised, has_key, &ports).await?);
    Ok([required].into_iter().chain(identity::check(ctx, &signer, promised, &ports).await?).collect())
}

/// Tests the entries of one Gateway through an Envoy in its place.
async fn check_gateway(
    ctx: &InspectionContext,
    keys: &Keys,
    gateway: Gateway<'_>,
    promised: &[&TokenCheck],
) -> Result<Vec<CheckResult>, Error> {
    let proxy = match gateway.start(ctx, promised, &keys.published()).await? {
        Ok(proxy) => proxy,
        Err(why) => {
            return Ok(promised.iter().map(|it| check_of(ctx, it).not_judged(Finding::quote(&why))).collect());
        }
    };
    let mut results = Vec::new();
    for &promised in promised {
        let ports = [proxy.port(gateway::PORT)];
        // Only the control is awaited. If it never gets an answer, the requests below show that.
        let signer = Signer::load(ctx.access(), ctx.deployment(), promised).await?;
        let valid = signer.header_value(TokenFlaw::None)?;
        let header = Some((AUTHORIZATION, valid.as_str()));
        let path = promised.paths.first().map_or("/", |path| path.as_str());
        let look = async || match forward::status(ctx.access(), ports[0], path, header, ANSWERS_WITHIN).await {
            Ok(status) if status < 500 => Ok(()),
            Ok(status) => Err(format!("status {status}")),
            Err(error) => Err(error.message),
        };
        let _ = ctx.poll_until(&format!("an answer on {path}"), ADMITTED_WITHIN, look).await;
        let asked = probe_all(ctx, &signer, promised, true, &ports).await?;
        results.push(judge(&check_of(ctx, promised), &asked));
        results.extend(identity::check(ctx, &signer, promised, &ports).await?);
    }
    proxy.remove().await?;
    Ok(results)
}

/// Requests every path at every port, without a token and with each of [`flaws`].
async fn probe_all(
    ctx: &InspectionContext,
    signer: &Signer<'_>,
    promised: &TokenCheck,
    has_key: bool,
    ports: &[Port<'_>],
) -> Result<Vec<Exchange>, Error> {
    let mut headers = vec![(None, None)];
    for flaw in flaws(promised, has_key) {
        headers.push((Some(flaw), Some(signer.header_value(flaw)?)));
    }
    let free = Semaphore::new(AT_ONCE);
    let mut probing = Vec::new();
    for port in ports {
        for path in &promised.paths {
            for (shown, value) in &headers {
                let header = value.as_deref().map(|value| (AUTHORIZATION, value));
                probing.push(probe_path(ctx, &free, *port, path.as_str(), *shown, header));
            }
        }
    }
    Ok(join_all(probing).await)
}

/// The tokens to try. A valid one exists only if the run has a key that the deployment trusts.
fn flaws(promised: &TokenCheck, has_key: bool) -> Vec<TokenFlaw> {
    let all = [
        TokenFlaw::None,
        TokenFlaw::Expired,
        TokenFlaw::ForeignSignature,
        TokenFlaw::OtherIssuer,
        TokenFlaw::OtherAudience,
    ];
    let is_tried = |flaw: &TokenFlaw| match flaw {
        TokenFlaw::None => has_key,
        TokenFlaw::OtherIssuer => promised.issuer.is_some(),
        TokenFlaw::OtherAudience => promised.audience.is_some(),
        _ => true,
    };
    all.into_iter().filter(is_tried).collect()
}

async fn probe_path(
    ctx: &InspectionContext,
    free: &Semaphore,
    port: Port<'_>,
    path: &str,
    shown: PresentedToken,
    header: Option<(&str, &str)>,
) -> Exchange {
    // The semaphore is never closed.
    let _place = free.acquire().await;
    let status = forward::status(ctx.access(), port, path, header, ANSWERS_WITHIN).await;
    Exchange { path: path.to_owned(), shown, status: status.map_err(|error| error.message), pod: port.pod.to_owned() }
}

/// The evaluation of one response.
#[derive(Debug, PartialEq, Eq)]
enum Evaluation {
    AsPromised,
    /// A valid token was refused or another request was served, with this status.
    Different(u16),
    /// Inconclusive, with the reason.
    Inconclusive(Unserved),
}

fn judge(check: &Check, asked: &[Exchange]) -> CheckResult {
    let mut properties = BTreeSet::new();
    let mut requests = BTreeMap::new();
    // Each difference, with the pods that show it.
    let mut found: BTreeMap<(String, u16), Vec<String>> = BTreeMap::new();
    for one in asked {
        let property = format!("requests for {} {}", one.path, shown(one.shown));
        match seen(one, serves_valid_token(one, asked)) {
            Evaluation::AsPromised => {}
            Evaluation::Different(status) => found.entry((property.clone(), status)).or_default().push(one.pod.clone()),
            Evaluation::Inconclusive(why) => {
                requests.insert(format!("{property} to {}", one.pod), why);
                continue;
            }
        }
        properties.insert(property);
    }
    let properties: Vec<String> = properties.into_iter().collect();
    let differences = found.into_iter().map(|((property, status), pods)| difference(property, status, pods));
    let differences: Vec<PropertyDifference> = differences.collect();
    match (differences.is_empty(), requests.is_empty() && !properties.is_empty()) {
        (false, _) => check.broken(Compared { properties, differences }),
        (true, true) => check.held(Compared { properties, differences }),
        (true, false) => check.unknown(NotServed { requests }),
    }
}

/// The difference for pods that responded with a status that is not as promised.
fn difference(property: String, status: u16, pods: Vec<String>) -> PropertyDifference {
    if is_refusal(status) {
        PropertyDifference::new(property, "served", format!("refused with status {status} by {}", pods.join(", ")))
    } else {
        PropertyDifference::new(property, "refused", format!("served with status {status} by {}", pods.join(", ")))
    }
}

fn shown(shown: PresentedToken) -> &'static str {
    match shown {
        None => "without a token",
        Some(TokenFlaw::None) => "with a valid token",
        Some(TokenFlaw::Expired) => "with an expired token",
        Some(TokenFlaw::ForeignSignature) => "with a token signed by an untrusted key",
        Some(TokenFlaw::OtherIssuer) => "with a token of another issuer",
        Some(TokenFlaw::OtherAudience) => "with a token for another audience",
    }
}

fn is_refusal(status: u16) -> bool {
    matches!(status, 401 | 403)
}

/// Whether the same pod serves the same request with a valid token.
fn serves_valid_token(one: &Exchange, asked: &[Exchange]) -> bool {
    asked.iter().any(|other| {
        (&other.pod, &other.path, other.shown) == (&one.pod, &one.path, Some(TokenFlaw::None))
            && other.status.as_ref().is_ok_and(|status| *status < 500 && *status != 429 && !is_refusal(*status))
    })
}

/// Refusals count only where a valid token is served.
fn seen(one: &Exchange, serves_valid_token: bool) -> Evaluation {
    let is_valid = one.shown == Some(TokenFlaw::None);
    match &one.status {
        Err(why) => Evaluation::Inconclusive(Unserved::Error(why.clone())),
        Ok(status) if *status >= 500 || *status == 429 => {
            Evaluation::Inconclusive(Unserved::Status { status: *status })
        }
        Ok(status) if is_valid && is_refusal(*status) => Evaluation::Different(*status),
        Ok(status) if !is_valid && !is_refusal(*status) => Evaluation::Different(*status),
        Ok(status) if !serves_valid_token => Evaluation::Inconclusive(Unserved::WithoutControl { status: *status }),
        Ok(_) => Evaluation::AsPromised,
    }
}

/// The result of a request that does not show whether tokens are checked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Unserved {
    /// A server error or a rate limit.
    Status { status: u16 },
    /// The request was refused, but no request with a valid token was served either.
    WithoutControl { status: u16 },
    /// The client's error.
    #[serde(untagged)]
    Error(String),
}

fn described(result: &Unserved) -> String {
    match result {
        Unserved::Status { status } => format!("status {status}"),
        Unserved::WithoutControl { status } => {
            format!("status {status}, which is inconclusive because no request with a valid token was served")
        }
        Unserved::Error(message) => message.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Outcome;

    fn asked(pod: &str, shown: PresentedToken, status: Result<u16, &str>) -> Exchange {
        Exchange { pod: pod.to_owned(), path: "/".to_owned(), shown, status: status.map_err(str::to_owned) }
    }

    fn check() -> Check {
        Check::new("security.tokens", TOKENS_REQUIRED, "p")
    }

    #[test]
    fn refusals_count_where_a_valid_token_is_served() {
        // The answers to requests without a token, with an expired one, and with a valid one.
        for (without, expired, valid, outcome) in [
            (Ok(401), Ok(403), Ok(200), Outcome::Held),
            // A 404 comes from the backend, so the token was accepted.
            (Ok(401), Ok(401), Ok(404), Outcome::Held),
            (Ok(200), Ok(401), Ok(200), Outcome::Broken),
            (Ok(404), Ok(401), Ok(404), Outcome::Broken),
            (Ok(401), Ok(200), Err("no answer"), Outcome::Broken),
            (Ok(401), Ok(401), Ok(401), Outcome::Broken),
            (Ok(401), Ok(401), Ok(503), Outcome::Unknown),
            (Ok(401), Err("no answer"), Ok(200), Outcome::Unknown),
        ] {
            let all = [
                asked("a", None, without),
                asked("a", Some(TokenFlaw::Expired), expired),
                asked("a", Some(TokenFlaw::None), valid),
            ];
            assert_eq!(judge(&check(), &all).outcome, outcome, "{all:?}");
        }
        assert_eq!(judge(&check(), &[]).outcome, Outcome::Unknown);
        // Another pod serves valid tokens, which says nothing of this one.
        let all = [asked("a", None, Ok(401)), asked("b", Some(TokenFlaw::None), Ok(200))];
        assert_eq!(judge(&check(), &all).outcome, Outcome::Unknown);
    }

    #[test]
    fn pods_that_serve_without_a_token_are_named() {
        let all = ["a", "b", "c"].map(|pod| asked(pod, None, Ok(if pod == "a" { 401 } else { 200 })));
        let Some(Compared { differences, .. }) = judge(&check(), &all).finding.read() else { panic!("no differences") };
        let served = "served with status 200 by b, c";
        assert_eq!(differences, [PropertyDifference::new("requests for / without a token", "refused", served)]);
    }
}
