//! Queries each server of a Redis individually, since each has only its own view of the others.

use super::Cluster;
use super::topology::{Node, Topology, majority_view};
use crate::clients::Client;
use crate::clients::tool::ToolPod;
use crate::driver::{self, Members};
use crate::stores::replicas::{Position, Replicated, Standing};
use async_trait::async_trait;
use futures::future::join_all;
use gauntlet_core::Error;
use kube::ResourceExt;
use std::time::Duration;

pub const ANSWERS_WITHIN: Duration = Duration::from_secs(10);

/// The servers of one store.
#[derive(Clone, Copy)]
pub struct Nodes<'a>(pub Members<'a>);

impl Nodes<'_> {
    /// Runs a read-only command on one node. `redis-cli` exits with 0 even on an error reply, so the caller must check
    /// the output.
    ///
    /// # Errors
    /// The node does not respond.
    pub async fn query(&self, pod: &str, question: &[&str]) -> Result<String, String> {
        self.0.query(pod, &self.command(pod, question), ANSWERS_WITHIN).await
    }

    /// Runs a command that changes state on one node, without retries. The output is as for [`Nodes::query`].
    ///
    /// # Errors
    /// The node does not respond; the command may have been executed.
    pub async fn execute(&self, pod: &str, order: &[&str]) -> Result<String, String> {
        self.0.execute(pod, &self.command(pod, order), ANSWERS_WITHIN).await
    }

    fn command<'b>(&'b self, pod: &str, words: &[&'b str]) -> Vec<&'b str> {
        self.0.cli(pod).iter().map(String::as_str).chain(words.iter().copied()).collect()
    }

    /// The pods whose servers say that they are primaries; `None` if no server reports its role.
    pub async fn primaries(&self) -> Option<Vec<String>> {
        let pods = self.0.names();
        let answers = join_all(pods.iter().map(async |pod| self.query(pod, &["INFO", "replication"]).await)).await;
        let says = |answer: &Result<String, String>, text: &str| answer.as_ref().is_ok_and(|it| it.contains(text));
        let primaries = pods.into_iter().zip(&answers).filter(|(_, it)| says(it, "role:master")).map(|(pod, _)| pod);
        answers.iter().any(|it| says(it, "role:")).then(|| primaries.collect())
    }

    /// The views of all nodes that answer, except `but`.
    pub async fn views(&self, but: Option<&str>) -> Vec<Topology> {
        let names: Vec<String> =
            self.0.pods().iter().map(|pod| pod.name_any()).filter(|name| Some(name.as_str()) != but).collect();
        self.views_of(&names).await
    }

    /// The views of those of these pods that answer.
    pub async fn views_of(&self, pods: &[String]) -> Vec<Topology> {
        let answers = join_all(pods.iter().map(async |name| self.query(name, &["CLUSTER", "NODES"]).await)).await;
        answers.into_iter().filter_map(|answer| Topology::parse(&answer.ok()?).ok()).collect()
    }

    /// The view that most nodes share.
    ///
    /// # Errors
    /// No node answers.
    pub async fn topology(&self) -> Result<Topology, Error> {
        let views = self.views(None).await;
        majority_view(&views).cloned().ok_or_else(|| Error::harness("no node of the Redis Cluster answers"))
    }

    /// The pod of a node, found by its address.
    pub fn pod_of(&self, node: &Node) -> Option<String> {
        self.0.pod_at(&node.address)
    }

    /// As [`Nodes::pod_of`].
    ///
    /// # Errors
    /// No pod has the node's address.
    pub fn existing_pod_of(&self, node: &Node) -> Result<String, Error> {
        self.pod_of(node).ok_or_else(|| Error::harness(format!("no pod has the address {}", node.address)))
    }

    /// The live value of a setting.
    ///
    /// # Errors
    /// The node did not return the value.
    pub async fn setting(&self, pod: &str, name: &str) -> Result<String, Error> {
        let answer = self.query(pod, &["CONFIG", "GET", name]).await;
        let answer = answer.map_err(|why| Error::harness(format!("cannot read the configuration of {pod}: {why}")))?;
        let value = value_of(&answer, name).map(str::to_owned);
        value.ok_or_else(|| Error::harness(format!("{pod} did not return its {name}: {}", answer.trim())))
    }

    /// The live `cluster-node-timeout`. An inferred cluster has told it before, unless `CONFIG` is disabled.
    ///
    /// # Errors
    /// The node did not return a valid value.
    pub async fn node_timeout(&self, pod: &str) -> Result<Duration, Error> {
        if let Some(cluster) = driver::downcast::<Cluster>(self.0.store).filter(|_| self.0.store.is_inferred()) {
            return Ok(Duration::from_millis(cluster.node_timeout_ms));
        }
        let value = self.setting(pod, "cluster-node-timeout").await?;
        let millis = value.parse().map(Duration::from_millis);
        millis.map_err(|_| Error::harness(format!("{pod} returned an invalid timeout: {value}")))
    }

    /// Why a node is not a replica in sync; `None` if it is one.
    pub async fn not_in_sync(&self, pod: &str) -> Option<String> {
        let answer = match self.query(pod, &["INFO", "replication"]).await {
            Ok(answer) => answer,
            Err(why) => return Some(format!("{pod} does not answer: {why}")),
        };
        sync_problem(&answer).map(|why| format!("{pod}: {why}"))
    }

    /// Runs the agent's `mark` or `has-mark`, with the login of clients and a value that no other scenario has.
    async fn with_mark(&self, command: &str) -> Result<String, String> {
        let Members { ctx, store, .. } = self.0;
        let tool = ToolPod::client(ctx, &Client::Store(store)).await.map_err(|error| error.message)?;
        tool.exec(&["store", "redis", command, &ctx.slug()], ANSWERS_WITHIN).await
    }
}

