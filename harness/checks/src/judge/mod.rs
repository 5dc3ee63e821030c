//! The judge, which all scenarios share: a pure function from client histories, fault intervals and the tolerances of
//! stores to check results. The judge does not know the scenario, so a fault is judged the same way in every scenario.
//!
//! - `data` checks that written data is kept; `tolerance` decides which writes a store may lose
//! - `availability` checks requests against their limits; `outages` decides when a workload may be down
//! - `completion` checks that jobs succeed; `deliveries` checks that messages arrive if the broker does not store them

mod availability;
mod completion;
mod data;
mod deliveries;
mod outages;
#[cfg(test)]
mod tests;
mod tolerance;

use gauntlet_histories::checkers::jobs::final_states;
use gauntlet_histories::history::History;
use gauntlet_model::Situation;
use gauntlet_recording::CheckResult;
use gauntlet_recording::interval::{FaultInterval, Target};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub use availability::{ANSWERS_IN_TIME, Demand, FEW_REQUESTS_FAIL, Limit, UNAVAILABILITY};
pub use completion::{Completion, JOBS_DONE};
pub use data::{Data, DurableConsumer, MESSAGES_INTACT, StoreData, Writer};
pub use outages::{Role, Tolerable};
pub use tolerance::{Failover, Persistence, Replicas, Share, Tolerance, WRITTEN_BACK, unsynced_time};

/// How long clients may still notice a fault after its target has returned. DNS caches an address for up to 30 s, and a
/// liveness probe with default settings takes about 30 s to restart a program that does not reconnect.
const SETTLES_WITHIN_US: u64 = 60_000_000;

/// How long an application may take to adapt to a change in its store, such as a new primary. The value is the time for
/// which DNS caches an address. The application gets this time after the store loses a member that it can do without,
/// and again after each period in which the store did not serve Gauntlet's own client.
pub const FOLLOWS_STORE_WITHIN: Duration = Duration::from_secs(30);

/// Everything that the judge needs besides the histories.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Judgement {
    /// The faults that were injected while the clients ran.
    pub faults: Vec<FaultInterval>,
    /// The situations that the scenario went through, such as the loss of a node, each with its start time.
    pub situations: Vec<(u64, Situation)>,
    /// The role of each workload, by [`workload_key`](gauntlet_recording::interval::workload_key).
    pub workloads: BTreeMap<String, Role>,
    pub writers: Vec<Writer>,
    pub demands: Vec<Demand>,
    /// One entry for each client that submits jobs.
    #[serde(default)]
    pub completions: Vec<Completion>,
}

impl Judgement {
    /// The names of the clients whose histories the judge reads.
    pub fn clients(&self) -> Vec<&str> {
        let writers = self.writers.iter().map(|writer| writer.client.as_str());
        let others = self.demands.iter().map(|demand| demand.client.as_str());
        writers.chain(others).collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// Judges the histories. If there was no fault and no other disruption, only failed results are returned, because
    /// data that survived without a fault proves nothing about durability.
    pub fn check<'h>(&self, histories: impl Fn(&str) -> Option<&'h History>) -> Vec<CheckResult> {
        let data = self.writers.iter().flat_map(|writer| writer.check(self, histories(&writer.client)));
        let data = data.map(|result| self.with_situation_of_loss(result));
        let outages = self.store_outages(&histories);
        let availability = self.demands.iter().flat_map(|demand| demand.check(self, &outages, &histories));
        let jobs = self
            .completions
            .iter()
            .filter_map(|completion| completion.check(self, &final_states(histories(&completion.client)?)));
        let is_undisturbed = self.faults.is_empty() && self.situations.is_empty();
        data.chain(availability).chain(jobs).filter(|result| result.is_failed() || !is_undisturbed).collect()
    }

    /// If the result reports lost writes, finds the faults during which the writes were lost, and gives the result
    /// their situation. The result is unchanged if there is no such fault, or if the faults belong to different
    /// situations.
    fn with_situation_of_loss(&self, mut result: CheckResult) -> CheckResult {
        let Some(loss) = result.moment.as_ref().and_then(|moment| moment.loss.as_ref()) else { return result };
        let situation_of = |fault: &FaultInterval| {
            let (_, situation) = self.situations.iter().rfind(|(from_us, _)| *from_us <= fault.window.from_us)?;
            Some(situation)
        };
        let suspects = self.faults.iter().filter(|fault| loss.is_during(fault.span()));
        let situations: BTreeSet<Option<&Situation>> = suspects.map(situation_of).collect();
        if let [Some(situation)] = Vec::from_iter(situations)[..] {
            result.check.situation = Some(situation.clone());
        }
        result
    }
}

/// A *hit*: the pods of one workload that a fault targeted, together with that fault.
#[derive(Clone, Copy)]
struct Hit<'a> {
    fault: &'a FaultInterval,
    target: &'a Target,
    /// How many pods were hit by this fault and by simultaneous faults. The count covers the target's workload and the
    /// other workloads of the same store.
    lost: usize,
}

/// Returns the hits on `workload`, and on `members`, which are all workloads of the same store.
fn hits<'a>(faults: &'a [FaultInterval], workload: &str, members: &BTreeSet<String>) -> Vec<Hit<'a>> {
    let targets = faults.iter().flat_map(|fault| fault.targets.iter().map(move |target| (fault, target)));
    let is_in_store = |key: String| key == workload || members.contains(&key);
    let store_targets: Vec<(&FaultInterval, &Target)> =
        targets.filter(|(_, target)| is_in_store(target.key())).collect();
    let hit = |&(fault, target): &(&'a FaultInterval, &'a Target)| {
        let simultaneous = store_targets.iter().filter(|(_, other)| other.window.overlaps(target.window));
        let pods: BTreeSet<&String> = simultaneous.flat_map(|(_, other)| &other.pods).collect();
        Hit { fault, target, lost: pods.len() }
    };
    store_targets.iter().map(hit).collect()
}
