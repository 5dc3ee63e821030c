//! Runs lifecycle hooks, and connects from the node to pods for hooks and probes.

use std::net::SocketAddr;
use std::time::Duration;

use async_trait::async_trait;
use embedded_apimachinery::object;
use serde_json::Value;
use tokio::net::TcpStream;

use super::context::Node;
use super::worker::Worker;
use crate::probe::{self, Dialer, Outcome, ProbeTarget};

/// Opens connections from the node to its pods.
pub struct NodeDialer<'a>(pub &'a Node);

#[async_trait]
impl Dialer for NodeDialer<'_> {
    async fn connect(&self, to: SocketAddr) -> std::io::Result<TcpStream> {
        self.0.machine.network.connect(&self.0.name, to).await
    }
}

/// Runs a hook's handler, and returns its failure message as the error. There is no timeout, so the caller must apply
/// one.
pub async fn run(node: &Node, handler: &Value, target: &ProbeTarget) -> Result<(), String> {
    if let Some(seconds) = object::int_at(handler, "/sleep/seconds") {
        tokio::time::sleep(Duration::from_secs(u64::try_from(seconds).unwrap_or(0))).await;
        return Ok(());
    }
    let dialer = NodeDialer(node);
    if let Some(action) = handler.get("httpGet") {
        return probe::call_hook(action, target, &dialer).await;
    }
    if handler.get("exec").is_none() {
        return Err("invalid handler".to_owned());
    }
    match probe::check(handler, target, &dialer, node.machine.runtime.as_ref()).await {
        Outcome::Success | Outcome::Warning(_) => Ok(()),
        Outcome::Failure(why) | Outcome::Errored(why) => Err(why),
    }
}

/// Runs a container's `postStart` hook, and stops the container if the hook fails. Returns whether the container has
/// started. The worker keeps handling its messages while the hook runs.
pub async fn post_start(worker: &mut Worker, index: usize, container: &Value, target: &ProbeTarget) -> bool {
    let handler = container.pointer("/lifecycle/postStart");
    worker.slots[index].is_in_post_start = handler.is_some();
    let Some(handler) = handler else { return true };
    worker.publish();
    let node = worker.node.clone();
    let name = worker.slots[index].name.clone();
    let mut hook = Box::pin(run(&node, handler, target));
    let result = loop {
        tokio::select! {
            result = &mut hook => break result,
            message = worker.inbox.recv() => match message {
                Some(message) => Box::pin(worker.take(message)).await,
                None => return false,
            },
            () = worker.node.power.interrupted() => {
                if !worker.node.power.awake().await {
                    return false;
                }
            }
        }
        // Stop waiting for the hook when the pod is terminating or the container has exited.
        let ending = worker.removed || object::is_deleting(&worker.pod);
        if ending || worker.slots[index].running().is_none_or(|now| now.id != target.container_id) {
            return false;
        }
    };
    if let Err(why) = result {
        worker.node.event("Warning", &worker.pod, &name, "FailedPostStartHook", format!("PostStartHook failed: {why}"));
        worker.node.event("Normal", &worker.pod, &name, "Killing", "FailedPostStartHook".into());
        worker.stop_container(&name, None);
        return false;
    }
    worker.slots[index].is_in_post_start = false;
    true
}
