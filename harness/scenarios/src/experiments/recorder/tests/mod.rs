//! Gives each check a recording in which it has no objection, and a defect that makes it object.

mod autoscalers;
mod scene;

use gauntlet_checks::callers::{ContainerExits, Exits};
use gauntlet_checks::experiment::facts::{Election, SERVICES};
use gauntlet_checks::experiment::recording::{
    Caller, Effect, EvictionAnswer, EvictionSample, ForcedPod, Listing, Login, PodState, PowerLoss, ReleaseChanges,
    Server, StoreOnDisk, Terminations,
};
use gauntlet_checks::experiment::store::{Hit, Loss};
use gauntlet_checks::experiment::{Answer, NamedCheck, Undecided};
use gauntlet_checks::input::Model;
use gauntlet_checks::shutdowns::Termination;
use gauntlet_checks::status::PromisedValue;
use gauntlet_checks::volumes::Replacement;
use gauntlet_findings::{Finding, Outcome};
use gauntlet_histories::history::{self, Attempt, JobRun, Observation, Reply};
use gauntlet_model::Contract;
use gauntlet_recording::Check;
use gauntlet_recording::coverage::ContainerFile;
use gauntlet_recording::status::{Agreement, Confirmation, Group, Health, Holds, Role, Sentinel, Status};
use scene::{NATS, REDIS, SECOND, Scene, WEB, status};
use serde_json::json;
use std::time::Duration;

/// Cordum's contract, with promises that it does not make.
fn contract() -> Contract {
    let mut contract = crate::systems::load("cordum").unwrap().contract;
    contract.objectives.failover.iter_mut().for_each(|objective| objective.plain_loss_percent = 0.0);
    contract.quorums.iter_mut().for_each(|quorum| quorum.during_rollouts = true);
    contract
}

fn fail(attempt: &mut Attempt) {
    attempt.outcome = history::Outcome::Failed;
    attempt.error = Some("no".to_owned());
}

fn hang(attempt: &mut Attempt) {
    attempt.outcome = history::Outcome::Unknown;
    attempt.completed = Some(history::Stamp {
        wall_us: attempt.invoked.wall_us + 6 * SECOND,
        mono_us: attempt.invoked.mono_us + 6 * SECOND,
    });
}

fn detach(status: &mut Status) {
    status.groups[0].members[2].health = Health::Detached("no link".to_owned());
}

fn promote(status: &mut Status) {
    status.groups[0].members[1].role = Role::Primary;
}

/// A recording for the check, with or without the defect that the check is there to find.
fn scene(contract: &Contract, check: NamedCheck, is_broken: bool) -> Scene<'_> {
    of_store(contract, check, is_broken)
        .or_else(|| of_pods(contract, check, is_broken))
        .or_else(|| autoscalers::scene(contract, check, is_broken))
        .unwrap_or_else(|| of_samplers(contract, check, is_broken))
}

