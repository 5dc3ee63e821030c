//! `nats.partition`: a stream's leader is partitioned from its peers, but not from its clients; then each server in
//! turn from all clients, but not from its peers. Clients of the minority get no acknowledgements, the others are
//! served, and no acknowledged message is lost.

use super::checks::{self, Window};
use super::members::Members;
use super::quorum_loss::await_restart;
use super::{AT_WORK, JetStream, LOAD, LOST_QUORUM};
use crate::untested::{Tested, record_other_stores};
use crate::workload::checks::{Served, messages, refusals, served};
use crate::workload::fleet::Histories;
use crate::workload::{Fleet, Load, now_us, start_load};
use gauntlet_chaos::traffic::CutTraffic;
use gauntlet_cluster::traffic::Party;
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::checks::REFUSALS_NEEDED;
use gauntlet_core::checks::load::NOTHING_ACKNOWLEDGED;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Control, Error, Finding, Info, Situation, Subject, check_kinds};
use gauntlet_engine::{Scenario, ScenarioContext};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

check_kinds! {
    MAJORITY_SERVED = "majority-served", "clients of {subject} are served{during}";
}

pub struct Partition;

/// One client pinned to each server, plus clients that use all servers. Each reads the whole stream back at the end.
const PINNED: Load = Load { pinned: true, pause_ms: 100, ..LOAD };

impl Scenario for Partition {
    fn info(&self) -> Info {
        Info {
            name: "nats.partition",
            summary: "servers are cut off from peers, then from clients: the minority acknowledges nothing, the majority goes on",
            needs: &[CutTraffic::NEEDS],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1200),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        JetStream::applies(deployment)
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let jetstream = JetStream::of(ctx.deployment()).ok_or_else(|| Error::harness("no JetStream cluster"))?;
        record_other_stores(ctx, jetstream.store, Tested::Failover);
        let (control, fleet) = start_load(ctx, PINNED).await?;
        let Some(members) = Members::of(ctx, jetstream, &fleet).await? else { return Ok(()) };
        let experiment = Experiment { ctx, jetstream, members, fleet, control };
        let answer = checks::stream_replicas(ctx, jetstream, &experiment.fleet).await?;
        let leader = experiment.members.leader_of(&answer, &experiment.fleet.stream())?;
        let Some(cut) = experiment.cut_peers(&leader).await? else { return Ok(()) };
        let mut has_recovered = checks::recovery(ctx, jetstream, &experiment.fleet, &cut.window.situation).await;
        let mut cuts = vec![cut];
        for pod in experiment.members.pods() {
            // Partition the next server only if the previous one has recovered.
            if !has_recovered {
                break;
            }
            let Some(cut) = experiment.cut_clients(&pod).await? else { return Ok(()) };
            has_recovered = checks::recovery(ctx, jetstream, &experiment.fleet, &cut.window.situation).await;
            cuts.push(cut);
        }
        let histories = experiment.fleet.finish_after_recovery(has_recovered).await?;

        ctx.phase(Phase::Judge);
        for cut in &cuts {
            cut.check(ctx, jetstream, &histories);
        }
        let windows: Vec<Window> = cuts.into_iter().map(|cut| cut.window).collect();
        checks::await_service(ctx, jetstream, &histories, &windows);
        for (client, _) in histories.pinned(ctx.deployment()) {
            messages(ctx, &histories, client, jetstream.durability());
        }
        checks::histories(ctx, jetstream, &histories, &windows);
        Ok(())
    }
}

/// State shared by all partitions.
struct Experiment<'a> {
    ctx: &'a ScenarioContext,
    jetstream: JetStream<'a>,
    members: Members<'a>,
    fleet: Fleet<'a>,
    control: Control,
}

/// A completed partition of one server.
struct Cut {
    victim: String,
    during: TimeWindow,
    /// When clients must be served: those of the majority during the partition, or all clients after it.
    window: Window,
}