#[async_trait]
impl Replicated for Nodes<'_> {
    fn members(&self) -> Members<'_> {
        self.0
    }

    async fn standing(&self, pod: &str) -> Result<Standing, String> {
        let info = self.query(pod, &["INFO", "replication"]).await?;
        match (field(&info, "role"), sync_problem(&info)) {
            (Some("master"), _) => Ok(Standing::Primary),
            (_, None) => Ok(Standing::Following),
            (Some(_), Some(why)) => Ok(Standing::Detached(why)),
            (None, Some(why)) => Err(why),
        }
    }

    async fn write(&self, primary: &str) -> Result<Position, String> {
        self.with_mark("mark").await?;
        self.position(primary).await
    }

    async fn position(&self, pod: &str) -> Result<Position, String> {
        let info = self.query(pod, &["INFO", "replication"]).await?;
        let offset = field(&info, "master_repl_offset").and_then(|it| it.parse().ok());
        let found = field(&info, "master_replid").zip(offset);
        let (log, offset) = found.ok_or_else(|| format!("{pod} does not report its offset: {}", info.trim()))?;
        Ok(Position { log: log.to_owned(), offset })
    }

    /// A primary begins another log with every start.
    async fn has_kept(&self, _: &str, _: &Position) -> Result<bool, String> {
        let printed = self.with_mark("has-mark").await?;
        printed.trim().parse().map_err(|_| format!("cannot read the agent's answer: {printed}"))
    }
}

/// One value in the answer to `INFO`.
fn field<'a>(info: &'a str, name: &str) -> Option<&'a str> {
    info.lines().find_map(|line| line.trim().strip_prefix(name)?.strip_prefix(':'))
}

/// Reads the answer to `CONFIG GET`: the name and its value, a line each.
fn value_of<'a>(answer: &'a str, name: &str) -> Option<&'a str> {
    let mut words = answer.split_whitespace();
    words.next().filter(|word| *word == name)?;
    words.next()
}

/// Why `INFO replication` does not show a replica in sync; `None` if it does.
fn sync_problem(info: &str) -> Option<String> {
    let field = |name: &str| field(info, name);
    match (field("role"), field("master_link_status"), field("master_sync_in_progress")) {
        (Some("slave"), Some("up"), Some("0")) => None,
        (Some("slave"), link, sync) => {
            let primary = field("master_host").unwrap_or("its primary");
            let syncs = if sync == Some("1") { ", and a full sync is in progress" } else { "" };
            Some(format!("its link to {primary} is {}{syncs}", link.unwrap_or("unknown")))
        }
        (Some(role), ..) => Some(format!("its role is {role}")),
        (None, ..) => Some(format!("no answer to INFO: {}", info.trim())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_reply_has_no_value() {
        for (answer, expected) in [
            ("appendonly\nyes\n", Some("yes")),
            ("ERR unknown command 'CONFIG'\n", None),
            ("NOAUTH Authentication required.\n", None),
            ("", None),
        ] {
            assert_eq!(value_of(answer, "appendonly"), expected, "{answer}");
        }
    }

    #[test]
    fn only_a_replica_with_its_link_up_is_in_sync() {
        let info = |role: &str, link: &str| {
            format!("# Replication\r\nrole:{role}\r\nmaster_link_status:{link}\r\nmaster_sync_in_progress:0\r\n")
        };
        assert_eq!(sync_problem(&info("slave", "up")), None);
        assert!(sync_problem(&info("slave", "down")).is_some());
        assert_eq!(sync_problem(&info("master", "up")).as_deref(), Some("its role is master"));
        assert!(sync_problem("NOAUTH Authentication required.").is_some());
    }
}