fn of_store(contract: &Contract, check: NamedCheck, is_broken: bool) -> Option<Scene<'_>> {
    use NamedCheck::*;
    let votes = matches!(check, MembersAgree | StreamReplicas | MembersCatchUp | NothingAcknowledged | MajorityServed);
    let mut scene = Scene::new(contract, Effect::Down, if votes { NATS } else { REDIS });
    let store = if votes { "nats" } else { "redis" };
    let broken = if is_broken { 22..600 } else { 0..0 };
    match check {
        ReplicasInSync | MembersAgree | MembersCatchUp => scene.status(store, broken, detach),
        OnePrimary | StoresHaveOnePrimary => scene.status(store, broken, promote),
        CommitsConfirmed => {
            let confirmation = Some(Confirmation { replicas: 1, are_awaited: !is_broken });
            scene.facts.stores[0].surveyed.settings.confirmation = confirmation;
            scene.status(store, .., |status| status.settings.confirmation = confirmation);
        }
        SettingsAsPromised => {
            let promised = PromisedValue {
                check: Check::new("s", "c", "p"),
                name: "a".into(),
                expected: "1".into(),
                stricter: None,
            };
            scene.facts.stores[0].settings = vec![promised];
            let values = (0..3).map(|index| (format!("{REDIS}-{index}"), if is_broken { "2" } else { "1" }.to_owned()));
            scene.status(store, .., |status| drop(status.settings.values.insert("a".into(), values.clone().collect())));
        }
        SentinelQuorum => {
            scene.facts.stores[0].election = Some(Election::BySentinels);
            let problem = is_broken.then(|| "it knows no other".to_owned());
            scene.status(store, .., |status| {
                status.sentinels = vec![Sentinel { needed: Some(2), problem: problem.clone(), ..Sentinel::default() }]
            });
        }
        StreamReplicas => {
            scene.facts.stores[1].surveyed.groups[0].holds = Holds::Nothing;
            scene.facts.stores[1].streams = vec!["a".to_owned()];
            let sizes = [(Holds::TestStream, 3), (Holds::Stream("a".to_owned()), if is_broken { 1 } else { 3 })];
            scene.status(store, .., |status| {
                status.groups = sizes.clone().map(|(holds, size)| Group { holds, size, ..Group::default() }).into()
            });
        }
        ReplicaTakeover => scene.status(store, if is_broken { 0..0 } else { 30..600 }, |now| *now = status(REDIS, 1)),
        PrimaryRejoins => {
            scene.status(store, 30.., |now| *now = status(REDIS, 1));
            scene.status(store, if is_broken { 100..600 } else { 0..0 }, |now| {
                now.groups[0].members[0].role = Role::Primary
            });
        }
        PrimaryReturns => {
            scene.facts.stores[0].election = Some(Election::None);
            scene.status(store, broken, |status| status.groups[0].members[0].role = Role::Replica);
        }
        SurvivorsKeepRunning => {
            scene.pods(REDIS, broken, |pods| pods[1].containers.values_mut().for_each(|server| server.restarts = 1))
        }
        SlotsServed => {
            scene.lose_node();
            scene.status(store, 30.., |now| {
                *now = Status {
                    slots: Some(Agreement { agree: if is_broken { 0 } else { 2 }, of: 2 }),
                    ..status(REDIS, 1)
                }
            });
        }
        ServedAgain => scene.attempts(store, if is_broken { 20..100 } else { 20..25 }, fail),
        NothingAcknowledged => {
            scene.fault().hits_majority = true;
            scene.attempts(store, if is_broken { 20..90 } else { 20..101 }, |attempt| {
                attempt.outcome = history::Outcome::Unknown
            });
        }
        MajorityServed => {
            scene.fault().effect = Effect::CutFromPeers;
            scene.facts.stores[1].model = Model::Messages;
            scene.attempts("cordum-nats-1", broken, fail);
        }
        _ => return None,
    }
    Some(scene)
}

fn of_pods(contract: &Contract, check: NamedCheck, is_broken: bool) -> Option<Scene<'_>> {
    use NamedCheck::*;
    let mut scene = Scene::new(contract, Effect::Down, WEB);
    let broken = if is_broken { 22..600 } else { 0..0 };
    let replace = |pods: &mut Vec<PodState>| {
        pods[0].uid = "new".to_owned();
        pods[0].node = (!is_broken).then(|| "n1".to_owned());
        pods[0].has_started = !is_broken;
    };
    match check {
        LostPodsAvoided => {
            scene.lose_node();
            scene.attempts(SERVICES, if is_broken { 20..100 } else { 20..60 }, fail);
        }
        ReplacedElsewhere => {
            scene.lose_node();
            scene.observed().evicted_us = Some(70 * SECOND);
            scene.pods(WEB, 75.., replace);
        }
        NewPodsStart => {
            scene.fault().effect = Effect::Replaced;
            scene.pods(WEB, 25.., replace);
        }
        ControllersCatchUp => {
            scene.fault().effect = Effect::ApiDown;
            scene.fault().effective_us = 26 * SECOND;
            scene.pods(WEB, if is_broken { 25..600 } else { 25..105 }, |pods| drop(pods.remove(0)));
        }
        NoneLeftOver => scene.pods(WEB, broken, |pods| pods[0].is_terminating = true),
        SpreadOverZones => {
            scene.pods(WEB, .., |pods| pods[0].wants_zones = true);
            scene.pods(WEB, broken, |pods| pods[2].node = Some("n1".to_owned()));
        }
        QuorumKept | QuorumDuringRollout => {
            scene.fault().workloads = vec![NATS.to_owned()];
            scene.pods(NATS, 30..50, |pods| {
                pods[0] = PodState { is_ready: false, is_terminating: true, ..pods[0].clone() }
            });
            scene.pods(NATS, broken, |pods| pods[1].is_ready = false);
        }
        DrainObjective => scene.attempts("jobs", broken, |attempt| attempt.reply = Some(Reply::Interrupted)),
        RequestsEnd => scene.attempts(SERVICES, broken, hang),
        JobsDone => scene.attempts("jobs", broken, fail),
        InterruptedRunsRepeated => {
            let run = |began: u64| JobRun { began_us: began * SECOND, ended_us: None, given_back_us: None };
            let runs = if is_broken { vec![run(19)] } else { vec![run(19), run(105)] };
            let state = Some("succeeded".to_owned());
            scene.history("jobs").observations.push(Observation::JobState {
                job: "a".into(),
                state,
                terminal: true,
                ends: 1,
                runs,
            });
        }
        WritesFailWithError => {
            *scene.fault() = gauntlet_checks::experiment::recording::InjectedFault {
                effect: Effect::VolumesFull,
                workloads: vec![REDIS.to_owned()],
                ..scene.fault().clone()
            };
            scene.attempts("redis", 21..100, if is_broken { hang } else { fail });
        }
        SyncedWritesKept => {
            scene.lose_node();
            scene.fault().hits_majority = true;
            let store = StoreOnDisk {
                name: "redis".into(),
                promise: "p".into(),
                has_messages: false,
                may_lose: Duration::ZERO,
            };
            scene.observed().stores_on_disk = vec![store];
            scene.observed().power_loss = Some(PowerLoss { at_us: 20 * SECOND, lost_us: 5 * SECOND });
            scene.recording.intervals[0].recovery.as_mut()?.has_recovered = !is_broken;
            scene.attempts("redis", if is_broken { 20..600 } else { 20..105 }, fail);
        }
        SpeedReturns => {
            scene.attempts(SERVICES, broken, fail);
            let histories = [(SERVICES.to_owned(), scene.history(SERVICES).clone())].into();
            scene.observed().histories = Some((200 * SECOND, histories));
        }
        _ => return None,
    }
    Some(scene)
}

