//! `postgres.connections`: opens as many connections as all pods' pools hold together, at the autoscalers' maximum and
//! during a rollout. The database must not refuse any.

use crate::workload::Client;
use crate::workload::tool::Tool;
use gauntlet_core::checks::findings::OpenConnections;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::{Store, StoreKind};
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::manifests::connections::needed;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{Scenario, ScenarioContext};
use std::time::Duration;

check_kinds! {
    CONNECTIONS_SUFFICE = "connections-suffice", "{subject} has enough connections for all pods";
}

findings! {
    NoConnectionsPromised = "no-connections-promised"
        => "the contract does not say how many PostgreSQL connections pods keep open";
}

/// Hundreds of connections, one after the other, to a server that forks a process for each.
const OPENED_WITHIN: Duration = Duration::from_secs(120);

pub struct Connections;

/// Databases whose connections the contract counts.
fn subjects(
    deployment: Deployment<'_>,
) -> impl Iterator<Item = (&gauntlet_core::contract::store::Connections, &Store)> {
    let counted = deployment.connections();
    let counted = counted.filter_map(move |entry| Some((entry, deployment.store(entry.store.as_str())?)));
    counted.filter(|(_, store)| matches!(store.kind, StoreKind::Postgres { .. }))
}

impl Scenario for Connections {
    fn info(&self) -> Info {
        Info {
            name: "postgres.connections",
            summary: "as many connections as all pods may ever need are open at once: the database refuses none",
            needs: &[],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(300),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        let cause = Finding::from(NoConnectionsPromised);
        subjects(deployment).next().map(drop).ok_or(cause)
    }

    fn disturbs_nothing(&self) -> bool {
        true
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        ctx.without_fault();
        for (connections, store) in subjects(ctx.deployment()) {
            let check = ctx.check(CONNECTIONS_SUFFICE, &connections.promise);
            let check = check.when(Situation::NoFault).about(Subject::Store(store.name.value.clone()));
            let needed = match needed(ctx.deployed_objects(), ctx.deployment(), connections) {
                Ok(needed) => needed,
                Err(why) => {
                    ctx.record(check.broken(why));
                    continue;
                }
            };
            let client = Tool::client(ctx, &Client::Postgres(store)).await?;
            let output = client.ask(&["postgres-connections", "--needed", &needed.to_string()], OPENED_WITHIN).await;
            let finding = output.and_then(|output| serde_json::from_str::<Finding>(&output).map_err(|error| error.to_string()));
            let finding = finding.map_err(|why| {
                Error::harness(format!("cannot count the connections that {} has: {why}", store.name.value))
            })?;
            ctx.record(match finding.read() {
                Some(OpenConnections { refusal: None, .. }) => check.held(finding),
                _ => check.broken(finding),
            });
        }
        Ok(())
    }
}
