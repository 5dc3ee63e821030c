//! `nats.peer-loss`, `nats.quorum-loss` and `nats.partition`: the losses that a JetStream cluster goes through in each.

use super::JetStream;
use super::voters::Peers;
use crate::clients::{Client, Load};
use crate::driver::checks::NoFailover;
use crate::driver::{self, Members, survey};
use crate::stores::consensus::{self, Loss};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_chaos::traffic::CutTraffic;
use gauntlet_core::contract::Deployment;
use gauntlet_core::words::plural;
use gauntlet_core::{Capability, Finding, Info, Subject, findings};
use gauntlet_engine::{Plan, Scenario, any_of};

findings! {
    TooFewStreamReplicas { replicas: u32 } = "too-few-stream-replicas"
        => format!("streams with {} cannot survive losing one", plural(*replicas as usize, "replica"));
    StreamsNotOnEveryServer = "streams-not-on-every-server"
        => "not every server has every stream, so some streams may keep their quorum";
}

pub struct Losses {
    name: &'static str,
    summary: &'static str,
    needs: &'static [Capability],
    load: Load,
    /// The clients beside those of every experiment.
    further: fn(Deployment<'_>) -> Vec<Client<'_>>,
    /// The losses, given the leader of the stream under load.
    choose: fn(Members<'_>, &str) -> Vec<Loss>,
    /// Whether they take the quorum of every stream only if each is on every server.
    needs_streams_everywhere: bool,
}

pub const PEER_LOSS: Losses = Losses {
    name: "nats.peer-loss",
    summary: "each NATS server in turn is killed, a stream's leader first: service resumes and nothing is lost",
    needs: &[HoldContainer::NEEDS],
    load: Load::USUAL,
    further: |_| vec![],
    choose: Loss::each_member,
    needs_streams_everywhere: false,
};

pub const QUORUM_LOSS: Losses = Losses {
    name: "nats.quorum-loss",
    summary: "most NATS servers are down for longer than probes tolerate: nothing is acknowledged, nothing is lost",
    choose: |members, _| vec![Loss::quorum(members)],
    needs_streams_everywhere: true,
    ..PEER_LOSS
};

pub const PARTITION: Losses = Losses {
    name: "nats.partition",
    summary: "servers are cut off from peers, then from clients: the minority acknowledges nothing, \
              the majority goes on",
    needs: &[CutTraffic::NEEDS],
    // One client is pinned to each server, and one uses all. Each reads the whole stream back at the end.
    load: Load::every_ms(100),
    further: |deployment| Client::pinned(deployment),
    choose: |members, leader| {
        let from_clients = members.names().into_iter().map(Loss::FromClients);
        [Loss::FromPeers(leader.to_owned())].into_iter().chain(from_clients).collect()
    },
    needs_streams_everywhere: false,
};

impl Scenario for Losses {
    fn info(&self) -> Info {
        // Without a contract, only the loss of single servers runs unasked.
        let takes_long = self.name != PEER_LOSS.name;
        Info {
            name: self.name,
            summary: self.summary,
            needs: self.needs,
            needs_contract: false,
            takes_long,
            ..Info::USUAL
        }
    }

    fn awaits_answers(&self, deployment: Deployment<'_>) -> bool {
        survey::may_be_replicated(deployment, Some("nats"))
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let plans = driver::each::<JetStream>(deployment).filter_map(|(store, jetstream)| {
            let objective = deployment.consensus(&store.name.value)?;
            let plan = match jetstream.stream_replicas {
                replicas @ ..3 => Plan::impossible(TooFewStreamReplicas { replicas }),
                replicas if self.needs_streams_everywhere && replicas != jetstream.servers => {
                    Plan::untestable(StreamsNotOnEveryServer)
                }
                _ => Plan::new(move |ctx| async move {
                    let members = Members::new(ctx, store)?;
                    let peers = Peers { members, jetstream, objective };
                    consensus::run(members, peers, self.load, (self.further)(ctx.deployment()), self.choose).await
                }),
            };
            Some(
                plan.about(Subject::store(&store.name.value))
                    .judges(driver::promises(store))
                    .judges([&objective.promise]),
            )
        });
        any_of(plans, NoFailover { store_type: "JetStream cluster" })
    }
}
