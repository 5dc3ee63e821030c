//! `security.tokens`: requests without a valid token are refused. Every pod that checks tokens is asked without one, with tokens that are
//! not valid for one reason each, and with a valid one: where that is refused too, refusals say nothing.
//!
//! The issuer is no part of the deployment, which has a key of the run in place of the issuer's: see [`tokens`].

use futures::future::join_all;
use gauntlet_cluster::forward::{self, Port};
use gauntlet_cluster::ready;
use gauntlet_cluster::tokens::{self, Flaw, Keys};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::tokens::TokenCheck;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::finding::{NotObserved, PropertyDifference};
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Check, CheckResult, Error, Finding, Info, Situation, Subject, names};
use gauntlet_engine::{Scenario, ScenarioContext};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::Semaphore;

/// Connections that are forwarded at a time.
const AT_ONCE: usize = 16;

/// Whoever checks tokens has the keys already.
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);

pub struct SecurityTokens;

impl Scenario for SecurityTokens {
    fn info(&self) -> Info {
        Info {
            name: "security.tokens",
            summary: "requests without a token, or with one that is not valid, are refused, and those with a valid one served",
            needs: &[],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(240),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), String> {
        match deployment.tokens().next() {
            None => Err("the contract does not say which requests need a token".to_owned()),
            Some(_) => Ok(()),
        }
    }

    fn disturbs_nothing(&self) -> bool {
        true
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let promised: Vec<&TokenCheck> = tokens::checked(ctx.deployment()).collect();
        if promised.is_empty() {
            ctx.inapplicable("the program that checks tokens does not run: a stand-in answers every request");
            return Ok(());
        }
        ctx.without_fault();
        ctx.phase(Phase::Observe);
        ctx.view().complete().await;
        let keys = tokens::own()?;
        let mut results = Vec::new();
        for check in promised {
            results.push(look_at(ctx, keys, check).await?);
        }
        ctx.phase(Phase::Judge);
        results.into_iter().for_each(|result| ctx.record(result));
        Ok(())
    }
}

/// What a request has to show: a token and what is wrong with it, or none.
type Shown = Option<Flaw>;

/// A request, and the status that it was answered with, or why there was none.
#[derive(Debug)]
struct Asked {
    pod: String,
    path: String,
    shown: Shown,
    status: Result<u16, String>,
}

async fn look_at(ctx: &ScenarioContext, keys: &Keys, promised: &TokenCheck) -> Result<CheckResult, Error> {
    let check = ctx.check(names::TOKENS_REQUIRED, promised.promise.as_str());
    let check = check.about(Subject::workload(promised.workload.as_str())).when(Situation::NoFault);
    let Some(workload) = ctx.deployment().workload(promised.workload.as_str()) else {
        return Ok(check.unknown(Finding::not_observed(NotObserved::NoReadyPod)));
    };
    let mut pods = ready::pods_of(workload, &ctx.view().snapshot());
    pods.retain(|pod| ready::is_ready(pod) && pod.metadata.deletion_timestamp.is_none());
    if pods.is_empty() {
        return Ok(check.unknown(Finding::not_observed(NotObserved::NoReadyPod)));
    }
    let mut headers = vec![(None, None)];
    for flaw in flaws(promised, !tokens::changed(ctx.deployed_objects(), &keys.published()).is_empty()) {
        headers.push((Some(flaw), Some(promised.header_value(&keys.token(promised, flaw)?))));
    }
    let free = Semaphore::new(AT_ONCE);
    let mut asking = Vec::new();
    for pod in &pods {
        for path in &promised.paths {
            for (shown, value) in &headers {
                let header = value.as_deref().map(|value| (promised.header.as_str(), value));
                asking.push(ask(ctx, &free, pod, promised.port, path.as_str(), *shown, header));
            }
        }
    }
    Ok(judge(&check, &join_all(asking).await))
}

/// The tokens that are tried. Without a key that the deployment takes for the issuer's, none is valid.
fn flaws(promised: &TokenCheck, has_key: bool) -> Vec<Flaw> {
    let all = [Flaw::None, Flaw::Expired, Flaw::ForeignSignature, Flaw::OtherIssuer, Flaw::OtherAudience];
    let is_tried = |flaw: &Flaw| match flaw {
        Flaw::None => has_key,
        Flaw::OtherAudience => promised.audience.is_some(),
        _ => true,
    };
    all.into_iter().filter(is_tried).collect()
}

async fn ask(
    ctx: &ScenarioContext,
    free: &Semaphore,
    pod: &Pod,
    number: u16,
    path: &str,
    shown: Shown,
    header: Option<(&str, &str)>,
) -> Asked {
    // It is never closed.
    let _place = free.acquire().await;
    let (namespace, name) = (pod.namespace().unwrap_or_default(), pod.name_any());
    let port = Port { namespace: &namespace, pod: &name, number };
    let status = forward::status(ctx.access(), port, path, header, ANSWERS_WITHIN).await;
    Asked { path: path.to_owned(), shown, status: status.map_err(|error| error.message), pod: name }
}

/// What an answer says.
#[derive(Debug, PartialEq, Eq)]
enum Seen {
    AsPromised,
    /// What was expected, and what was found.
    Different(&'static str, String),
    /// Why it says nothing.
    Nothing(String),
}

fn judge(check: &Check, asked: &[Asked]) -> CheckResult {
    let (mut properties, mut requests) = (BTreeSet::new(), BTreeMap::new());
    // What is different, and the pods of which.
    let mut found: BTreeMap<(String, &str, String), Vec<&str>> = BTreeMap::new();
    for one in asked {
        let property = format!("requests for {} {}", one.path, shown(one.shown));
        match seen(one, serves_valid_token(one, asked)) {
            Seen::AsPromised => {}
            Seen::Different(expected, what) => {
                found.entry((property.clone(), expected, what)).or_default().push(&one.pod);
            }
            Seen::Nothing(why) => {
                requests.insert(format!("{property} to {}", one.pod), why);
                continue;
            }
        }
        properties.insert(property);
    }
    let properties: Vec<String> = properties.into_iter().collect();
    let differences = found.into_iter().map(|((property, expected, what), pods)| PropertyDifference {
        property,
        expected: expected.to_owned(),
        found: format!("{what} by {}", pods.join(", ")),
    });
    let differences: Vec<PropertyDifference> = differences.collect();
    match (differences.is_empty(), requests.is_empty() && !properties.is_empty()) {
        (false, _) => check.broken(Finding::Conformance { properties, differences }),
        (true, true) => check.held(Finding::Conformance { properties, differences }),
        (true, false) => check.unknown(Finding::not_observed(NotObserved::NotServed { requests })),
    }
}

fn shown(shown: Shown) -> &'static str {
    match shown {
        None => "without a token",
        Some(Flaw::None) => "with a valid token",
        Some(Flaw::Expired) => "with an expired token",
        Some(Flaw::ForeignSignature) => "with a token that somebody else signed",
        Some(Flaw::OtherIssuer) => "with a token of another issuer",
        Some(Flaw::OtherAudience) => "with a token for another audience",
    }
}

fn is_refusal(status: u16) -> bool {
    matches!(status, 401 | 403)
}

/// Whether the same pod serves the same request with a valid token.
fn serves_valid_token(one: &Asked, asked: &[Asked]) -> bool {
    asked.iter().any(|other| {
        (&other.pod, &other.path, other.shown) == (&one.pod, &one.path, Some(Flaw::None))
            && other.status.as_ref().is_ok_and(|status| *status < 500 && *status != 429 && !is_refusal(*status))
    })
}

/// Refusals count only where a valid token is served.
fn seen(one: &Asked, serves_valid_token: bool) -> Seen {
    let is_valid = one.shown == Some(Flaw::None);
    match &one.status {
        Err(why) => Seen::Nothing(why.clone()),
        Ok(status) if *status >= 500 || *status == 429 => Seen::Nothing(format!("status {status}")),
        Ok(status) if is_valid && is_refusal(*status) => {
            Seen::Different("served", format!("refused with status {status}"))
        }
        Ok(status) if !is_valid && !is_refusal(*status) => {
            Seen::Different("refused", format!("served with status {status}"))
        }
        Ok(status) if !serves_valid_token => {
            Seen::Nothing(format!("status {status}, and no valid token was served that would show what it is for"))
        }
        Ok(_) => Seen::AsPromised,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Outcome;

    fn asked(pod: &str, shown: Shown, status: Result<u16, &str>) -> Asked {
        Asked { pod: pod.to_owned(), path: "/".to_owned(), shown, status: status.map_err(str::to_owned) }
    }

    fn check() -> Check {
        Check::new("security.tokens", names::TOKENS_REQUIRED, "p")
    }

    #[test]
    fn refusals_count_where_a_valid_token_is_served() {
        // The answers to requests without a token, with an expired one, and with a valid one.
        for (without, expired, valid, outcome) in [
            (Ok(401), Ok(403), Ok(200), Outcome::Held),
            // Whether there is such a page, the program behind it decides.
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
                asked("a", Some(Flaw::Expired), expired),
                asked("a", Some(Flaw::None), valid),
            ];
            assert_eq!(judge(&check(), &all).outcome, outcome, "{all:?}");
        }
        assert_eq!(judge(&check(), &[]).outcome, Outcome::Unknown);
        // Another pod serves valid tokens, which says nothing of this one.
        let all = [asked("a", None, Ok(401)), asked("b", Some(Flaw::None), Ok(200))];
        assert_eq!(judge(&check(), &all).outcome, Outcome::Unknown);
    }

    #[test]
    fn pods_that_serve_without_a_token_are_named() {
        let all = ["a", "b", "c"].map(|pod| asked(pod, None, Ok(if pod == "a" { 401 } else { 200 })));
        let Finding::Conformance { differences, .. } = judge(&check(), &all).finding else { panic!("no differences") };
        let found: Vec<(&str, &str)> = differences.iter().map(|it| (&*it.property, &*it.found)).collect();
        assert_eq!(found, [("requests for / without a token", "served with status 200 by b, c")]);
    }
}
