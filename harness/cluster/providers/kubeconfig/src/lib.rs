//! The provider for an existing, shared cluster, reached through a kubeconfig context. The user must name the context
//! explicitly. The provider never changes other users' objects, and disrupts nodes only if the user allows that.
//!
//! - [`permissions`]: what a run must be allowed to do
//! - [`storage`]: whether there are volumes for the PVCs
//! - [`dns`]: whether the cluster's DNS runs

mod dns;
mod permissions;
mod storage;

use async_trait::async_trait;
use gauntlet_cluster::access::Access;
use gauntlet_cluster::node_agent::{self, NodeAgents};
use gauntlet_cluster::provider::{Cluster, ClusterSpec, Provider, run_of};
use gauntlet_cluster::remote::{ClusterBackend, RemoteCluster, discovery, nodes};
use gauntlet_cluster::{images, ownership};
use gauntlet_findings::Error;
use gauntlet_model::contract::workload::Image;
use gauntlet_model::{Capability, Contract};
use permissions::Denials;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

/// How long deleting a run's namespaces may take, including their pods' grace periods.
const GONE_WITHIN: Duration = Duration::from_secs(180);

/// One cluster that exists already.
#[derive(Debug, Clone)]
pub struct Kubeconfig {
    pub file: PathBuf,
    pub context: String,
    /// Whether Gauntlet may run its privileged node agent, and may cordon and drain nodes, even nodes that run other
    /// users' pods.
    pub node_faults: bool,
    pub agent_image: String,
}

/// The capabilities that require `--allow-node-faults`.
const NODE_FAULTS: [Capability; 3] = [Capability::DrainNodes, Capability::CrashContainer, Capability::ShapeNetwork];

/// Where `kubectl` would look: the first file of `KUBECONFIG`, or `~/.kube/config`.
pub fn default_file() -> PathBuf {
    let named = std::env::var_os("KUBECONFIG").and_then(|paths| std::env::split_paths(&paths).next());
    named.unwrap_or_else(|| PathBuf::from(std::env::var_os("HOME").unwrap_or_default()).join(".kube/config"))
}

impl Kubeconfig {
    /// # Errors
    /// The file or the context cannot be used.
    pub async fn access(&self) -> Result<Access, Error> {
        Access::from_context(&self.file, &self.context).await
    }

    /// The needed capabilities, without node faults unless those are allowed.
    pub fn capabilities(&self, needs: &BTreeSet<Capability>) -> BTreeSet<Capability> {
        needs.iter().copied().filter(|capability| self.node_faults || !NODE_FAULTS.contains(capability)).collect()
    }

    /// The `gauntlet` command that cleans up after a run. A `kubectl` command would miss objects outside the run's
    /// namespaces, and its current context may have changed by the time the user runs it.
    fn ended_by(&self) -> String {
        let file = match &self.file {
            file if *file == default_file() => String::new(),
            file => format!(" --kubeconfig {}", file.display()),
        };
        format!("gauntlet clean --cluster kubeconfig --context {}{file}", self.context)
    }

    async fn running(
        &self,
        id: String,
        access: Access,
        agents: Option<NodeAgents>,
        denials: Denials,
    ) -> Result<RemoteCluster, Error> {
        let nodes = nodes::choose(&gauntlet_cluster::nodes::list(&access).await?);
        let found = discovery::discover(&access, &nodes).await;
        Ok(RemoteCluster {
            id,
            access,
            nodes,
            agent_image: self.agent_image.clone(),
            may_drain: self.node_faults,
            agents,
            backend: Box::new(SharedBackend { denials, ended_by: self.ended_by() }),
            found,
        })
    }
}

