//! Test datasets in the old overlay's stores, which the new stores of the same names must hold after the migration.

use crate::workload::Client;
use crate::workload::tool::Tool;
use gauntlet_core::checks::CheckInput;
use gauntlet_core::checks::input::{Dataset, Read};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::{Store, StoreKind};
use gauntlet_core::dataset::Compared;
use gauntlet_core::dataset::nats::NatsDump;
use gauntlet_core::{Check, Error, Subject};
use gauntlet_engine::ScenarioContext;
use serde::de::DeserializeOwned;
use std::time::Duration;

const ANSWERS_WITHIN: Duration = Duration::from_secs(90);

/// How long a store may take until clients can read everything.
const SETTLES_WITHIN: Duration = Duration::from_secs(60);

/// The prefix of Gauntlet's keys in Redis.
const OWN: &str = "gauntlet-kept:";

/// Stores of both overlays, and what the old ones held.
pub struct MovedData<'a>(Vec<MovedStore<'a>>);

struct MovedStore<'a> {
    old: Client<'a>,
    new: Client<'a>,
    /// The old store's dump, as the agent printed it.
    before: String,
}

impl<'a> MovedData<'a> {
    /// Fills and dumps the old overlay's stores. `ctx` is the old overlay's context.
    ///
    /// # Errors
    /// A store does not accept the data.
    pub async fn fill(ctx: &'a ScenarioContext, after: Deployment<'a>) -> Result<Self, Error> {
        let mut stores = Vec::new();
        for (old, new) in pairs(ctx.deployment(), after) {
            let name = old.name();
            let failed =
                |why: String| Error::harness(format!("the old {name} does not accept the test dataset: {why}"));
            let tool = Tool::client_beside(ctx, &old, "before").await?;
            tool.tell(&agent_arguments(&old, "fill"), ANSWERS_WITHIN).await.map_err(failed)?;
            let before = tool.ask(&agent_arguments(&old, "dump"), ANSWERS_WITHIN).await.map_err(failed)?;
            stores.push(MovedStore { old, new, before });
        }
        Ok(Self(stores))
    }

    /// Checks that the new stores hold the old ones' data. `ctx` is the new release's context.
    ///
    /// # Errors
    /// A client of a new store does not run.
    pub async fn check(&self, ctx: &ScenarioContext, check: &Check) -> Result<(), Error> {
        for store in &self.0 {
            let tool = Tool::client_beside(ctx, &store.new, "after").await?;
            let look = async || {
                let now = tool.ask(&agent_arguments(&store.old, "dump"), ANSWERS_WITHIN).await;
                let read = match now.and_then(|now| compared(&store.new, &store.before, &now)) {
                    Ok(compared) => Read::Compared(compared),
                    Err(message) => Read::Unreadable { message },
                };
                let is_same = read.compare().is_ok_and(|comparison| comparison.is_same());
                if is_same { Ok(read) } else { Err(read) }
            };
            let what = format!("the new {} to have everything", store.new.name());
            let settled = ctx.poll_until(&what, SETTLES_WITHIN, look).await;
            let read = settled.unwrap_or_else(|late| late.last_seen);
            let check = check.clone().about(Subject::store(store.new.name()));
            ctx.check_input(CheckInput::Dataset(Dataset { check, read }));
        }
        Ok(())
    }
}

/// Stores with the same name and client protocol in both overlays.
fn pairs<'a>(before: Deployment<'a>, after: Deployment<'a>) -> Vec<(Client<'a>, Client<'a>)> {
    let is_store = |client: &Client<'a>| !matches!(client, Client::Jobs(_) | Client::Services(_));
    let new: Vec<Client<'a>> = Client::all(after).into_iter().filter(is_store).collect();
    let pair = |old: Client<'a>| {
        let is_its = |new: &&Client<'a>| (new.name(), new.subcommand()) == (old.name(), old.subcommand());
        Some((old, *new.iter().find(is_its)?))
    };
    Client::all(before).into_iter().filter(is_store).filter_map(pair).collect()
}

/// The agent's arguments to `fill` or `dump` a store.
fn agent_arguments<'a>(client: &Client<'a>, what: &str) -> Vec<&'a str> {
    let (fill, dump): (Vec<&str>, Vec<&str>) = match client {
        Client::Redis(_) => {
            (vec!["redis-fill", "--prefix", OWN.trim_end_matches(':')], vec!["redis-dump", "--prefix", OWN])
        }
        Client::Nats(store) | Client::NatsAt(store, _) => {
            let all: Vec<&str> = streams(store).iter().flat_map(|stream| ["--stream", stream.as_str()]).collect();
            ([vec!["nats-fill"], all.clone()].concat(), [vec!["nats-dump"], all].concat())
        }
        Client::Postgres(_) => (vec!["postgres-fill"], vec!["postgres-dump"]),
        Client::Etcd(_) => (vec!["etcd-fill"], vec!["etcd-dump"]),
        Client::Jobs(_) | Client::Services(_) => (vec![], vec![]),
    };
    let agent_arguments = if what == "fill" { [fill, vec!["--cycle", "1"]].concat() } else { dump };
    [vec!["dataset"], agent_arguments].concat()
}

fn streams(store: &Store) -> &[String] {
    match &store.kind {
        StoreKind::NatsJetstream { streams, .. } => streams,
        _ => &[],
    }
}

/// Both dumps for comparison, with the old streams' replica counts set to what the contract requires of the new store.
fn compared(new: &Client<'_>, before: &str, now: &str) -> Result<Compared, String> {
    Ok(match new {
        Client::Redis(_) => Compared::Redis { before: parse(before)?, now: parse(now)?, own: OWN.to_owned() },
        Client::Postgres(_) => Compared::Postgres { before: parse(before)?, now: parse(now)? },
        Client::Etcd(_) => Compared::Etcd { before: parse(before)?, now: parse(now)? },
        Client::Nats(store) | Client::NatsAt(store, _) => {
            let mut before: NatsDump = parse(before)?;
            if let StoreKind::NatsJetstream { stream_replicas, .. } = store.kind {
                before.streams.values_mut().for_each(|stream| stream.replicas = u64::from(stream_replicas));
            }
            Compared::Nats { before, now: parse(now)? }
        }
        Client::Jobs(_) | Client::Services(_) => return Err("not a store".to_owned()),
    })
}

fn parse<T: DeserializeOwned>(dump: &str) -> Result<T, String> {
    serde_json::from_str(dump).map_err(|error| format!("cannot parse the dump: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems;

    #[test]
    fn stores_are_paired_by_name_and_streams_need_the_new_replica_count() {
        let contract = systems::load("cordum").unwrap().contract;
        let (before, after) = (contract.deployment(Some("base")).unwrap(), contract.deployment(None).unwrap());
        let pairs = pairs(before, after);
        assert_eq!(pairs.iter().map(|(old, _)| old.name()).collect::<Vec<_>>(), ["redis", "nats"]);
        let dump = |replicas: u32| {
            let stream = format!(r#"{{"replicas": {replicas}, "subjects": [], "messages": {{}}, "consumers": {{}}}}"#);
            format!(r#"{{"streams": {{"CORDUM_JOBS": {stream}}}}}"#)
        };
        for (replicas, is_same) in [(3, true), (1, false)] {
            let compared = compared(&pairs[1].1, &dump(1), &dump(replicas)).unwrap();
            assert_eq!(compared.compare().is_same(), is_same, "{replicas}");
        }
    }
}
