//! Reads from the cluster the variables, arguments and files of a store's server and of the deployment's other
//! containers.

use super::cli::{self, Cli};
use super::given::{Given, Relation};
use super::{candidates, section};
use crate::driver;
use crate::driver::credentials::CredentialRules;
use futures::future::join_all;
use gauntlet_cluster::exec::{self, ContainerRef};
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::ready;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::container::Container;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, list, replacement};
use gauntlet_model::connections::declared;
use gauntlet_model::contract::store::Store;
use gauntlet_model::credentials::{Candidates, Credentials};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::api::{Api, ListParams};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

const READ_WITHIN: Duration = Duration::from_secs(10);

/// The maximum number of containers from which files are read.
const MAX_CONTAINERS_READ: usize = 12;

/// A script that prints the name and content of each configuration file at or below its arguments, and the settings of
/// the container's first process.
const READ_SCRIPT: &str = r#"for it; do for file in "$it" "$it"/* "$it"/*/*; do
  case $file in *.conf | *.acl | *.crt | *.key | *.pem | *.creds | *.nk | *.env | *password | */secrets/*)
    [ -f "$file" ] && [ $((count += 1)) -le 64 ] && printf '\0%s\0' "$file" && head -c 200000 "$file" | tr -d '\0' ;;
  esac
done; done
printf '\0environment\0'; tr '\0' '\n' < /proc/1/environ
printf '\0command\0'; tr '\0' ' ' < /proc/1/cmdline"#;

/// The places in which credentials for one server may be.
pub struct Sources<'a> {
    ctx: &'a LiveContext,
    rules: &'a dyn CredentialRules,
    /// The credentials to try first: the contract's, and those that the server was set up with.
    first: Vec<Credentials>,
    /// The settings of each container, sorted by its relation to the server. The second element is set while the
    /// container's files have yet to be read.
    containers: Vec<(Given, Option<Running>)>,
}

/// A container of a pod.
struct Running {
    namespace: String,
    pod: String,
    container: String,
    /// Paths at which the container may have files that no manifest shows.
    paths: BTreeSet<String>,
}

impl<'a> Sources<'a> {
    /// Reads the specs of the deployment's pods, with their Secrets and ConfigMaps. `workload` and `container` identify
    /// the server for which credentials are sought.
    ///
    /// # Errors
    /// The objects cannot be read from the cluster.
    pub async fn read(ctx: &'a LiveContext, store: &'a Store, workload: &str, container: &str) -> Result<Self, Error> {
        let first = section::read(ctx, workload).await?;
        let mut sources = Self { ctx, rules: driver::for_store(store).credentials(), first, containers: vec![] };
        let objects = live_objects(ctx).await?;
        let manifests = Manifests::new(&objects);
        let pods = newest_pods(ctx);
        let mut all: Vec<_> = pods.iter().filter_map(|(name, pod)| Some((*name, Workload::from_pod(pod)?))).collect();
        let without_pods = declared::workloads(&manifests)
            .into_iter()
            .filter(|workload| pods.iter().all(|pod| pod.0 != workload.name));
        all.extend(without_pods.map(|workload| (workload.name, workload)));
        let server_workloads = all.iter().filter(|(name, _)| *name == workload);
        let services: Vec<&Manifest> =
            server_workloads.flat_map(|(_, workload)| manifests.services(workload)).collect();
        let replaced_hosts: Vec<String> =
            services.iter().flat_map(|service| replacement::hosts(&service.object)).collect();
        let hosts: Vec<&str> =
            services.iter().map(|service| service.name()).chain(replaced_hosts.iter().map(String::as_str)).collect();
        for (name, template) in &all {
            for spec in template.all_containers() {
                let found = Container { manifests: &manifests, workload: template, spec };
                let mut settings = Given::new(format!("{name}/{}", found.name()), &found);
                settings.relation = match *name == workload {
                    true if found.name() == container => Relation::Server,
                    true => Relation::Neighbour,
                    false if settings.mentions(&hosts) => Relation::Caller,
                    false => Relation::Other,
                };
                sources.add(settings, &found);
            }
        }
        sources.containers.sort_by_key(|(settings, _)| settings.relation);
        Ok(sources)
    }

    fn add(&mut self, settings: Given, container: &Container<'_>) {
        if settings.relation == Relation::Server
            && let password @ Some(_) = self.rules.password(container)
        {
            self.first.push(Credentials { origin: settings.name.clone(), password, ..Credentials::default() });
        }
        let should_read_files = container.workload.kind == "Pod" && settings.relation != Relation::Other;
        let running = should_read_files.then(|| Running::new(container, &settings));
        self.containers.push((settings, running));
    }

    /// Adds the settings that the server and its callers have written or received since their containers started.
    pub async fn read_containers(&mut self) {
        let mut reads = Vec::new();
        for (settings, running) in &mut self.containers {
            reads.extend(running.take().map(|running| running.add_files(self.ctx, settings)));
        }
        reads.truncate(MAX_CONTAINERS_READ);
        join_all(reads).await;
    }

    /// The credentials to try on the server. All of them are registered with the redactor, which hides them in output.
    pub fn candidates(&self) -> Candidates {
        let all: Vec<Given> = self.containers.iter().map(|(settings, _)| settings.clone()).collect();
        let found = candidates::find(self.rules, &self.first, &all);
        let passwords = found.credential_sets.iter().filter_map(|credentials| credentials.password.clone());
        let secrets: BTreeSet<String> =
            passwords.chain(found.identities.iter().map(|identity| identity.key.clone())).collect();
        self.ctx.redactor.learn_values(secrets);
        found
    }

    /// Builds the command line that runs `command`, one of the scripts of [`CredentialRules::cli`], with these
    /// credentials.
    pub fn cli(&self, command: &str, credentials: &Credentials) -> Cli {
        let server =
            self.containers.iter().map(|(settings, _)| settings).find(|settings| settings.relation == Relation::Server);
        cli::new(command, credentials, server.unwrap_or(&Given::default()))
    }
}

impl Running {
    fn new(container: &Container<'_>, settings: &Given) -> Self {
        let pod = container.workload;
        let is_filled_later = |mount: &&Value| {
            let mut volumes = list(pod.spec(), "volumes").filter(|volume| volume["name"] == mount["name"]);
            volumes
                .any(|volume| ["emptyDir", "csi", "persistentVolumeClaim"].iter().any(|kind| volume[*kind].is_object()))
        };
        let mounts = list(container.spec, "volumeMounts").filter(is_filled_later);
        let mut paths: BTreeSet<String> =
            mounts.filter_map(|mount| mount["mountPath"].as_str()).map(str::to_owned).collect();
        for (_, text) in settings.texts() {
            let words = text.split(|character: char| !character.is_ascii_alphanumeric() && !"/._-".contains(character));
            let is_file = |word: &&str| word.starts_with('/') && !word.starts_with("//") && word.contains('.');
            paths.extend(words.filter(is_file).filter(|word| !word.contains("/serviceaccount")).map(str::to_owned));
        }
        paths.retain(|path| settings.file(path).is_none());
        let container = container.name().to_owned();
        Self { namespace: pod.namespace.to_owned(), pod: pod.name.to_owned(), container, paths }
    }

    async fn add_files(self, ctx: &LiveContext, settings: &mut Given) {
        let place = ContainerRef { namespace: &self.namespace, pod: &self.pod, container: &self.container };
        let mut command = vec!["sh", "-c", READ_SCRIPT, "sh"];
        command.extend(self.paths.iter().map(String::as_str));
        // A container that has ended, or has no shell, offers no further credentials.
        let Ok(output) = exec::exec(ctx.access(), place, &command, READ_WITHIN).await else { return };
        let parts: Vec<&str> = output.stdout.split('\0').skip(1).collect();
        settings.files.extend(parts.chunks_exact(2).map(|file| (file[0].to_owned(), file[1].to_owned())));
    }
}

/// One pod of each workload, by the workload's name.
fn newest_pods(ctx: &LiveContext) -> Vec<(&str, Manifest)> {
    let snapshot = ctx.view().snapshot();
    let newest = ctx.overlay_contract().workloads().filter_map(|workload| {
        let pods = ready::pods_of(workload, &snapshot);
        let pod = pods.iter().max_by_key(|pod| pod.metadata.creation_timestamp.clone())?;
        Some((workload.name.as_str(), Manifest { object: json!(pod), file: String::new() }))
    });
    newest.collect()
}

/// The deployed objects, with the Secrets and ConfigMaps that the cluster has now.
async fn live_objects(ctx: &LiveContext) -> Result<Vec<Manifest>, Error> {
    let mut objects = ctx.deployed_objects().to_vec();
    objects.retain(|object| object["kind"] != "Secret" && object["kind"] != "ConfigMap");
    let namespaces: BTreeSet<&str> =
        ctx.overlay_contract().workloads().map(|workload| workload.namespace.as_str()).collect();
    for namespace in namespaces {
        let settings = live_settings(ctx, namespace).await;
        objects.extend(settings.with_context(|| format!("cannot read the settings in {namespace}"))?);
    }
    Ok(Manifest::rendered(&objects))
}

/// The Secrets and ConfigMaps that a namespace has now, except Helm's records of releases.
pub(crate) async fn live_settings(ctx: &LiveContext, namespace: &str) -> Result<Vec<Value>, kube::Error> {
    let client = &ctx.access().client;
    let without_releases = ListParams::default().fields("type!=helm.sh/release.v1");
    let secrets = Api::<Secret>::namespaced(client.clone(), namespace).list(&without_releases).await?;
    let maps = Api::<ConfigMap>::namespaced(client.clone(), namespace).list(&ListParams::default()).await?;
    Ok(secrets.iter().map(|secret| json!(secret)).chain(maps.iter().map(|config_map| json!(config_map))).collect())
}
