//! Generates the random steps for one round of a search. The same seed and the same earlier rounds always give the same
//! steps.
//!
//! A step is a chain of two to four faults. Each fault begins while the previous fault is in place, or while the pods
//! that it hit are coming back. The generator first draws [sites](Site), such as "a crash of `db`", and then a fault
//! for each site. It prefers consecutive sites that are disruptive and likely to interact, and a pair of sites becomes
//! much less likely once it was tried.

use super::space::{Effect, SearchSpace, Site, Workload, may_share_step};
use super::timing;
use crate::experiments::schedule::{Step, TimedFault};
use gauntlet_faults::Fault;
use gauntlet_faults::target::Target;
use gauntlet_recording::Seed;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use serde_json::json;
use std::collections::BTreeMap;
use std::time::Duration;

/// Steps are added to a round until their faults take this long in total. Longer rounds would be slow to replay.
const ROUND: Duration = Duration::from_secs(45);
const MAX_STEPS: usize = 3;

/// The possible numbers of faults in a step, with their weights. Short chains are preferred, since a later fault may
/// repair what an earlier pair has broken.
const SIZES: [(usize, f64); 3] = [(2, 5.0), (3, 3.5), (4, 1.5)];

/// A container that has restarted this many times is not crashed again, because its back-off would take most of a
/// round.
const MAX_RESTARTS: usize = 2;

/// What has been drawn so far.
#[derive(Debug, Default)]
pub struct Generator {
    /// How often each ordered pair of sites was tried. The last pair of a step counts twice.
    pairs: BTreeMap<(Site, Site), u32>,
    /// How often each fault was drawn, by its JSON.
    uses: BTreeMap<String, u32>,
    /// How often each kind of fault has targeted each role, keyed by the role's JSON.
    roles: BTreeMap<(String, String), u32>,
}

impl Generator {
    /// The steps of the next round; none if the space has no fault.
    pub fn round(&mut self, space: &SearchSpace, seed: Seed) -> Vec<Step> {
        let mut draw = Draw { generator: self, faults: space.faults(), space: space.clone(), rng: seed.rng() };
        let mut steps = Vec::new();
        for _ in 0..MAX_STEPS {
            if steps.iter().map(timing::length).sum::<Duration>() < ROUND {
                steps.extend(draw.step());
            }
        }
        steps
    }
}

/// The working state while the steps of one round are generated.
struct Draw<'a> {
    generator: &'a mut Generator,
    /// The search space, including the container restarts that this round adds.
    space: SearchSpace,
    faults: BTreeMap<Site, Vec<Fault>>,
    rng: StdRng,
}

/// A fault that was chosen for a step, but has no target role (such as `primary`) and no timing yet.
struct Link {
    site: Site,
    fault: Fault,
}

