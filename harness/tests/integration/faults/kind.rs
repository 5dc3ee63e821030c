//! Tests the kind provider's node faults without Docker. A fake `docker` program stops, pauses and disconnects the
//! nodes of an embedded cluster, as Docker would the nodes of a kind cluster.

use super::support::{Outcome, check, cluster_test, healed, inject, outage_of, proven, reaches, run_pods, text};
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
use gauntlet_recording::Proof;
use live_test::Failed;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const ID: &str = "hands-1-1";
const RUN: &str = "hands";

const NODE: &str = "node-1";

/// Starts pods, then returns a context that controls the cluster through the kind provider and the fake Docker.
async fn hand_over(fault_context: &FaultContext) -> Result<(Machine, FaultContext), Failed> {
    let machine = Machine::new(fault_context)?;
    run_pods(fault_context, &[("a", NODE), ("client", "node-2")]).await?;
    let agents = NodeAgents::deploy(fault_context.cluster.access(), RUN, AGENT_IMAGE).await.map_err(text)?;
    let provider = machine.provider()?;
    let cluster = provider.find(ID).await.map_err(text)?.ok_or("the cluster is not found")?;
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

async fn finds_nodes_changed(fault_context: &FaultContext) -> Outcome {
    let (machine, fault_context) = hand_over(fault_context).await?;
    node_operations_are_idempotent(&fault_context, &machine).await
}

async fn finds_addresses_changed(fault_context: &FaultContext) -> Outcome {
    let (machine, fault_context) = hand_over(fault_context).await?;
    a_node_that_comes_back_with_another_address_is_started_again(&fault_context, &machine).await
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
async fn node_operations_are_idempotent(fault_context: &FaultContext, machine: &Machine) -> Outcome {
    let cluster = &fault_context.cluster;
    let outage = proven(fault_context, outage_of(NODE, Outage::Stop)).await?;
    cluster.node_lifecycle().map_err(text)?.stop(NODE).await.map_err(text)?;
    for _ in 0..2 {
        cluster.node_lifecycle().map_err(text)?.disconnect(NODE).await.map_err(text)?;
    }
    let refused = cluster.node_lifecycle().map_err(text)?.freeze(NODE).await.err().ok_or("what is off was frozen")?;
    check(refused.message.contains("is not running"), &refused.message)?;
    healed(outage).await?;

    let outage = proven(fault_context, outage_of(NODE, Outage::Freeze)).await?;
    cluster.node_lifecycle().map_err(text)?.freeze(NODE).await.map_err(text)?;
    for _ in 0..2 {
        cluster.node_lifecycle().map_err(text)?.disconnect(NODE).await.map_err(text)?;
    }
    // Another process has already done half of the healing.
    machine.docker(&["network", "connect", "kind", NODE])?;
    healed(outage).await?;
    cluster.node_lifecycle().map_err(text)?.bring_back(NODE).await.map_err(text)
}

async fn a_node_that_comes_back_with_another_address_is_started_again(
    fault_context: &FaultContext,
    machine: &Machine,
) -> Outcome {
    machine.write("address", "172.18.0.9")?;
    let outage = proven(fault_context, outage_of(NODE, Outage::Disconnect)).await?;
    outage.heal().await.map_err(text)?;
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
    check(still_open(&fault_context.journal).map_err(text)?.is_empty(), "something is open")?;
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
    let errors = heal_all(&fault_context.journal, fault_context.cluster.as_ref()).await;
    check(errors.is_empty(), format!("{errors:?}"))?;
    check(still_open(&fault_context.journal).map_err(text)?.is_empty(), "something is open")?;
    // Check that the node is healthy again: a freeze can only be proven on a node that answered beforehand.
    let last = inject(fault_context, outage_of(NODE, Outage::Freeze)).await?;
    let effect = last.prove_effect().await;
    let answered = matches!(&effect, Proof::Shown(_));
    last.heal().await.map_err(text)?;
    check(answered, "the node had not come back")
}

/// Fake docker, kind and kubectl programs, and the state of a kind cluster.
struct Machine {
    directory: tempfile::TempDir,
}

impl Machine {
    fn new(fault_context: &FaultContext) -> Result<Self, Failed> {
        let machine = Self { directory: tempfile::tempdir()? };
        let kubeconfig = &fault_context.cluster.access().kubeconfig;
        for directory in ["bin", "fake/clusters", "fake/images", &format!("state/kind/{ID}")] {
            std::fs::create_dir_all(machine.path(directory))?;
        }
        std::fs::copy(kubeconfig, machine.path("state/kind").join(ID).join("kubeconfig"))?;
        machine.write(&format!("clusters/gauntlet-{ID}"), "")?;
        let fake = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/integration/kind/fake-program");
        let admin = kubeconfig.with_file_name("admin.sock");
        for name in ["docker", "kind", "kubectl"] {
            let variables =
                format!("FAKE_NAME={name} FAKE='{}' FAKE_ADMIN='{}'", machine.path("fake").display(), admin.display());
            let program = machine.path("bin").join(name);
            std::fs::write(&program, format!("#!/bin/sh\n{variables} exec '{}' \"$@\"\n", fake.display()))?;
            std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755))?;
        }
        Ok(machine)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    fn write(&self, name: &str, text: &str) -> Outcome {
        Ok(std::fs::write(self.path("fake").join(name), text)?)
    }

    fn remove(&self, name: &str) -> Outcome {
        Ok(std::fs::remove_file(self.path("fake").join(name))?)
    }

    fn provider(&self) -> Result<Kind, Failed> {
        let topology = Topology::choose(None, NodeImage::Default).map_err(text)?;
        let mut kind = Kind::new(self.path("state"), topology, Agent::Given(AGENT_IMAGE.to_owned()), vec![]);
        kind.path = self.path("bin").into();
        Ok(kind)
    }

    /// Runs a Docker command outside of the provider.
    fn docker(&self, arguments: &[&str]) -> Outcome {
        let ended = std::process::Command::new(self.path("bin").join("docker")).args(arguments).output()?;
        check(ended.status.success(), String::from_utf8_lossy(&ended.stderr).as_ref())
    }

    fn calls(&self) -> String {
        std::fs::read_to_string(self.path("fake/calls")).unwrap_or_default()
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
