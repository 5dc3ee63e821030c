//! Deploys and removes the members of the matrix, which are the pods that send or receive probes. Every pod of the
//! system gets an ephemeral probe container, and Gauntlet creates pods for all other sources. If a pod rejects the
//! container, a stub pod with its labels probes instead, and the real pod serves only as a destination.

use super::enter::{Refused, enter_pods, one_of_each};
use super::parties::{self, Names, StubPod};
use super::plan::{Plan, ProbeIdentity};
use super::prober::{Member, ProbeSource, Role};
use gauntlet_cluster::access::{error_message, unless_missing};
use gauntlet_cluster::own_pods::{self, Namespaces};
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::ready::is_running;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{apply, namespaces, not_yet};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::pod_template::Place;
use gauntlet_model::contract::network::Network;
use gauntlet_model::contract::workload::{WorkloadEntry, WorkloadKind};
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Pod, Service};
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, ListParams};
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

/// Harness pods and containers normally start immediately.
const RUNNING_WITHIN: Duration = Duration::from_secs(120);

const GONE_WITHIN: Duration = Duration::from_secs(60);

/// All deployed members of a matrix, and the harness objects to delete afterwards.
pub struct Members {
    pub names: Names,
    pub all: Vec<Member>,
    /// Sources that could not be given a prober, and why.
    pub missing: Vec<(ProbeIdentity, String)>,
    pub(super) made_namespaces: Vec<String>,
    pub(super) harness_pods: Vec<(String, String)>,
    /// The namespaces in which a ConfigMap was created to own the stub pods.
    pub(super) owners: Vec<String>,
}

impl Members {
    pub(super) fn none(names: Names) -> Self {
        Self { names, all: vec![], missing: vec![], made_namespaces: vec![], harness_pods: vec![], owners: vec![] }
    }

    /// Deploys all members and waits until all probers run.
    ///
    /// # Errors
    /// Harness pods were rejected or do not start.
    pub async fn place(ctx: &ScenarioContext, network: &Network, plan: &Plan) -> Result<Self, Error> {
        let deployment = ctx.overlay_contract();
        let names = Names::for_run(&ctx.run);
        let parties = parties::for_plan(deployment, plan, &names);
        let peers = parties::peers(network, plan, &names);
        let mut members = Self::none(names.clone());
        for name in parties::namespaces(&parties, &peers, &names) {
            if namespaces::ensure(ctx.access(), &ctx.run, name).await? {
                members.made_namespaces.push(name.to_owned());
            }
        }
        let (mut sources, refused_pods) = enter_pods(ctx).await;
        let stubs = members.stubs(ctx, &refused_pods, peers).await?;
        let image = ctx.cluster().agent_image();
        let harness_pods: Vec<Value> =
            parties.iter().map(|party| party.pod(image)).chain(parties::canaries(image, &names)).collect();
        let stub_pods = stubs.iter().map(|(stub, uid)| stub.pod(image, (&names.owner(), uid))).collect();
        // Stub pods are in the namespaces of the pods that they replace.
        for (pods, allowed) in [(harness_pods, Namespaces::OfRun), (stub_pods, Namespaces::Any)] {
            let created = own_pods::create(ctx.access(), &ctx.run, pods, allowed, RUNNING_WITHIN, ctx.progress()).await;
            created.map_err(|error| error.doing("cannot create the probe pods"))?;
        }
        let harness_pods = parties.into_iter().map(|party| (party.who, party.namespace, party.name, Role::Both));
        let stubs = stubs.into_iter().map(|(stub, _)| (stub.who, stub.namespace, stub.name, Role::Source));
        for (who, namespace, pod, role) in harness_pods.chain(stubs) {
            sources.push(ProbeSource::own(who, &namespace, &pod, role));
            members.harness_pods.push((namespace, pod));
        }
        sources.extend(
            parties::CANARIES.map(|name| ProbeSource::own(ProbeIdentity::Foreign, &names.namespace, name, Role::Both)),
        );
        members.running(ctx, &sources).await?;
        members.all.extend(refused_pods.iter().filter_map(Refused::member));
        Ok(members)
    }