impl Draw<'_> {
    fn step(&mut self) -> Option<Step> {
        let size = self.choose(SIZES.to_vec())?;
        let firsts = self.sites_after(&[]).into_iter().map(|first| {
            let chain = [Link { site: first.clone(), fault: self.faults[&first][0].clone() }];
            let weight = self.sites_after(&chain).iter().map(|second| self.weight(&first, second)).sum();
            (first, weight)
        });
        let first = self.choose(firsts.collect())?;
        let mut chain = Vec::new();
        self.extend(&mut chain, first);
        for _ in chain.len()..size {
            let last = &chain.last()?.site;
            let next = self.sites_after(&chain).into_iter().map(|site| (site.clone(), self.weight(last, &site)));
            let Some(site) = self.choose(next.collect()) else { break };
            self.extend(&mut chain, site);
        }
        Some(self.arrange(&chain))
    }

    /// The sites at which the chain can continue: at least one of their faults can follow it.
    fn sites_after(&self, chain: &[Link]) -> Vec<Site> {
        let possible =
            self.faults.iter().filter(|(_, faults)| faults.iter().any(|fault| self.can_follow(chain, fault)));
        possible.map(|(site, _)| site.clone()).collect()
    }

    fn choose<T: Clone>(&mut self, weighted: Vec<(T, f64)>) -> Option<T> {
        weighted.choose_weighted(&mut self.rng, |(_, weight)| *weight).ok().map(|(item, _)| item.clone())
    }

    fn times_tried(&self, first: &Site, second: &Site) -> u32 {
        self.generator.pairs.get(&(first.clone(), second.clone())).copied().unwrap_or(0)
    }

    /// The weight with which a pair is drawn. A search has time for only a few dozen pairs, so those that are likely to
    /// fail must come early.
    fn weight(&self, first: &Site, second: &Site) -> f64 {
        // Most defects show only when a process starts or ends at a bad moment, so two outages in a row get less
        // weight.
        let mix = if [first.effect, second.effect] == [Effect::Outage; 2] { 0.6 } else { 1.0 };
        let likelihood = harshness(first) * harshness(second) * mix * closeness(&self.space, first, second);
        likelihood.powi(2) / f64::from(1 + self.times_tried(first, second)).powi(3)
    }

    /// Draws one of the site's faults that can follow the chain, and appends it. Faults that were drawn less often are
    /// more likely.
    fn extend(&mut self, chain: &mut Vec<Link>, site: Site) {
        let uses = |fault: &Fault| self.generator.uses.get(&json!(fault).to_string()).copied().unwrap_or(0);
        let possible = self.faults[&site].iter().filter(|fault| self.can_follow(chain, fault));
        let weighted = possible.map(|fault| (fault.clone(), speed_weight(fault) / f64::from(1 + uses(fault))));
        let Some(fault) = self.choose(weighted.collect()) else { return };
        *self.generator.uses.entry(json!(fault).to_string()).or_default() += 1;
        if let Some(crashed) = site.workload.as_ref().filter(|_| matches!(fault, Fault::Crash(_))) {
            self.space.workloads.entry(crashed.clone()).or_default().restarts += 1;
        }
        chain.push(Link { site, fault });
    }

    fn can_follow(&self, chain: &[Link], fault: &Fault) -> bool {
        let fault_workloads = fault.workloads();
        let has_restarted_too_often =
            |name: &&str| self.space.workloads.get(*name).is_some_and(|workload| workload.restarts >= MAX_RESTARTS);
        let is_hit = |name: &str| fault_workloads.iter().any(|peer| self.space.are_peers(peer, name));
        let meets_hit_pods = chain.iter().any(|link| link.fault.workloads().into_iter().any(is_hit));
        let is_possible = match fault {
            Fault::Crash(_) => !fault_workloads.iter().any(has_restarted_too_often),
            // To prove that these faults work, Gauntlet needs connections that were answered just before the fault. So
            // no earlier fault of the chain may have hit the same pods.
            Fault::Calls(_) | Fault::PartitionFromPeers(_) => !meets_hit_pods,
            _ => true,
        };
        is_possible && chain.iter().all(|link| may_share_step(&link.fault, fault))
    }

    /// Turns the chain into a step: chooses which pods each fault targets, and when it begins and ends.
    fn arrange(&mut self, chain: &[Link]) -> Step {
        let mut faults: Vec<TimedFault> = chain.iter().map(|link| self.with_target(link).into()).collect();
        for (index, pair) in chain.windows(2).enumerate() {
            let [first, second] = [&pair[0].site, &pair[1].site];
            let is_new = self.times_tried(first, second) == 0;
            let is_last = index + 2 == chain.len();
            *self.generator.pairs.entry((first.clone(), second.clone())).or_default() += 1 + u32::from(is_last);
            let workload = first.workload.as_ref().and_then(|name| self.space.workloads.get(name));
            let starting = starting_without(&self.space, first, second);
            let gap = timing::Gap { space: &self.space, workload, starting, is_new };
            gap.draw(&mut faults, index, &mut self.rng);
        }
        if let Some(last) = faults.last_mut().filter(|last| last.fault.lasts()) {
            last.timing.length = Some(timing::any_length(&self.space, &mut self.rng));
        }
        (1..chain.len()).fold(without_conflicts(Step::new(faults)), |step, index| self.perhaps_on_same_pod(step, index))
    }

    /// Chooses which pods of its workload the fault targets, such as the `primary` or `all`. A role is less likely if
    /// this kind of fault has targeted it before.
    fn with_target(&mut self, link: &Link) -> Fault {
        let mut fault = link.fault.clone();
        let Some(name) = link.site.workload.clone() else { return fault };
        let Some(workload) = self.space.workloads.get(&name).filter(|workload| workload.pods > 1) else { return fault };
        let is_power_loss = fault.is_node_outage() && workload.store.is_some();
        let needs_single_pod = fault.nodes().is_some() || link.site.effect == Effect::Partition;
        let may_hit_several = is_power_loss || !needs_single_pod;
        let weight_if = |applies: bool, weight: f64| if applies { weight } else { 0.0 };
        let roles = vec![
            (Target::One(name.clone()), weight_if(!workload.fails_over, 7.0)),
            (Target::Primary(name.clone()), weight_if(workload.fails_over, 6.0)),
            (Target::Replica(name.clone()), weight_if(workload.fails_over, 2.0)),
            (Target::Majority(name.clone()), weight_if(may_hit_several && workload.fails_over, 1.5)),
            // For a power loss, prefer all members. Otherwise a surviving member still has the writes that were not
            // synced to disk, and no loss would show.
            (Target::All(name), if is_power_loss { 12.0 } else { weight_if(may_hit_several, 1.5) }),
        ];
        let key = |role: &Target| (fault.key(), json!(role).to_string());
        let uses = |role: &Target| self.generator.roles.get(&key(role)).copied().unwrap_or(0);
        let roles = roles.into_iter().map(|(role, weight)| (role.clone(), weight / f64::from(1 + uses(&role))));
        let Some(role) = self.choose(roles.collect()) else { return fault };
        *self.generator.roles.entry(key(&role)).or_default() += 1;
        if let Some(targets) = fault.pods_mut() {
            *targets = role.into();
        }
        fault
    }

    /// Sometimes retargets a fault at the pod that the previous fault hit, or at that pod's replacement.
    fn perhaps_on_same_pod(&mut self, step: Step, index: usize) -> Step {
        let [earlier, later] = [&step.faults[index - 1].fault, &step.faults[index].fault];
        let is_one_of_several = |name: &&str| self.space.workloads.get(*name).is_some_and(|workload| workload.pods > 1);
        let is_one_pod = !earlier.targets().any(|target| matches!(target, Target::All(_) | Target::Majority(_)));
        let has_choice = earlier.workloads() == later.workloads() && later.workloads().iter().any(is_one_of_several);
        if !(has_choice && is_one_pod) || self.choose(vec![(true, 2.0), (false, 3.0)]) != Some(true) {
            return step;
        }
        let mut changed = step.clone();
        let id = timing::id_of(&mut changed.faults[index - 1].value, index - 1);
        let Some(targets) = changed.faults[index].value.fault.pods_mut() else { return step };
        *targets = Target::SamePod(id).into();
        if changed.can_run() { changed } else { step }
    }
}

