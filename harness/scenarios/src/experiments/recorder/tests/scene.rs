//! A made-up recording of one step on the contract of a bundled system. Times are in seconds: the step begins at 10,
//! its fault lasts from 20 to 100, and the system has recovered at 110.

use gauntlet_checks::experiment::facts::{Budget, Election, Facts, Floor, SERVICES, StoreFacts};
use gauntlet_checks::experiment::recording::{
    ClusterState, Effect, InjectedFault, Interval, Observed, PodState, Recording, Recovery, WorkloadState,
};
use gauntlet_checks::experiment::terms::{DRAINED, Terms};
use gauntlet_checks::experiment::{Answer, Judgement, NamedCheck, Reader};
use gauntlet_checks::input::Model;
use gauntlet_checks::restarts::Instance;
use gauntlet_histories::history::{Attempt, History, Operation, OperationGroup, Outcome, Stamp};
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::Contract;
use gauntlet_recording::CheckResult;
use gauntlet_recording::status::{Group, Member, Position, Role, Sample, Status};
use std::collections::BTreeMap;
use std::ops::RangeBounds;
use std::sync::Arc;
use std::time::Duration;

pub const SECOND: u64 = 1_000_000;
pub const REDIS: &str = "cordum-redis";
pub const NATS: &str = "cordum-nats";
pub const WEB: &str = "cordum-scheduler";

pub struct Scene<'a> {
    pub facts: Facts<'a>,
    pub recording: Recording,
    pub histories: BTreeMap<String, (String, History)>,
}

fn workload(kind: &str, name: &str) -> Arc<WorkloadState> {
    let pod = |index: usize| PodState {
        name: format!("{name}-{index}"),
        uid: format!("{name}-{index}"),
        labels: [("app".to_owned(), name.to_owned())].into(),
        node: Some(format!("n{index}")),
        is_ready: true,
        has_started: true,
        containers: [("server".to_owned(), Instance::default())].into(),
        has_pvc: kind == "StatefulSet",
        can_move: kind == "Deployment",
        ..PodState::default()
    };
    let pods = (0..3).map(pod).collect();
    let namespace = "cordum".to_owned();
    Arc::new(WorkloadState { kind: kind.into(), namespace, name: name.into(), is_serving: true, wanted: Some(3), pods })
}

/// The status of three members in sync, of which the one with this index is the primary.
pub fn status(workload: &str, primary: usize) -> Status {
    let member = |index: usize| Member {
        pod: format!("{workload}-{index}"),
        role: if index == primary { Role::Primary } else { Role::Replica },
        position: Some(Position { log: "log".to_owned(), offset: 1 }),
        ..Member::default()
    };
    let group = Group { name: "all".to_owned(), members: (0..3).map(member).collect(), ..Group::default() };
    Status { groups: vec![group], ..Status::default() }
}

fn store(name: &str, workload: &str, election: Election, model: Model) -> StoreFacts {
    StoreFacts {
        name: name.to_owned(),
        namespace: "cordum".to_owned(),
        workloads: vec![(workload.to_owned(), "server".to_owned())],
        election: Some(election),
        model,
        protocol: "store",
        promise: "promise".to_owned(),
        failover_promise: "promise".to_owned(),
        budget: Budget::of_failover(Duration::from_secs(15)),
        rejoins_within: Duration::from_secs(60),
        surveyed: status(workload, 0),
        dependents: vec![],
        pinned: (0..3).map(|index| format!("{workload}-{index}")).collect(),
        settings: vec![],
        streams: vec![],
    }
}

/// Two successful writes in each second.
fn history(group: OperationGroup) -> History {
    let attempt = |id: u64| {
        let at = |us: u64| Stamp { wall_us: id * SECOND / 2 + us, mono_us: id * SECOND / 2 + us };
        Attempt {
            client: "c".to_owned(),
            process: 0,
            id,
            group: Some(group.clone()),
            op: Operation::Write { key: id.to_string(), value: "v".to_owned(), wait: None },
            invoked: at(0),
            completed: Some(at(1000)),
            outcome: Outcome::Ok,
            reply: None,
            error: None,
        }
    };
    History { attempts: (0..1200).map(attempt).collect(), observations: vec![] }
}