fn of_samplers(contract: &Contract, check: NamedCheck, is_broken: bool) -> Scene<'_> {
    use NamedCheck::*;
    let mut scene = Scene::new(contract, Effect::Down, REDIS);
    scene.lose_node();
    let observed = scene.observed();
    let defect = is_broken.then(|| Finding::quote("defect"));
    let names = Vec::from_iter(is_broken.then(|| "a".to_owned()));
    let login = Login {
        store: "redis".into(),
        namespace: "cordum".into(),
        pods: [].into(),
        refusal: names.first().cloned(),
        was_refused_before: false,
        changed: vec![],
        read: None,
    };
    match check {
        PdbProtectsRest => {
            let answer = if is_broken { EvictionAnswer::Granted } else { EvictionAnswer::Refused };
            observed.evictions.push(EvictionSample {
                at_us: 80 * SECOND,
                workload: NATS.into(),
                pod: "a".into(),
                answer,
            });
        }
        VolumesStayBound => {
            let decision = Ok(if is_broken { Replacement::Moved("n1".into()) } else { Replacement::KeptByVolume });
            observed.forced.push(ForcedPod { promise: "p".into(), pvc: "data".into(), decision });
        }
        GracefulShutdown => {
            let code = if is_broken { 137 } else { 0 };
            let end = json!({"terminated": {"exitCode": code, "finishedAt": "1970-01-01T00:00:50Z"}});
            let status = json!({"containerStatuses": [{"name": "c", "state": end}]});
            let pod = json!({"spec": {"containers": [{"name": "c"}]}, "status": status});
            let pods = vec![(
                WEB.to_owned(),
                vec![Termination { begun_us: 20 * SECOND, grace_seconds: 30, deadline: 50, pod }],
            )];
            observed.terminations = Some(Terminations { direct: vec![], pods });
        }
        CallerNotRestarted => {
            let exits =
                |kills| Exits::from([("web-0/web".to_owned(), ContainerExits { kills, ..ContainerExits::default() })]);
            let after = exits(i32::from(is_broken));
            observed.callers = Some(vec![Caller {
                namespace: "cordum".into(),
                name: "web".into(),
                tolerated: Duration::ZERO,
                before: exits(0),
                after,
            }]);
        }
        PvcUsed => {
            let mount = if is_broken { "/" } else { "/data" };
            let files = Ok(vec![ContainerFile { mount: mount.into(), path: format!("{mount}/db/rows"), is_new: true }]);
            observed.files = Some(vec![Listing { workload: WEB.into(), pvcs: vec!["/data".into()], files }]);
        }
        DataKept => observed.datasets = Some(vec![login]),
        NothingChanges => observed.changes = Some(ReleaseChanges { secrets: names, ..ReleaseChanges::default() }),
        ReleaseInEffect => {
            observed.is_release_up = true;
            observed.changes = Some(ReleaseChanges::default());
            observed.logins = Some(vec![login]);
        }
        RollbackPossible => observed.rollbacks.push((WEB.to_owned(), defect)),
        NeedsNoSpareNode => {
            observed.on_spare_node = Some(Vec::from_iter(defect.map(|finding| (WEB.to_owned(), finding))))
        }
        NewCertificateServed => {
            observed.servers = Some(vec![Server {
                workload: WEB.into(),
                secret: "tls".into(),
                port: 443,
                is_reissued: true,
                behind: names,
                at_us: 0,
            }]);
        }
        _ => panic!("{check} has no recording in which it fails"),
    }
    scene
}