    /// Stub pods for peers, Jobs, CronJobs and pods that rejected the container, each with the uid of its owner.
    async fn stubs(
        &mut self,
        ctx: &ScenarioContext,
        refused: &[Refused],
        peers: Vec<StubPod>,
    ) -> Result<Vec<(StubPod, String)>, Error> {
        let mut wanted = peers;
        for workload in ctx.overlay_contract().workloads().filter(|workload| !workload.kind.is_serving()) {
            let name = &workload.name.value;
            let namespace = &workload.namespace.value;
            let who = ProbeIdentity::Jobs(name.clone());
            match template(ctx, workload).await {
                Ok(template) => wanted.push(StubPod::new(who, name, namespace, &template, &self.names)),
                Err(why) => self.missing.push((who, why.message)),
            }
        }
        for refused in one_of_each(refused) {
            ctx.note(format!("a stub pod probes for {}: {}", refused.workload, refused.why));
            wanted.push(refused.stub(&self.names));
        }
        let mut stubs = Vec::new();
        for stub in wanted {
            let api: Api<Service> = Api::namespaced(ctx.access().client.clone(), &stub.namespace);
            let services = api.list(&ListParams::default()).await.with_context(|| "cannot list Services")?;
            let values = services.items.iter().filter_map(|service| serde_json::to_value(service).ok());
            if values.into_iter().any(|service| parties::would_receive(&service, &stub.labels)) {
                let why = "a stub pod would receive traffic: a Service publishes pods that are not ready".to_owned();
                self.missing.push((stub.who, why));
                continue;
            }
            let uid = self.owner(ctx, &stub.namespace).await?;
            stubs.push((stub, uid));
        }
        Ok(stubs)
    }

    /// Creates the ConfigMap that owns the stub pods of a namespace, unless that has been done, and returns its uid.
    async fn owner(&mut self, ctx: &ScenarioContext, namespace: &str) -> Result<String, Error> {
        if !self.owners.iter().any(|owner| owner == namespace) {
            apply::apply_among_others(ctx.access(), &ctx.run, vec![parties::owner(&self.names.owner(), namespace)])
                .await?;
            self.owners.push(namespace.to_owned());
        }
        let api: Api<ConfigMap> = Api::namespaced(ctx.access().client.clone(), namespace);
        let owner = api.get(&self.names.owner()).await.with_context(|| "cannot read the owner of the stub pods")?;
        owner.uid().ok_or_else(|| Error::harness("the owner of the stub pods has no uid"))
    }

    /// Waits until the probe containers of all `sources` run, and records them as members.
    async fn running(&mut self, ctx: &ScenarioContext, sources: &[ProbeSource]) -> Result<(), Error> {
        let condition = |snapshot: &Snapshot| {
            let members: Vec<Result<Member, NotYet>> = sources.iter().map(|source| member(snapshot, source)).collect();
            let not_running: Vec<&NotYet> = members.iter().filter_map(|member| member.as_ref().err()).collect();
            if not_running.is_empty() {
                return Ok(members.into_iter().filter_map(Result::ok).collect::<Vec<Member>>());
            }
            Err(not_yet!("{} of {} not running: {}", not_running.len(), sources.len(), not_running[0]))
        };
        self.all = ctx.view().until("the probers to run", RUNNING_WITHIN, ctx.progress(), condition).await?;
        Ok(())
    }

