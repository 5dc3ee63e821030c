//! The ability of a replicated store to say which of its members accept writes.

use super::checks::{NoMemberAnswered, ONE_PRIMARY, Primaries};
use super::members::Members;
use async_trait::async_trait;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::{Check, Subject};
use std::time::{Duration, Instant};

/// Longer than Sentinel or Patroni need to turn a second primary into a replica.
const ONE_WITHIN: Duration = Duration::from_secs(60);

#[async_trait]
pub trait Leadership: Sync {
    /// The pods whose servers say that they are primaries, in a list for each shard that has any.
    async fn primaries(&self, members: Members<'_>) -> Vec<Vec<String>>;

    /// How long the settings let this primary acknowledge writes that reach no replica; `None` if they set no limit.
    async fn acknowledges_alone_for(&self, members: Members<'_>, primary: &str) -> Option<Duration>;
}

/// The stores with several members that have this ability.
pub fn stores(deployment: Deployment<'_>) -> impl Iterator<Item = (&Store, &dyn Leadership)> {
    deployment.stores().filter_map(move |store| {
        let is_replicated = super::tolerance::members(deployment, store) > 1;
        Some((store, super::for_store(store).leadership(store).filter(|_| is_replicated)?))
    })
}

/// Waits until no shard has several primaries, and records a result with the promise and situation of `check`.
/// Returns the primaries if it holds. The time for that counts from `since`.
pub async fn check_one_primary(
    members: Members<'_>,
    leadership: &dyn Leadership,
    check: &Check,
    since: Instant,
) -> Option<Vec<String>> {
    let ctx = members.ctx;
    let name = members.store.name.as_str();
    let look = async || {
        let shards = leadership.primaries(members).await;
        match shards.iter().find(|primaries| primaries.len() > 1) {
            None if !shards.is_empty() => Ok(shards.concat()),
            several => Err(ObservedPrimaries(several.cloned().unwrap_or_default())),
        }
    };
    let within = ONE_WITHIN.saturating_sub(since.elapsed());
    let found = ctx.poll_until(&format!("{name} to have one primary"), within, look).await;
    let check = check.named(ONE_PRIMARY).about(Subject::store(name));
    ctx.record(match &found {
        Ok(primaries) => check.held(OnePrimaryEach { primaries: primaries.clone() }),
        Err(late) if late.last_seen.0.is_empty() => check.unknown(NoMemberAnswered),
        Err(late) => check.broken(Primaries { members: late.last_seen.0.clone() }),
    });
    found.ok()
}

gauntlet_core::findings! {
    OnePrimaryEach { primaries: Vec<String> } = "one-primary-each" => format!("primary: {}", primaries.join(", "));
}

/// The primaries of a shard that has not exactly one.
struct ObservedPrimaries(Vec<String>);

impl std::fmt::Display for ObservedPrimaries {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "primaries: [{}]", self.0.join(", "))
    }
}