#[async_trait]
impl Provider for Kubeconfig {
    fn name(&self) -> &'static str {
        "kubeconfig"
    }

    fn key(&self) -> String {
        format!("kubeconfig {}", self.context)
    }

    fn adapt(&self, objects: Vec<Value>, images: &[Image]) -> Vec<Value> {
        images::replaced(objects, images, &self.agent_image)
    }

    /// Allows only one deployment at a time, since two deployments of a system would need the same namespaces.
    fn parallelism(&self, requested: Option<usize>) -> Result<usize, Error> {
        match requested {
            None | Some(1) => Ok(1),
            Some(_) => Err(Error::input("--parallel must be 1 with --cluster kubeconfig")),
        }
    }

    async fn versions(&self, _system: &Contract) -> Result<BTreeMap<String, String>, Error> {
        Ok(BTreeMap::from([("kubernetes".to_owned(), self.access().await?.version().await?)]))
    }

    async fn check(&self) -> Result<(), Error> {
        self.access().await?.check_version().await
    }

    async fn launch(&self, spec: ClusterSpec) -> Result<Box<dyn Cluster>, Error> {
        let access = self.access().await?;
        access.check_version().await?;
        let objects_to_create: Vec<&Value> = spec.beforehand.iter().chain(&spec.objects).collect();
        let mut capabilities = self.capabilities(&spec.needs);
        let denials = permissions::check(&access, &objects_to_create, &capabilities).await?;
        capabilities.retain(|capability| !denials.contains_key(capability));
        let mut namespaces = ownership::namespaces(&spec.objects);
        namespaces.extend(spec.namespaces);
        ownership::check_free(&access, &namespaces).await?;
        storage::check(&access, &objects_to_create).await?;
        let dns_check = spec.interrupted.run_until_cancelled(dns::check(&access)).await;
        dns_check.unwrap_or_else(|| Err(Error::harness("interrupted")))?;
        let mut running = self.running(spec.id, access, None, denials).await?;
        if running.nodes.workers.is_empty() {
            return Err(Error::input(format!("no node of context {} is schedulable", self.context)));
        }
        if node_agent::GIVE.iter().any(|capability| capabilities.contains(capability)) {
            let deployed = tokio::select! {
                biased;
                () = spec.interrupted.cancelled() => Err(Error::harness("interrupted")),
                deployed = NodeAgents::deploy(&running.access, &spec.run, &self.agent_image) => deployed,
            };
            match deployed {
                Ok(agents) => running.agents = Some(agents),
                Err(error) => return Err(roll_back_agents(&running, error).await),
            }
        }
        Ok(Box::new(running))
    }

    fn ids(&self) -> Result<Vec<String>, Error> {
        Ok(vec![])
    }

    async fn find(&self, id: &str) -> Result<Option<Box<dyn Cluster>>, Error> {
        let access = self.access().await?;
        let agents = NodeAgents::find(&access, run_of(id)).await?;
        Ok(Some(Box::new(self.running(id.to_owned(), access, agents, Denials::new()).await?)))
    }

    async fn discard(&self, id: &str) -> Result<(), Error> {
        remove_run(&self.access().await?, id).await
    }
}

/// Removes the node agents after their deployment has failed, so that no privileged pods are left behind.
async fn roll_back_agents(running: &RemoteCluster, error: Error) -> Error {
    let error = error.doing("cannot deploy the node agents");
    match remove_run(&running.access, &running.id).await {
        Ok(()) => error,
        Err(cleanup_error) => error.hint(format!("some of them are left: {}", cleanup_error.message)),
    }
}

async fn remove_run(access: &Access, id: &str) -> Result<(), Error> {
    let run = run_of(id);
    let (_, errors) = ownership::remove(access, |other| other == run, GONE_WITHIN).await;
    errors.into_iter().next().map_or(Ok(()), Err)
}

/// The backend of a cluster that Gauntlet does not own. The user's RBAC permissions limit what Gauntlet can do there.
struct SharedBackend {
    denials: Denials,
    /// The command that removes Gauntlet's objects.
    ended_by: String,
}

#[async_trait]
impl ClusterBackend for SharedBackend {
    fn denies(&self, capability: Capability) -> Option<String> {
        self.denials.get(&capability).cloned()
    }

    fn ended_by(&self, _id: &str) -> String {
        self.ended_by.clone()
    }

    async fn shutdown(&self, access: &Access, id: &str) -> Result<(), Error> {
        remove_run(access, id).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cluster(file: PathBuf, node_faults: bool) -> Kubeconfig {
        Kubeconfig { file, context: "c".to_owned(), node_faults, agent_image: "a".to_owned() }
    }

    #[test]
    fn the_cleanup_command_names_the_context_and_kubeconfig() {
        let command = "gauntlet clean --cluster kubeconfig --context c";
        assert_eq!(cluster(default_file(), false).ended_by(), command);
        assert_eq!(cluster("other".into(), false).ended_by(), format!("{command} --kubeconfig other"));
    }

    #[test]
    fn node_faults_are_requested_only_when_allowed_and_needed() {
        use Capability::{CrashContainer, DrainNodes, EnterPods};
        for (node_faults, needs, capabilities) in [
            (false, &[DrainNodes, CrashContainer, EnterPods][..], &[EnterPods][..]),
            (true, &[DrainNodes, EnterPods], &[DrainNodes, EnterPods]),
            (true, &[], &[]),
        ] {
            let capabilities: BTreeSet<Capability> = capabilities.iter().copied().collect();
            let found = cluster("f".into(), node_faults).capabilities(&needs.iter().copied().collect());
            assert_eq!(found, capabilities, "{needs:?}");
        }
    }
}
