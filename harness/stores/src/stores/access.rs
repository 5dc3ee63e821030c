//! Finds the credentials with which Gauntlet's clients can log in to a candidate, which is a server that looks like a
//! store but is not yet confirmed. Tries the credentials that the deployment's own containers are given.

use super::candidates::{ANSWERS_WITHIN, STARTS_WITHIN, is_manager};
use crate::clients::inferred;
use crate::clients::tool::ToolPod;
use crate::credentials::{Sources, section};
use crate::driver::survey::Server;
use crate::driver::{self, Members, addresses};
use gauntlet_cluster::live::LiveContext;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::contract::store::Store;
use gauntlet_model::credentials::{Candidates, Granted};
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

/// How long to wait for the agent's `store credentials` command. This is longer than the command's own timeout, so that
/// its error is reported.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(75);

/// The server accepted no credentials that allow writes.
struct LoginFailure {
    /// The error of the server or of the agent.
    why: String,
    /// The credentials with the most permissions, if the server accepted a login but refused writes.
    read_only: Option<Box<Granted>>,
}

impl fmt::Display for LoginFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.why)
    }
}

/// Returns the candidate with the credentials that have the most permissions, and with a `cli` (the command that
/// queries the server) that uses them. The credentials may be read-only, which is enough for a replica. The inner error
/// means that the server accepted no login.
pub async fn log_in(ctx: &LiveContext, candidate: &Store) -> Result<Result<Store, Finding>, Error> {
    let container = candidate.inferred.as_ref().map_or("", |inferred| &inferred.container);
    let mut sources = Sources::read(ctx, candidate, &candidate.workload, container).await?;
    let tool_pod = ToolPod::without_credentials(ctx, candidate).await?;
    let mut login = try_credentials(ctx, &tool_pod, candidate, &sources.candidates()).await;
    if login.is_err() {
        // The credentials may be in files that the containers created at run time, or the server may still be starting.
        // So also read those files, and retry for a while.
        sources.read_containers().await;
        let to_try = sources.candidates();
        let what = format!("{} to let a client log in", candidate.name.value);
        let polled = ctx.poll_until(&what, STARTS_WITHIN, || try_credentials(ctx, &tool_pod, candidate, &to_try)).await;
        login = polled.map_err(|late| late.last_seen);
    }
    let granted = match login {
        Ok(granted) => granted,
        Err(LoginFailure { read_only: Some(read_only), .. }) => *read_only,
        Err(LoginFailure { why, .. }) => {
            return Ok(Err(with_credentials_hint(NoCredentials { answer: why }.into(), candidate)));
        }
    };

    with_cli(ctx, candidate, &sources, granted).await.map(Ok)
}

/// A remark for each workload whose servers the clients reach through TLS.
pub fn unverified_certificates(servers: &[Server]) -> Vec<Finding> {
    let uses_tls = |store: &&Store| {
        let granted = store.inferred.as_ref().and_then(|inferred| inferred.credentials.as_ref());
        granted.is_some_and(|granted| granted.client.tls.is_some())
    };
    let stores = servers.iter().map(|server| &server.store).filter(uses_tls);
    let workloads: BTreeSet<String> = stores.map(|store| store.workload.value.clone()).collect();
    workloads.into_iter().map(|workload| CertificateNotVerified { workload }.into()).collect()
}

/// Runs the agent in `tool_pod`, where it tries each of the credentials on one server of the candidate.
async fn try_credentials(
    ctx: &LiveContext,
    tool_pod: &ToolPod<'_>,
    candidate: &Store,
    to_try: &Candidates,
) -> Result<Granted, LoginFailure> {
    let failure = |why: &str| LoginFailure { why: distinct_causes(why), read_only: None };
    let address = inferred::pods(ctx, candidate).iter().find_map(|pod| addresses::by_ip(pod, candidate.port.value));
    let address = address.ok_or_else(|| failure("no pod has an address"))?;
    let args = ["store", "credentials", driver::for_store(candidate).protocol(), &address];
    let input = json!(to_try).to_string();
    let printed =
        tool_pod.exec_with_line(&args, &input, LOGIN_TIMEOUT).await.map_err(|why| failure(&why.to_string()))?;
    let granted: Granted = serde_json::from_str(&printed).map_err(|_| failure("the agent's answer is invalid"))?;
    // A failover manager, such as a Sentinel, stores no data, so it need not accept writes.
    match granted.refusal.clone().filter(|_| !is_manager(candidate)) {
        Some(why) => Err(LoginFailure { why, read_only: Some(Box::new(granted)) }),
        None => Ok(granted),
    }
}

/// Stores the `granted` credentials in the candidate, and sets its `cli` to the first of the driver's commands that
/// works. If none works, keeps the first command, so that later queries report its error.
async fn with_cli(
    ctx: &LiveContext,
    candidate: &Store,
    sources: &Sources<'_>,
    granted: Granted,
) -> Result<Store, Error> {
    let configured_store = |cli: Vec<String>, cli_input: Option<String>| {
        let mut store = Store { cli, ..candidate.clone() };
        store.inferred.get_or_insert_default().credentials = Some(Arc::new(Granted { cli_input, ..granted.clone() }));
        store
    };
    let mut fallback = None;
    // `observer` holds the credentials for status queries, which may differ from the credentials for writes.
    let scripts = driver::for_store(candidate).credentials().cli(&granted.observer, candidate.port.value);
    let pod = inferred::pods(ctx, candidate).first().map(|pod| pod.name_any());
    if let Some((scripts, pod)) = scripts.zip(pod) {
        for script in &scripts.commands {
            let cli = sources.cli(script, &granted.observer);
            let store = configured_store(cli.command_line, cli.input);
            let mut command: Vec<&str> = store.cli.iter().map(String::as_str).collect();
            // Test the command with a query whose answer is known.
            command.extend(scripts.question);
            let printed = Members::new(ctx, &store)?.query(&pod, &command, ANSWERS_WITHIN).await;
            if printed.is_ok_and(|output| output.contains(scripts.answer)) {
                return Ok(store);
            }
            fallback.get_or_insert(store);
        }
    }
    Ok(fallback.unwrap_or_else(|| configured_store(candidate.cli.clone(), None)))
}

/// Adds a hint about the contract's `credentials` to `why`, if the server refused writes with the store's credentials.
pub fn hint_at_credentials(why: Finding, store: &Store) -> Finding {
    let credentials = store.inferred.as_ref().and_then(|inferred| inferred.credentials.as_ref());
    if credentials.is_some_and(|credentials| credentials.refusal.is_some()) {
        with_credentials_hint(why, store)
    } else {
        why
    }
}

/// Adds a hint that shows how to supply the store's credentials in a contract.
fn with_credentials_hint(why: Finding, store: &Store) -> Finding {
    let line = section::line(&store.workload);
    why.hint(&format!("name credentials in a contract, with the parts that they have: {line}"))
}

/// Shortens an error of the agent to its chain of causes. Removes duplicates, because some client libraries repeat an
/// error as its own cause.
pub fn distinct_causes(error: &str) -> String {
    let causes = error.rsplit("agent: ").next().unwrap_or_default().trim().split(": ");
    let mut reported = BTreeSet::new();
    causes.filter(|cause| reported.insert(*cause)).collect::<Vec<_>>().join(": ")
}
