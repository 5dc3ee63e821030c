//! The kind provider: real clusters whose nodes are Docker containers on this machine. The rest of Gauntlet uses a kind
//! cluster like any existing cluster, except that it is created for one run and deleted afterwards.
//!
//! - [`topology`]: the nodes and their images; [`load`]: loading images; [`volumes`]: serving PVCs
//! - [`ingress`]: how an ingress controller is reached from this machine
//! - [`programs`]: the required programs; [`command`]: running them
//! - [`backend`]: capabilities of a running cluster; [`outage`]: stopping, freezing, disconnecting and restoring nodes;
//!   [`api_servers`]: stopping the API
//! - [`pod_metrics`]: the CPU and memory usage of pods, measured or simulated, for autoscalers
//! - [`record`]: a cluster's state on disk, which cleanup uses to find it; [`containers`]: its Docker containers;
//!   [`creator`]: the processes that create it
//! - [`orphans`]: clusters that exist in Docker but have no record

mod api_servers;
mod backend;
mod command;
mod containers;
mod creator;
mod ingress;
pub mod load;
pub mod orphans;
mod outage;
mod pod_metrics;
mod programs;
mod record;
pub mod topology;
mod volumes;

use api_servers::ApiServers;
use async_trait::async_trait;
use backend::KindBackend;
use command::Call;
use containers::Container;
use creator::Ending;
use gauntlet_cluster::access::{Access, Readiness};
use gauntlet_cluster::node_agent::NodeAgents;
use gauntlet_cluster::poll::poll_until;
use gauntlet_cluster::progress::Logged;
use gauntlet_cluster::provider::beyond_api::ApiLifecycle;
use gauntlet_cluster::provider::{Cluster, ClusterSpec, Provider, run_of};
use gauntlet_cluster::remote::{RemoteCluster, discovery, nodes};
use gauntlet_cluster::view::View;
use gauntlet_cluster::{host, images};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_model::Contract;
use gauntlet_model::contract::workload::Image;
use kube::ResourceExt;
use load::Agent;
use outage::Outages;
use pod_metrics::PodMetrics;
use programs::{Programs, Version};
use record::Record;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::Mutex;
use topology::Topology;

/// How long kind may take to create a cluster; the node image may have to be pulled.
const CREATED_WITHIN: Duration = Duration::from_secs(900);

/// The default time for all nodes to become ready once kind is done.
const READY_WITHIN: Duration = Duration::from_secs(300);

const DELETED_WITHIN: Duration = Duration::from_secs(180);

/// The kind provider.
#[derive(Debug, Clone)]
pub struct Kind {
    pub state_dir: PathBuf,
    pub topology: Topology,
    pub agent: Agent,
    /// Archives of images that are loaded to every node.
    pub archives: Vec<PathBuf>,
    /// How long to wait for the nodes to become ready. The same timeout then applies to Gauntlet's node agents.
    pub ready_within: Duration,
    /// The search path for programs.
    pub path: OsString,
    /// Guards the cluster records on disk and the built agent images. Without this lock, deleting one cluster could
    /// remove an image that another cluster needs in order to start.
    records_lock: Arc<Mutex<()>>,
    /// The images that nodes must pull, because Gauntlet does not load them. Their containers keep their pull policy.
    pulled: OnceLock<Vec<String>>,
}

impl Kind {
    pub fn new(state_dir: PathBuf, topology: Topology, agent: Agent, archives: Vec<PathBuf>) -> Self {
        let path = std::env::var_os("PATH").unwrap_or_default();
        Self {
            state_dir,
            topology,
            agent,
            archives,
            ready_within: READY_WITHIN,
            path,
            records_lock: Arc::default(),
            pulled: OnceLock::new(),
        }
    }

    async fn programs(&self, oldest_kind: Version) -> Result<Programs, Error> {
        programs::find(&self.path, oldest_kind).await
    }

    /// The images that the nodes will have to pull, unless an archive contains them. These are the required images that
    /// Gauntlet does not build and that the local Docker engine lacks. If there are no archives, the list is saved for
    /// [`Provider::adapt`].
    ///
    /// # Errors
    /// The engine cannot be queried.
    pub async fn to_be_pulled(&self, objects: &[Value]) -> Result<Vec<String>, Error> {
        let programs = self.programs(self.topology.oldest_kind).await?;
        let mut pulled = Vec::new();
        for image in self.images(objects) {
            let is_built = matches!(&self.agent, Agent::Built(name) if *name == image);
            if !is_built && load::local(&programs.docker, &image).await.is_none() {
                pulled.push(image);
            }
        }
        if self.archives.is_empty() {
            self.pulled.get_or_init(|| pulled.clone());
        }
        Ok(pulled)
    }

    /// All images that the nodes need.
    fn images(&self, objects: &[Value]) -> BTreeSet<String> {
        let mut images = load::named(objects);
        images.insert(self.agent.name().to_owned());
        images
    }

