//! Whether a pod answers on each route, and whether that answer proves anything.

use super::proxy::{Proxy, Response};
use super::table::Route;
use gauntlet_cluster::not_yet;
use gauntlet_engine::DeploymentContext;
use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::undeclared::UndeclaredPorts;
use gauntlet_recording::{Check, CheckResult};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

findings! {
    #[derive(Deserialize)]
    pub SilentRoutes { mistakes: BTreeMap<String, Finding>, last_seen: BTreeMap<String, String> } = "silent-routes"
        => {
            let mistakes = mistakes.iter().map(|(url, mistake)| (url.clone(), mistake.to_string()));
            gauntlet_findings::words::lines(&mistakes.chain(last_seen.clone()).collect())
        }
        => "{finding}";
    pub OtherStatus { url: String, status: u16 } = "other-status" => format!("{url} answers with {status}");
}

/// How long to retry a route, because NetworkPolicies and DNS pick up new pods with a delay.
const ANSWERS_WITHIN: Duration = Duration::from_secs(20);

/// Requests each route that has a valid backend. Returns the URLs on which no pod answered, each with its last error.
pub async fn silent(ctx: &DeploymentContext, proxy: &Proxy<'_>, routes: &[&Route]) -> BTreeMap<String, String> {
    let mut silent = BTreeMap::new();
    let with_backend = routes.iter().filter(|route| route.backend.is_ok());
    for url in with_backend.map(|route| route.url()).collect::<BTreeSet<String>>() {
        let poll = async || match proxy.request(&url, None).await? {
            answer if answer.is_from_pod() => Ok(()),
            Response { status, .. } => Err(not_yet!("no pod answers: {}", reason(status))),
        };
        if let Err(late) = ctx.poll_until(&format!("an answer on {url}"), ANSWERS_WITHIN, poll).await {
            silent.insert(url, late.last_seen.to_string());
        }
    }
    silent
}

/// Fails the check if a route is silent. Skips it if a route leads to a port that no container declares: Gauntlet's
/// stub answers on such a port, but the real program may not, so the answer proves nothing.
pub fn judge(ctx: &DeploymentContext, check: &Check, routes: &[&Route], silent: SilentRoutes) -> CheckResult {
    if !silent.mistakes.is_empty() || !silent.last_seen.is_empty() {
        return check.failed(silent);
    }
    let mut addresses = routes.iter().filter_map(|route| route.backend.as_ref().ok());
    match addresses.find_map(|to| ctx.undeclared_ports().iter().find(|port| port.is_behind_address(to))) {
        Some(port) => check.skipped(UndeclaredPorts { ports: vec![port.clone()] }),
        None => check.passed(AsExpected),
    }
}

/// Explains a status that nginx itself returned.
fn reason(status: u16) -> String {
    match status {
        404 => "no rule matches this URL (404)".to_owned(),
        502 => "its Service has no ready pods, or nothing listens on their port (502)".to_owned(),
        504 => {
            "connections time out, e.g. because no NetworkPolicy admits the controller to that port (504)".to_owned()
        }
        status => format!("status {status}"),
    }
}