#[test]
fn every_check_objects_to_its_defect_and_to_nothing_else() {
    let contract = contract();
    let mut wrong = Vec::new();
    for (check, is_broken) in NamedCheck::ALL.iter().flat_map(|check| [(*check, false), (*check, true)]) {
        let results = scene(&contract, check, is_broken).results(check);
        if results.iter().any(|result| matches!(result.outcome, Outcome::Failed | Outcome::Warning)) != is_broken {
            let seen: Vec<String> =
                results.iter().map(|result| format!("{:?} {}", result.outcome, result.finding)).collect();
            wrong.push(format!("{check}, broken: {is_broken}: {seen:?}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_fault_that_ends_too_early_gives_neither_a_pass_nor_a_failure() {
    let contract = contract();
    for check in
        [NamedCheck::ReplicaTakeover, NamedCheck::LostPodsAvoided, NamedCheck::PdbProtectsRest, NamedCheck::RequestsEnd]
    {
        let mut scene = scene(&contract, check, true);
        scene.fault().healing_us = Some(24 * SECOND);
        let results = scene.results(check);
        assert!(
            !results.is_empty() && results.iter().all(|result| result.finding.code == "ended-early"),
            "{check}: {results:?}"
        );
    }
}

#[test]
fn a_check_is_undecided_until_the_samples_show_a_result_or_reach_its_limit() {
    let contract = contract();
    let mut scene = scene(&contract, NamedCheck::PrimaryRejoins, true);
    scene.recording.stores.values_mut().for_each(|samples| samples.retain(|sample| sample.asked_us < 150 * SECOND));
    let asked = NamedCheck::PrimaryRejoins.definition().judges[0](&scene.reader(), &mut Answer::default());
    assert!(matches!(&asked, Err(Undecided::Lacks(what)) if what.contains("is a primary")), "{asked:?}");
}

#[test]
fn a_fault_is_classified_by_what_the_store_loses() {
    let contract = contract();
    for (effect, victims, nodes, expected) in [
        (Effect::Down, &[0][..], &[][..], Some(Loss::Member)),
        (Effect::Down, &[0, 1], &[], Some(Loss::Quorum)),
        (Effect::Silent, &[], &["n0"], Some(Loss::Freeze)),
        (Effect::Down, &[], &["n0", "n1"], Some(Loss::Quorum)),
        (Effect::Evicted, &[], &["n0"], Some(Loss::Replacement)),
        (Effect::Down, &[], &["other"], None),
        (Effect::Other, &[0], &[], None),
    ] {
        let mut scene = Scene::new(&contract, effect, NATS);
        scene.fault().victims = victims.iter().map(|index| format!("{NATS}-{index}")).collect();
        scene.fault().nodes = nodes.iter().map(|node| (*node).to_owned()).collect();
        let hit = Hit::new(&scene.recording, &scene.facts.stores[1], &scene.recording.faults[0]);
        assert_eq!(hit.map(|hit| hit.loss), expected, "{effect:?} {victims:?} {nodes:?}");
    }
}

#[test]
fn the_new_pods_of_a_drain_or_a_rollout_have_to_start() {
    let contract = contract();
    for (effect, is_broken) in
        [Effect::Evicted, Effect::RolledOut].into_iter().flat_map(|effect| [(effect, false), (effect, true)])
    {
        let mut scene = scene(&contract, NamedCheck::NewPodsStart, is_broken);
        scene.fault().effect = effect;
        scene.fault().victims.clear();
        assert_eq!(scene.results(NamedCheck::NewPodsStart)[0].is_failed(), is_broken, "{effect:?}");
    }
}

#[test]
fn a_check_of_terminations_or_rollouts_judges_nothing_without_them() {
    let contract = contract();
    for check in [NamedCheck::GracefulShutdown, NamedCheck::NeedsNoSpareNode] {
        let mut scene = scene(&contract, check, false);
        scene.pods(WEB, 50.., |pods| pods[0].uid = "new".to_owned());
        assert!(scene.answer(check).has_judged(&|_| None), "{check}");
        scene.pods(WEB, 50.., |pods| pods[0].uid = pods[0].name.clone());
        scene.observed().terminations = Some(Terminations { direct: vec![], pods: vec![(WEB.to_owned(), vec![])] });
        assert!(!scene.answer(check).has_judged(&|_| None), "{check}");
    }
}

#[test]
fn members_that_become_unready_after_an_eviction_break_no_quorum() {
    let contract = contract();
    let mut scene = scene(&contract, NamedCheck::QuorumKept, false);
    scene.pods(NATS, 35..50, |pods| pods[1].is_ready = false);
    assert_eq!(scene.results(NamedCheck::QuorumKept)[0].outcome, Outcome::Passed);
}