    async fn bring_up(&self, programs: &Programs, spec: &ClusterSpec) -> Result<RemoteCluster, Error> {
        let record = Record::new(&self.state_dir, &spec.id);
        let name = cluster_name(&spec.id);
        let (mut config, node_count) = self.topology.cluster(&name, spec.workers);
        {
            let _records_lock = self.records_lock.lock().await;
            record.adopt()?;
            self.ensure_agent(programs, &record, run_of(&spec.id)).await?;
        }
        volumes::share(&programs.docker, &name, &mut config).await?;
        record.create(&config)?;
        create(programs, &record, &name).await?;
        let access = Access::from_kubeconfig(&record.kubeconfig()).await?;
        // Wait for the nodes here, because `kind create cluster --wait` checks only the control plane and succeeds even
        // if it times out.
        let what = format!("the nodes of {name}");
        let ready = |snapshot: &gauntlet_cluster::view::Snapshot| nodes::all_ready(&snapshot.nodes, node_count);
        View::watch(&access).until(&what, self.ready_within, &Logged, ready).await?;
        let target_nodes = load::Nodes { programs, cluster: &name, scratch: &record.archive() };
        for archive in &self.archives {
            target_nodes.load_archive(archive).await?;
        }
        for image in self.images(&spec.objects) {
            match load::local(&programs.docker, &image).await {
                Some(platform) => target_nodes.load_image(&image, &platform).await?,
                None => tracing::info!(image, cluster = name, "not in the local engine: left to the nodes to pull"),
            }
        }
        let agents = NodeAgents::deploy_within(&access, &spec.run, self.agent.name(), self.ready_within).await;
        let agents = agents.map_err(|error| error.doing("cannot deploy the node agents"))?;
        volumes::serve(&access, &spec.run, self.agent.name(), self.ready_within).await?;
        self.running(programs, spec.id.clone(), access, Some(agents)).await
    }

    async fn ensure_agent(&self, programs: &Programs, record: &Record, run: &str) -> Result<(), Error> {
        let Agent::Built(name) = &self.agent else { return Ok(()) };
        if load::local(&programs.docker, name).await.is_some() {
            return Ok(());
        }
        let program = std::env::current_exe().with_context(|| "cannot find this program")?;
        load::build(&programs.docker, &record.build_context(), &program, name, run).await
    }

    /// Looks up a recorded cluster. Returns the programs that manage it, its containers and a client for its API,
    /// without contacting the API. `None` if there is no such cluster.
    async fn existing(&self, id: &str) -> Result<Option<(Programs, Vec<Container>, Access)>, Error> {
        let record = Record::new(&self.state_dir, id);
        if !record.exists() {
            return Ok(None);
        }
        let programs = self.programs(topology::ANY_KIND).await?;
        let name = cluster_name(id);
        let found = containers::in_cluster(&programs.docker, &name).await?;
        if found.is_empty() {
            return Ok(None);
        }
        containers::can_answer(&name, &found)?;
        if !record.kubeconfig().is_file() {
            orphans::export_kubeconfig(&programs, &record, &name).await?;
        }
        Ok(Some((programs, found, Access::from_kubeconfig(&record.kubeconfig()).await?)))
    }

    /// Connects to a recorded cluster; `None` if there is none with that id.
    pub async fn attach(&self, id: &str) -> Result<Option<RemoteCluster>, Error> {
        let Some((programs, _, access)) = self.existing(id).await? else { return Ok(None) };
        let agents = NodeAgents::find(&access, run_of(id)).await?;
        self.running(&programs, id.to_owned(), access, agents).await.map(Some)
    }

    async fn running(
        &self,
        programs: &Programs,
        id: String,
        access: Access,
        agents: Option<NodeAgents>,
    ) -> Result<RemoteCluster, Error> {
        let list = gauntlet_cluster::nodes::list(&access).await?;
        let nodes = nodes::choose_of_own(&list);
        let found = discovery::discover(&access, &nodes).await;
        let control_plane = list.iter().filter(|node| node.labels().contains_key(nodes::CONTROL_PLANE));
        let docker = programs.docker.clone();
        let outages = Outages { docker: docker.clone() };
        let api_servers = ApiServers { nodes: control_plane.map(ResourceExt::name_any).collect(), docker };
        let pod_metrics = PodMetrics::start(&access, run_of(&id));
        Ok(RemoteCluster {
            id,
            access,
            nodes,
            found,
            agent_image: self.agent.name().to_owned(),
            may_drain: true,
            agents,
            backend: Box::new(KindBackend { provider: self.clone(), outages, api_servers, pod_metrics }),
        })
    }