impl<'a> Scene<'a> {
    /// A step in which nothing has gone wrong. Its fault has this effect on the first pod of the workload.
    pub fn new(contract: &'a Contract, effect: Effect, hit: &str) -> Self {
        let labels = [("app".to_owned(), WEB.to_owned())].into();
        let service =
            Endpoint { name: "web".into(), namespace: "cordum".into(), labels, replicas: 3, ..Endpoint::default() };
        let floor =
            Floor { workloads: vec![("cordum".into(), NATS.into())], members: 3, needed: 2, promise: "p".into() };
        let facts = Facts {
            scenario: "scene",
            deployment: contract.for_overlay(Some("production")).unwrap(),
            workers: 3,
            zones: [("n0", "a"), ("n1", "a"), ("n2", "b")]
                .map(|(node, zone)| (node.to_owned(), zone.to_owned()))
                .into(),
            services: vec![service],
            served_during_renewals: vec![],
            stores: vec![
                store("redis", REDIS, Election::ByPrimaries, Model::Writes),
                store("nats", NATS, Election::ByMembers, Model::Revisions),
            ],
            subject: None,
            quorums: vec![floor],
            stream: "test".to_owned(),
            timeout: Some(Duration::from_secs(5)),
            records_wait: Duration::from_secs(5),
        };
        let workloads =
            vec![workload("StatefulSet", REDIS), workload("StatefulSet", NATS), workload("Deployment", WEB)];
        let state =
            |at: u64| ClusterState { at_us: at * SECOND, workloads: workloads.clone(), ..ClusterState::default() };
        let samples = |workload: &str| {
            let sample =
                |at: u64| Sample { asked_us: at * SECOND, answered_us: at * SECOND + 1, status: status(workload, 0) };
            (0..600).step_by(2).map(sample).collect()
        };
        let fault = InjectedFault {
            effect,
            lasts: effect != Effect::Replaced,
            victims: vec![format!("{hit}-0")],
            workloads: vec![hit.to_owned()],
            injected_us: 20 * SECOND,
            effective_us: 21 * SECOND,
            healing_us: Some(100 * SECOND),
            healed_us: Some(101 * SECOND),
            ..InjectedFault::default()
        };
        let interval = Interval {
            healed_us: Some(101 * SECOND),
            recovery: Some(Recovery { at_us: 110 * SECOND, has_recovered: true }),
            ..Interval::new(Terms::new("promise", DRAINED, Duration::from_secs(60)), 10 * SECOND)
        };
        let recording = Recording {
            cluster: (0..120).step_by(5).map(state).collect(),
            stores: [("redis".to_owned(), samples(REDIS)), ("nats".to_owned(), samples(NATS))].into(),
            faults: vec![fault],
            intervals: vec![interval],
            ..Recording::default()
        };
        let of_stores = ["redis", "nats", "jobs", "cordum-nats-1", "cordum-nats-2"]
            .map(|name| (name, OperationGroup::writes("store")));
        let groups = of_stores.into_iter().chain([(SERVICES, OperationGroup::Service("web".to_owned()))]);
        let histories = groups.map(|(name, group)| (name.to_owned(), (String::new(), history(group)))).collect();
        Self { facts, recording, histories }
    }

    pub fn fault(&mut self) -> &mut InjectedFault {
        &mut self.recording.faults[0]
    }

    pub fn observed(&mut self) -> &mut Observed {
        &mut self.recording.intervals[0].observed
    }

    /// Makes the fault one on the node `n0`, which Kubernetes notices at second 60.
    pub fn lose_node(&mut self) {
        self.fault().nodes = vec!["n0".to_owned()];
        for state in self.recording.cluster.iter_mut().filter(|state| (60..=100).contains(&(state.at_us / SECOND))) {
            state.unreachable.insert("n0".to_owned());
        }
    }

    /// Changes the pods of a workload in these seconds.
    pub fn pods(&mut self, name: &str, during: impl RangeBounds<u64>, change: impl Fn(&mut Vec<PodState>)) {
        self.workload(name, during, |workload| change(&mut workload.pods));
    }

    pub fn workload(&mut self, name: &str, during: impl RangeBounds<u64>, change: impl Fn(&mut WorkloadState)) {
        let states = self.recording.cluster.iter_mut().filter(|state| during.contains(&(state.at_us / SECOND)));
        for workload in states.flat_map(|state| &mut state.workloads).filter(|workload| workload.name == name) {
            change(Arc::make_mut(workload));
        }
    }

    /// Changes the status of a store in these seconds.
    pub fn status(&mut self, store: &str, during: impl RangeBounds<u64>, change: impl Fn(&mut Status)) {
        let samples = self.recording.stores.get_mut(store).unwrap().iter_mut();
        samples
            .filter(|sample| during.contains(&(sample.asked_us / SECOND)))
            .for_each(|sample| change(&mut sample.status));
    }

    /// Changes the attempts of a client in these seconds.
    pub fn attempts(&mut self, client: &str, during: impl RangeBounds<u64>, change: impl Fn(&mut Attempt)) {
        let attempts = self.history(client).attempts.iter_mut();
        attempts.filter(|attempt| during.contains(&(attempt.invoked.wall_us / SECOND))).for_each(change);
    }

    pub fn history(&mut self, client: &str) -> &mut History {
        &mut self.histories.get_mut(client).unwrap().1
    }

    pub fn reader(&self) -> Reader<'_> {
        let Self { facts, recording, histories } = self;
        Reader { facts, recording, interval: &recording.intervals[0], histories: Some(histories), now_us: 600 * SECOND }
    }

    /// The answer of a check, all of whose parts have to be decided.
    pub fn answer(&self, check: NamedCheck) -> Answer {
        let mut answer = Answer::default();
        for judge in check.definition().judges {
            judge(&self.reader(), &mut answer).unwrap_or_else(|why| panic!("{check}: {why:?}"));
        }
        answer
    }

    pub fn results(&self, check: NamedCheck) -> Vec<CheckResult> {
        let histories = |client: &str| self.histories.get(client).map(|(_, history)| history);
        let results = self.answer(check).judgements.into_iter().flat_map(|judgement| match judgement {
            Judgement::Input(input, _) => input.checked(&histories).results,
            Judgement::Result(result) => vec![*result],
            _ => vec![],
        });
        results.collect()
    }
}