impl Experiment<'_> {
    /// Partitions the leader from its peers for longer than its probes tolerate. Its clients stay connected to it, so
    /// only clients of other servers must be served meanwhile; all must be served afterwards.
    async fn cut_peers(&self, victim: &str) -> Result<Option<Cut>, Error> {
        let (ctx, members) = (self.ctx, &self.members);
        let peers = members.pods().into_iter().filter(|pod| pod != victim);
        let peers = peers.map(|pod| Party::pod(members.namespace(), pod)).collect();
        let hold = members.patience(&ctx.view().snapshot());
        ctx.note(format!("{victim} is cut off from its peers for {}", HumanDuration(hold)));
        let before = checks::running_but(ctx, members, &[]);
        let fault = CutTraffic::between(vec![Party::pod(members.namespace(), victim)], peers);
        let observed = ctx.with_fault(fault, &self.control, async {
            await_restart(ctx, members, &[], &before, hold).await;
            Ok(())
        });
        let Some(observed) = observed.await? else { return Ok(None) };
        let _ = self.fleet.progress(AT_WORK, self.jetstream.patience()).await?;
        let situation = Situation::CutOffFromPeers(victim.to_owned());
        let now = checks::running_but(ctx, members, &[]);
        checks::survivors(ctx, self.jetstream, (&before, &now), situation.clone());
        let alone_until_us = observed.effective_us + LOST_QUORUM.as_micros() as u64;
        let window = Window {
            situation,
            from_us: observed.healed_us,
            to_us: now_us(),
            budget: self.jetstream.restore_budget(),
            unsure: Some(self.jetstream.unsure(observed.injected_us, alone_until_us)),
        };
        let during = TimeWindow { from_us: observed.effective_us, to_us: observed.observed_us };
        Ok(Some(Cut { victim: victim.to_owned(), during, window }))
    }

    /// Cuts a server off from everything but its peers. Clients that know another server must be served meanwhile.
    async fn cut_clients(&self, victim: &str) -> Result<Option<Cut>, Error> {
        let clients = self.non_members();
        self.ctx.note(format!("{victim} is cut off from {} clients", clients.len()));
        let fault = CutTraffic::between(vec![Party::pod(self.members.namespace(), victim)], clients);
        let patience = self.jetstream.patience();
        let observed = self.ctx.with_fault(fault, &self.control, async {
            let others = self.fleet.await_service_of(|client| client != victim, AT_WORK, patience);
            // The partitioned client waits long for each response, while the others are served within a second.
            let refused = self.fleet.await_publishes(victim, REFUSALS_NEEDED, patience);
            let (served, ()) = tokio::join!(others, refused);
            served
        });
        let Some(observed) = observed.await? else { return Ok(None) };
        let window = Window {
            situation: Situation::CutOffFromClients(victim.to_owned()),
            from_us: observed.injected_us,
            to_us: observed.observed_us,
            budget: self.jetstream.budget(),
            // It stays connected to its peers, so everything it confirms is replicated.
            unsure: None,
        };
        let during = TimeWindow { from_us: observed.effective_us, to_us: observed.observed_us };
        Ok(Some(Cut { victim: victim.to_owned(), during, window }))
    }

    /// The system's running pods that are not members, and the client pods.
    fn non_members(&self) -> Vec<Party> {
        let members = self.members.pods();
        let own = self.fleet.pods().into_iter().map(|(_, pod, namespace)| (namespace, pod));
        let namespaces: Vec<&str> = self.ctx.deployment().workloads().map(|w| w.namespace.as_str()).collect();
        let running = |pod: &Pod| pod.status.as_ref().is_some_and(|s| s.phase.as_deref() == Some("Running"));
        let snapshot = self.ctx.view().snapshot();
        let of_system = snapshot.pods.iter().filter(|pod| running(pod)).filter_map(|pod| {
            let (namespace, name) = (pod.namespace()?, pod.name_any());
            let is_other = namespaces.contains(&namespace.as_str())
                && !(namespace == self.members.namespace() && members.contains(&name));
            is_other.then_some((namespace, name))
        });
        own.chain(of_system).map(|(namespace, pod)| Party::pod(namespace, pod)).collect()
    }
}

impl Cut {
    /// Checks that the minority's client got no acknowledgement, and that the majority's clients were served.
    fn check(&self, ctx: &ScenarioContext, jetstream: JetStream<'_>, histories: &Histories) {
        let situation = || self.window.situation.clone();
        let check = ctx.check(NOTHING_ACKNOWLEDGED, jetstream.promise()).when(situation());
        refusals(ctx, histories, &self.victim, check, self.during);
        for (client, _) in histories.pinned(ctx.deployment()).filter(|(client, _)| *client != self.victim) {
            // A pinned client is named after its server's pod.
            let check = ctx.check(MAJORITY_SERVED, jetstream.promise()).about(Subject::pod(client));
            let (window, limit) = (self.during, jetstream.budget());
            let served_by = Served { client, groups: None, window, limit, metric: None };
            served(ctx, histories, check.when(situation()), served_by);
        }
    }
}
