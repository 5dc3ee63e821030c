//! Tests the kind provider's node faults without Docker. A fake `docker` program stops, pauses and disconnects the
//! nodes of an embedded cluster, as Docker would the nodes of a kind cluster.

use super::support::{
    Outcome, check, cluster_test, heal_from_journal, healed, inject, outage_of, proven, reaches, run_pods,
};
use crate::support::{Place, in_harness};
use gauntlet_cluster::Provider;
use gauntlet_cluster::images::AGENT_IMAGE;
use gauntlet_cluster::node_agent::NodeAgents;
use gauntlet_faults::disturbance::FaultContext;
use gauntlet_faults::kinds::node_outage::Outage;
use gauntlet_faults::open_faults::{heal_all, still_open};
use gauntlet_faults::{Disturbance, Injected};
use gauntlet_model::Capability;
use gauntlet_provider_kind::Kind;
use gauntlet_provider_kind::load::Agent;
use gauntlet_provider_kind::topology::{NodeImage, Topology};
use live_test::Failed;
use std::os::unix::fs::PermissionsExt;
use std::sync::Arc;

const ID: &str = "hands-1-1";
const RUN: &str = "hands";

const NODE: &str = "node-1";

/// Starts pods, then returns a context that controls the cluster through the kind provider and the fake Docker.
async fn hand_over(fault_context: &FaultContext) -> Result<(Machine, FaultContext), Failed> {
    let machine = Machine::new(fault_context)?;
    run_pods(fault_context, &[("a", NODE), ("client", "node-2")]).await?;
    let agents = NodeAgents::deploy(fault_context.cluster.access(), RUN, AGENT_IMAGE).await?;
    let provider = machine.provider()?;
    let cluster = provider.find(ID).await?.ok_or("the cluster is not found")?;
    drop(agents);
    Ok((machine, FaultContext { cluster: cluster.into(), ..fault_context.clone() }))
}

async fn takes_and_gives_back(fault_context: &FaultContext) -> Outcome {
    let (machine, fault_context) = hand_over(fault_context).await?;
    check(fault_context.cluster.capabilities().contains(&Capability::StopNode), "it cannot stop nodes")?;
    is_proven_and_healed(&fault_context, outage_of(NODE, Outage::Stop)).await?;
    machine.expect_calls(&["docker kill node-1", "docker start node-1"])?;
    is_proven_and_healed(&fault_context, outage_of(NODE, Outage::Freeze)).await?;
    machine.expect_calls(&["docker pause node-1", "docker unpause node-1"])
}

async fn disconnects(fault_context: &FaultContext) -> Outcome {
    let (machine, fault_context) = hand_over(fault_context).await?;
    is_proven_and_healed(&fault_context, outage_of(NODE, Outage::Disconnect)).await?;
    machine.expect_calls(&["docker network disconnect kind node-1", "docker network connect kind node-1"])?;
    check(!machine.calls().contains("docker restart"), "a node that has its address was started again")
}

async fn refuses(fault_context: &FaultContext) -> Outcome {
    let (machine, fault_context) = hand_over(fault_context).await?;
    failed_injection_is_healed(&fault_context, &machine).await?;
    failed_healing_stays_in_the_journal(&fault_context, &machine).await
}

async fn is_proven_and_healed(fault_context: &FaultContext, fault: impl Disturbance + 'static) -> Outcome {
    let name = fault.description();
    println!("{name}");
    let injected = proven(fault_context, fault).await?;
    check(!reaches(fault_context, "client", "a").await?, format!("{name}: a pod of the node answers"))?;
    healed(injected).await?;
    check(reaches(fault_context, "client", "a").await?, format!("{name}: the pod does not answer again"))
}

/// Docker rejects a repeated operation, such as pausing a paused node. Healing must tolerate that, because an earlier
/// process may have died with the work half done.
async fn finds_nodes_changed(fault_context: &FaultContext) -> Outcome {
    let (machine, fault_context) = &hand_over(fault_context).await?;
    let nodes = fault_context.cluster.node_lifecycle()?;
    let outage = proven(fault_context, outage_of(NODE, Outage::Stop)).await?;
    nodes.stop(NODE).await?;
    for _ in 0..2 {
        nodes.disconnect(NODE).await?;
    }
    let refused = nodes.freeze(NODE).await.err().ok_or("what is off was frozen")?;
    check(refused.message.contains("is not running"), &refused.message)?;
    healed(outage).await?;

    let outage = proven(fault_context, outage_of(NODE, Outage::Freeze)).await?;
    nodes.freeze(NODE).await?;
    for _ in 0..2 {
        nodes.disconnect(NODE).await?;
    }
    // Another process has already done half of the healing.
    machine.docker(&["network", "connect", "kind", NODE])?;
    healed(outage).await?;
    Ok(nodes.bring_back(NODE).await?)
}

async fn finds_addresses_changed(fault_context: &FaultContext) -> Outcome {
    let (machine, fault_context) = &hand_over(fault_context).await?;
    machine.write("address", "172.18.0.9")?;
    let outage = proven(fault_context, outage_of(NODE, Outage::Disconnect)).await?;
    outage.heal().await?;
    machine.remove("address")?;
    machine.expect_calls(&["docker network connect kind node-1", "docker restart -t 0 node-1"])
}