    /// Deletes a cluster and everything created for it; continues after errors.
    async fn delete(&self, programs: &Programs, id: &str) -> Result<(), Error> {
        let record = Record::new(&self.state_dir, id);
        let name = cluster_name(id);
        let ending = creator::end(&record.lock_file()).await;
        let still_for = if ending == Ok(Ending::Done) { Duration::ZERO } else { containers::STILL_FOR };
        let mut errors: Vec<Error> = ending.err().into_iter().collect();
        let kubeconfig = record.kubeconfig();
        let arguments = ["delete", "cluster", "--name", &name, "--kubeconfig"];
        let deleted = Call::new(&programs.kind, arguments, DELETED_WITHIN).with([&kubeconfig]);
        let deleted = deleted.run().await;
        // Remove any containers that kind did not delete. A failure of kind is reported only if this fails too.
        if let Err(error) = containers::remove(&programs.docker, &name, still_for).await {
            errors.extend(deleted.err());
            errors.push(error);
        }
        errors.extend(volumes::remove(&programs.docker, &name).await.err());
        let _records_lock = self.records_lock.lock().await;
        let run = run_of(id);
        let is_last = Record::ids(&self.state_dir)?.iter().all(|other| other == id || run_of(other) != run);
        if is_last {
            errors.extend(load::remove_built(&programs.docker, run).await.err());
        }
        if errors.is_empty() {
            return record.remove();
        }
        let messages: Vec<&str> = errors.iter().map(|error| error.message.as_str()).collect();
        let error = Error::harness(format!("cannot delete the cluster {name}: {}", messages.join("; ")));
        let error = errors.iter().flat_map(|error| &error.hints).fold(error, Error::hint);
        Err(error.hint("try again with `gauntlet clean --cluster kind`"))
    }
}

/// A cluster's name is this prefix followed by its id, which begins with the id of its run.
const CLUSTER_NAME_PREFIX: &str = "gauntlet-";

fn cluster_name(id: &str) -> String {
    format!("{CLUSTER_NAME_PREFIX}{id}")
}

async fn create(programs: &Programs, record: &Record, name: &str) -> Result<(), Error> {
    let arguments = ["create", "cluster", "--name", name, "--config"];
    let call = Call::new(&programs.kind, arguments, CREATED_WITHIN).with([record.config()]);
    let call = call.with(["--kubeconfig"]).with([record.kubeconfig()]).holding(record.lock()?);
    call.run().await.map(drop).map_err(|error| error.doing("cannot create the cluster"))
}

#[async_trait]
impl Provider for Kind {
    fn name(&self) -> &'static str {
        "kind"
    }

    fn adapt(&self, objects: Vec<Value>, images: &[Image]) -> Vec<Value> {
        let mut objects = images::replaced(objects, images, self.agent.name());
        volumes::adopt_classes(&mut objects);
        for object in &mut objects {
            load::prefer_loaded(object, self.pulled.get().map_or(&[], Vec::as_slice));
        }
        objects
    }

    async fn versions(&self, _system: &Contract) -> Result<BTreeMap<String, String>, Error> {
        Ok(self.programs(self.topology.oldest_kind).await?.versions)
    }

    async fn check(&self) -> Result<(), Error> {
        load::check_archives(&self.archives)?;
        self.programs(self.topology.oldest_kind).await?;
        if matches!(self.agent, Agent::Built(_)) && host::programs::find("nft").is_none() {
            let error = Error::input("this machine lacks nft, which goes into the agent's image");
            return Err(error.hint(host::packages::install_command(&["nftables"])));
        }
        Ok(())
    }

    async fn launch(&self, spec: ClusterSpec) -> Result<Box<dyn Cluster>, Error> {
        let interrupted = || Error::harness("interrupted");
        let programs = tokio::select! {
            biased;
            () = spec.interrupted.cancelled() => return Err(interrupted()),
            programs = self.programs(self.topology.oldest_kind) => programs?,
        };
        let brought_up = tokio::select! {
            biased;
            () = spec.interrupted.cancelled() => Err(interrupted()),
            brought_up = self.bring_up(&programs, &spec) => brought_up,
        };
        match brought_up {
            Ok(running) => Ok(Box::new(running)),
            Err(mut error) => {
                if let Err(cleanup_error) = self.delete(&programs, &spec.id).await {
                    error.message = format!("{}; and then: {}", error.message, cleanup_error.message);
                    error.hints.extend(cleanup_error.hints);
                }
                Err(error)
            }
        }
    }

    fn ids(&self) -> Result<Vec<String>, Error> {
        Record::ids(&self.state_dir)
    }

    async fn find(&self, id: &str) -> Result<Option<Box<dyn Cluster>>, Error> {
        Ok(self.attach(id).await?.map(|cluster| Box::new(cluster) as Box<dyn Cluster>))
    }

    async fn restore_control_plane(&self, id: &str) -> Result<(), Error> {
        let Some((programs, found, access)) = self.existing(id).await? else { return Ok(()) };
        let nodes = found.into_iter().filter(Container::is_control_plane).map(|container| container.name).collect();
        let api_servers = ApiServers { nodes, docker: programs.docker.clone() };
        api_servers.start_api().await?;
        let check_readiness = async || match access.readiness().await {
            Readiness::Ready => Ok(()),
            Readiness::Unready(why) | Readiness::Refused(why) | Readiness::Unreachable(why) => Err(why),
        };
        let ready = poll_until(&Logged, "the API server to be ready", self.ready_within, check_readiness).await;
        ready.map_err(|timeout| Error::harness(timeout.to_string()))
    }

    async fn discard(&self, id: &str) -> Result<(), Error> {
        if !Record::new(&self.state_dir, id).exists() {
            return Ok(());
        }
        let programs = self.programs(topology::ANY_KIND).await?;
        self.delete(&programs, id).await
    }
}
