//! `postgres.connections`: opens as many connections as all pods' pools hold together, at the autoscalers' maximum and
//! during a rollout. The database must not refuse any.

mod needed;
mod section;

use gauntlet_clients::Client;
use gauntlet_clients::tool::ToolPod;
use gauntlet_core::checks::findings::OpenConnections;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::section::Section;
use gauntlet_core::contract::store::Store;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{InspectionContext, Plan, Scenario, any_of};
use gauntlet_stores::driver;
use gauntlet_stores::stores::postgres::Postgres;
use needed::needed;
use section::Connections;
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

pub struct PostgresConnections;

impl Scenario for PostgresConnections {
    fn info(&self) -> Info {
        Info {
            name: "postgres.connections",
            summary: "as many connections as all pods may ever need are open at once: the database refuses none",
            deadline: HumanDuration::from_secs(300),
            disturbs_nothing: true,
            expected: HumanDuration::from_secs(10),
            ..Info::USUAL
        }
    }

    fn section(&self) -> Option<Section> {
        Some(Section::new::<Connections>())
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let plans = deployment.entries::<Connections>().filter_map(|entry| {
            let store = deployment.store(&entry.store).filter(|store| driver::is::<Postgres>(store))?;
            Some(
                Plan::inspection(move |ctx| run(ctx, entry, store))
                    .about(Subject::store(&store.name.value))
                    .judges([&entry.promise]),
            )
        });
        any_of(plans, NoConnectionsPromised)
    }
}

async fn run(ctx: &InspectionContext, entry: &Connections, store: &Store) -> Result<(), Error> {
    ctx.without_fault();
    let name = &store.name.value;
    let check = ctx.check(CONNECTIONS_SUFFICE, &entry.promise).when(Situation::NoFault).about(Subject::store(name));
    let needed = match needed(ctx.deployed_objects(), ctx.deployment(), entry) {
        Ok(needed) => needed.to_string(),
        Err(why) => {
            ctx.record(check.broken(why));
            return Ok(());
        }
    };
    let client = ToolPod::client(ctx, &Client::Store(store)).await?;
    let output = client.exec_read_only(&["store", "postgres", "connections", "--needed", &needed], OPENED_WITHIN).await;
    let finding = output.and_then(|output| serde_json::from_str::<Finding>(&output).map_err(|error| error.to_string()));
    let finding =
        finding.map_err(|why| Error::harness(format!("cannot count the connections that {name} has: {why}")))?;
    ctx.record(match finding.read() {
        Some(OpenConnections { refusal: None, .. }) => check.held(finding),
        _ => check.broken(finding),
    });
    Ok(())
}