/// Replaces `all` targets with `one` until the step can run. A fault that keeps all pods of a workload down leaves none
/// for the next fault.
fn without_conflicts(mut step: Step) -> Step {
    for index in 0..step.faults.len() {
        let can_run = step.can_run();
        let targets = step.faults[index].value.fault.pods_mut().into_iter().flat_map(|targets| &mut targets.0);
        for target in targets.filter(|_| !can_run) {
            if let Target::All(name) = target {
                *target = Target::One(name.clone());
            }
        }
    }
    step
}

/// The workload whose pods have to start while one of their dependencies is down. That happens if `second` starts the
/// workload's pods, and `first` hits DNS or a workload that those pods call.
fn starting_without<'a>(space: &'a SearchSpace, first: &Site, second: &Site) -> Option<&'a Workload> {
    let caller = second.workload.as_ref().filter(|_| second.effect.starts_pods())?;
    let is_needed =
        first.workload.as_ref().is_none_or(|callee| space.calls.contains(&(caller.clone(), callee.clone())));
    space.workloads.get(caller).filter(|_| is_needed)
}

/// How likely the effect is to be part of a failure.
fn harshness(site: &Site) -> f64 {
    match site.effect {
        Effect::Crash | Effect::Outage | Effect::Partition => 3.0,
        Effect::Stop | Effect::Backup => 1.5,
    }
}

/// How likely two faults in this order are to affect each other.
fn closeness(space: &SearchSpace, first: &Site, second: &Site) -> f64 {
    let (one, other) = match (&first.workload, &second.workload) {
        (Some(one), Some(other)) => (one, other),
        // A DNS outage matters most when pods start: a new pod looks up names, and others look up its new address.
        (None, Some(_)) if second.effect.starts_pods() => return 3.0,
        _ => return 0.5,
    };
    let calls = |from: &String, to: &String| space.calls.contains(&(from.clone(), to.clone()));
    let is_store = |name: &String| space.workloads.get(name).is_some_and(|workload| workload.store.is_some());
    let backups = [first, second].into_iter().filter(|site| site.effect == Effect::Backup).count();
    let is_start = first.effect.starts_pods();
    match backups {
        2 => 0.0,
        1 if is_store(one) || is_store(other) => 6.0,
        // A pod is hit while its dependency is down, or loses its dependency while it starts.
        _ if (calls(other, one) && !is_start) || (calls(one, other) && is_start) => 8.0,
        _ if calls(other, one) || calls(one, other) => 4.0,
        // Both workloads have the same caller, which may fall back from one to the other.
        _ if one != other && space.calls.iter().any(|(from, to)| to == one && calls(from, other)) => 4.0,
        // A crash interrupts a starting pod.
        _ if space.are_peers(one, other) && is_start && second.effect == Effect::Crash => 5.0,
        _ if space.are_peers(one, other) => 3.5,
        _ => 1.0,
    }
}

/// A weight that makes slow faults rarer. Proving that a node has lost power takes as long as two usual steps.
fn speed_weight(fault: &Fault) -> f64 {
    if fault.is_node_outage() { 0.25 } else { 1.0 }
}