async fn failed_injection_is_healed(fault_context: &FaultContext, machine: &Machine) -> Outcome {
    for (fault, step) in [
        (outage_of(NODE, Outage::Stop), "docker kill"),
        (outage_of(NODE, Outage::Freeze), "docker pause"),
        (outage_of(NODE, Outage::Disconnect), "docker network disconnect"),
    ] {
        machine.write("fail", step)?;
        let refused = Injected::new(fault_context, Arc::new(fault)).await.err().ok_or("the node went out")?;
        check(refused.message.contains(&format!("no luck with {step}")), &refused.message)?;
    }
    machine.remove("fail")?;
    check(still_open(&fault_context.journal)?.is_empty(), "something is open")?;
    check(reaches(fault_context, "client", "a").await?, "the pod does not answer")
}

async fn failed_healing_stays_in_the_journal(fault_context: &FaultContext, machine: &Machine) -> Outcome {
    let outage = inject(fault_context, outage_of(NODE, Outage::Disconnect)).await?;
    outage.prove_effect().await;
    machine.write("fail", "docker network connect")?;
    let refused = outage.heal().await.err().ok_or("the node came back")?;
    check(refused.message.contains("no luck with docker network connect"), &refused.message)?;
    let errors = heal_all(&fault_context.journal, fault_context.cluster.as_ref()).await;
    check(errors.len() == 1, format!("{errors:?}"))?;
    machine.remove("fail")?;
    heal_from_journal(fault_context).await?;
    check(still_open(&fault_context.journal)?.is_empty(), "something is open")?;
    // Check that the node is healthy again: a freeze can only be proven on a node that answered beforehand.
    let last = inject(fault_context, outage_of(NODE, Outage::Freeze)).await?;
    let answered = last.prove_effect().await.is_shown();
    last.heal().await?;
    check(answered, "the node had not come back")
}

/// Fake docker, kind and kubectl programs, and the state of a kind cluster.
struct Machine {
    place: Place,
}

impl Machine {
    fn new(fault_context: &FaultContext) -> Result<Self, Failed> {
        let machine = Self { place: Place::new() };
        let kubeconfig = &fault_context.cluster.access().kubeconfig;
        for directory in ["bin", "fake/clusters", "fake/images", &format!("state/kind/{ID}")] {
            std::fs::create_dir_all(machine.place.path(directory))?;
        }
        std::fs::copy(kubeconfig, machine.place.path("state/kind").join(ID).join("kubeconfig"))?;
        machine.write(&format!("clusters/gauntlet-{ID}"), "")?;
        let fake = in_harness("tests/integration/kind/fake-program");
        let admin = kubeconfig.with_file_name("admin.sock");
        for name in ["docker", "kind", "kubectl"] {
            let variables = format!(
                "FAKE_NAME={name} FAKE='{}' FAKE_ADMIN='{}'",
                machine.place.path("fake").display(),
                admin.display()
            );
            let program = machine.place.path("bin").join(name);
            std::fs::write(&program, format!("#!/bin/sh\n{variables} exec '{}' \"$@\"\n", fake.display()))?;
            std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755))?;
        }
        Ok(machine)
    }

    fn write(&self, name: &str, text: &str) -> Outcome {
        Ok(std::fs::write(self.place.path("fake").join(name), text)?)
    }

    fn remove(&self, name: &str) -> Outcome {
        Ok(std::fs::remove_file(self.place.path("fake").join(name))?)
    }

    fn provider(&self) -> Result<Kind, Failed> {
        let topology = Topology::choose(None, NodeImage::Default)?;
        let mut kind = Kind::new(self.place.path("state"), topology, Agent::Given(AGENT_IMAGE.to_owned()), vec![]);
        kind.path = self.place.path("bin").into();
        Ok(kind)
    }

    /// Runs a Docker command outside of the provider.
    fn docker(&self, arguments: &[&str]) -> Outcome {
        let ended = std::process::Command::new(self.place.path("bin").join("docker")).args(arguments).output()?;
        check(ended.status.success(), String::from_utf8_lossy(&ended.stderr).as_ref())
    }

    fn calls(&self) -> String {
        std::fs::read_to_string(self.place.path("fake/calls")).unwrap_or_default()
    }

    /// Checks that calls containing these strings were made, in this order.
    fn expect_calls(&self, expected: &[&str]) -> Outcome {
        let calls = self.calls();
        let mut rest = calls.lines();
        for part in expected {
            check(rest.any(|call| call.contains(part)), format!("`{part}` was not called in its turn:\n{calls}"))?;
        }
        Ok(())
    }
}

pub fn tests() -> Vec<live_test::Test> {
    vec![
        cluster_test(module_path!(), "docker_stops_and_freezes_nodes_with_proof", takes_and_gives_back).slow(),
        cluster_test(module_path!(), "nodes_tolerate_repeated_docker_operations", finds_nodes_changed).slow(),
        cluster_test(module_path!(), "failed_docker_calls_are_healed_or_journalled", refuses).slow(),
        cluster_test(module_path!(), "networks_of_docker_are_disconnected_with_proof", disconnects).slow(),
        cluster_test(module_path!(), "another_address_makes_docker_restart_the_node", finds_addresses_changed).slow(),
    ]
}
