//! Finds the credentials with which clients use a candidate's servers, by trying those of the deployment's own
//! programs.

use super::candidates::{ANSWERS_WITHIN, STARTS_WITHIN, is_manager};
use crate::clients::inferred;
use crate::clients::tool::ToolPod;
use crate::credentials::{Sources, section};
use crate::driver::{self, Members, addresses};
use gauntlet_core::contract::store::Store;
use gauntlet_core::credentials::{Candidates, Granted};
use gauntlet_core::{Error, Finding, findings};
use gauntlet_engine::InspectionContext;
use kube::ResourceExt;
use serde_json::json;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

findings! {
    NoCredentials { answer: String } = "no-credentials"
        => format!(
            "none of the credentials or certificates found in its pods and its clients' pods gave access: {answer}"
        );
    CertificateNotVerified { workload: String } = "certificate-not-verified"
        => format!("clients use TLS with {workload}; whether its callers trust its certificate is not tested");
}

/// Longer than the agent spends on trying credentials.
const TRIED_WITHIN: Duration = Duration::from_secs(75);

/// Why none of the credentials are sufficient, and the best credentials that the server did accept.
struct Refused {
    why: String,
    best: Option<Box<Granted>>,
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.why)
    }
}

/// Returns the candidate with the best working credentials, and with a `cli` that uses them. The credentials may be
/// read-only, which is enough for a replica.
pub async fn log_in(ctx: &InspectionContext, candidate: &Store) -> Result<Result<Store, Finding>, Error> {
    let container = candidate.inferred.as_ref().map_or("", |inferred| &inferred.container);
    let mut sources = Sources::read(ctx, candidate, &candidate.workload, container).await?;
    let tool = ToolPod::without_credentials(ctx, candidate).await?;
    let mut tried = attempt(ctx, &tool, candidate, &sources.candidates()).await;
    if tried.is_err() {
        sources.read_containers().await;
        let all = sources.candidates();
        let what = format!("{} to let a client log in", candidate.name.value);
        let polled = ctx.poll_until(&what, STARTS_WITHIN, || attempt(ctx, &tool, candidate, &all)).await;
        tried = polled.map_err(|late| late.last_seen);
    }
    let granted = match tried {
        Ok(granted) => granted,
        Err(Refused { best: Some(best), .. }) => *best,
        Err(Refused { why, .. }) => return Ok(Err(with_line(NoCredentials { answer: why }.into(), candidate))),
    };
    if granted.client.tls.is_some() {
        ctx.remark(CertificateNotVerified { workload: candidate.workload.value.clone() });
    }
    with_cli(ctx, candidate, &sources, granted).await.map(Ok)
}

async fn attempt(
    ctx: &InspectionContext,
    tool: &ToolPod<'_>,
    store: &Store,
    all: &Candidates,
) -> Result<Granted, Refused> {
    let refused = |why: &str| Refused { why: causes(why), best: None };
    let server = inferred::pods(ctx, store).iter().find_map(|pod| addresses::by_ip(pod, store.port.value));
    let server = server.ok_or_else(|| refused("no pod has an address"))?;
    let words = ["store", "credentials", driver::for_store(store).protocol(), &server];
    let input = json!(all).to_string();
    let printed = tool.exec_with_line(&words, &input, TRIED_WITHIN).await.map_err(|why| refused(&why))?;
    let granted: Granted = serde_json::from_str(&printed).map_err(|_| refused("the agent's answer is invalid"))?;
    match granted.refusal.clone().filter(|_| !is_manager(store)) {
        Some(why) => Err(Refused { why, best: Some(Box::new(granted)) }),
        None => Ok(granted),
    }
}

/// Sets the store's `cli` to the first of the driver's commands that works. If none works, uses the first, whose error
/// will later show why.
async fn with_cli(
    ctx: &InspectionContext,
    candidate: &Store,
    sources: &Sources<'_>,
    granted: Granted,
) -> Result<Store, Error> {
    let with = |cli: Vec<String>, cli_input: Option<String>| {
        let mut store = Store { cli, ..candidate.clone() };
        store.inferred.get_or_insert_default().credentials = Some(Arc::new(Granted { cli_input, ..granted.clone() }));
        store
    };
    let mut first = None;
    let scripts = driver::for_store(candidate).credentials().cli(&granted.observer, candidate.port.value);
    let pod = inferred::pods(ctx, candidate).first().map(|pod| pod.name_any());
    if let Some((scripts, pod)) = scripts.zip(pod) {
        for script in &scripts.commands {
            let cli = sources.cli(script, &granted.observer);
            let store = with(cli.words, cli.input);
            let mut command: Vec<&str> = store.cli.iter().map(String::as_str).collect();
            command.extend(scripts.question);
            let printed = Members::new(ctx, &store)?.query(&pod, &command, ANSWERS_WITHIN).await;
            if printed.is_ok_and(|output| output.contains(scripts.answer)) {
                return Ok(store);
            }
            first.get_or_insert(store);
        }
    }
    Ok(first.unwrap_or_else(|| with(candidate.cli.clone(), None)))
}

/// Why a store cannot be used, with a hint if that may be due to its credentials.
pub fn explained(why: Finding, store: &Store) -> Finding {
    let credentials = store.inferred.as_ref().and_then(|inferred| inferred.credentials.as_ref());
    if credentials.is_some_and(|credentials| credentials.refusal.is_some()) { with_line(why, store) } else { why }
}

fn with_line(why: Finding, store: &Store) -> Finding {
    let line = section::line(&store.workload);
    why.hint(&format!("name credentials in a contract, with the parts that they have: {line}"))
}

/// The causes in an error of the agent. Some clients repeat an error as its own cause.
pub fn causes(error: &str) -> String {
    let causes = error.rsplit("agent: ").next().unwrap_or_default().trim().split(": ");
    let mut seen = BTreeSet::new();
    causes.filter(|cause| seen.insert(*cause)).collect::<Vec<_>>().join(": ")
}