    /// The members with the identity `who` that send probes, with their indexes.
    pub fn probers<'a>(&'a self, who: &'a ProbeIdentity) -> impl Iterator<Item = (usize, &'a Member)> {
        self.in_role(who, Role::Source)
    }

    /// The members with the identity `who` that receive probes, with their indexes.
    pub fn reached<'a>(&'a self, who: &'a ProbeIdentity) -> impl Iterator<Item = (usize, &'a Member)> {
        self.in_role(who, Role::Destination)
    }

    fn in_role<'a>(&'a self, who: &'a ProbeIdentity, role: Role) -> impl Iterator<Item = (usize, &'a Member)> {
        let is_canary = |member: &Member| parties::CANARIES.contains(&member.source.pod.as_str());
        let has_role = move |member: &Member| [role, Role::Both].contains(&member.source.role);
        let members = self.all.iter().enumerate();
        members.filter(move |(_, member)| member.source.who == *who && has_role(member) && !is_canary(member))
    }

    /// Whether the member at that index can probe.
    pub fn can_probe(&self, index: usize) -> bool {
        self.all.get(index).is_some_and(|member| member.source.role != Role::Destination)
    }

    pub fn named(&self, pod: &str) -> Option<&Member> {
        self.all.iter().find(|member| member.source.pod == pod)
    }

    /// Deletes the harness objects. Ephemeral containers cannot be removed; they exit by themselves.
    ///
    /// # Errors
    /// Some objects could not be deleted.
    pub async fn remove(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let client = &ctx.access().client;
        let mut errors = Vec::new();
        for (namespace, name) in
            self.harness_pods.iter().filter(|(namespace, _)| !self.made_namespaces.contains(namespace))
        {
            let api: Api<Pod> = Api::namespaced(client.clone(), namespace);
            errors.extend(deletion_error(api.delete(name, &DeleteParams::default()).await, name));
        }
        for namespace in &self.owners {
            let api: Api<ConfigMap> = Api::namespaced(client.clone(), namespace);
            errors.extend(deletion_error(api.delete(&self.names.owner(), &DeleteParams::default()).await, namespace));
        }
        let namespaces: Api<Namespace> = Api::all(client.clone());
        for namespace in &self.made_namespaces {
            errors.extend(deletion_error(namespaces.delete(namespace, &DeleteParams::default()).await, namespace));
        }
        if !errors.is_empty() {
            return Err(Error::harness(format!("cannot delete the network matrix's objects: {}", errors.join("; "))));
        }
        let is_harness_pod = |pod: &Arc<Pod>| {
            let name = (pod.namespace().unwrap_or_default(), pod.name_any());
            self.harness_pods.contains(&name) || name.0 == self.names.namespace
        };
        let condition = |snapshot: &Snapshot| match snapshot.pods.iter().filter(|pod| is_harness_pod(pod)).count() {
            0 => Ok(()),
            n => Err(not_yet!("{n} still exist")),
        };
        ctx.view().until("the probe pods to be deleted", GONE_WITHIN, ctx.progress(), condition).await
    }
}

fn deletion_error<T>(deleted: Result<T, kube::Error>, what: &str) -> Option<String> {
    unless_missing(deleted).err().map(|error| format!("{what}: {}", error_message(&error)))
}

/// The pod template of a Job or CronJob.
async fn template(ctx: &ScenarioContext, workload: &WorkloadEntry) -> Result<Value, Error> {
    let namespace = &workload.namespace.value;
    let name = &workload.name.value;
    let client = ctx.access().client.clone();
    let (found, path) = match workload.kind {
        WorkloadKind::CronJob => {
            let api: Api<CronJob> = Api::namespaced(client, namespace);
            (api.get(name).await.map(|found| json!(found)), Place::CronJob.path())
        }
        _ => {
            let api: Api<Job> = Api::namespaced(client, namespace);
            (api.get(name).await.map(|found| json!(found)), Place::Controller.path())
        }
    };
    let object = found.map_err(|error| Error::harness(error_message(&error)))?;
    object.pointer(path).cloned().ok_or_else(|| Error::harness(format!("{name} has no pod template")))
}

/// The member for a probe source whose container is running.
///
/// # Errors
/// The pod or container is not running yet.
pub fn member(snapshot: &Snapshot, source: &ProbeSource) -> Result<Member, NotYet> {
    let ProbeSource { namespace, pod: name, container, .. } = source;
    let pod = snapshot.pod(namespace, name).ok_or_else(|| not_yet!("{namespace}/{name} does not exist"))?;
    let status = pod.status.as_ref().ok_or_else(|| not_yet!("{namespace}/{name} has no status"))?;
    let statuses = status.container_statuses.iter().chain(&status.ephemeral_container_statuses).flatten();
    let is_container_running = statuses.into_iter().any(|status| status.name == *container && is_running(status));
    let member = Member::from_pod(source.clone(), pod).filter(|_| is_container_running);
    member.ok_or_else(|| not_yet!("{namespace}/{name} {container} does not run"))
}
