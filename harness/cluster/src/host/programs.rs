//! Which programs a system needs on this machine, and which package has each.

use super::pypi::{self, Release};
use super::release;
use crate::images;
use gauntlet_core::Contract;
use gauntlet_core::contract::store::StoreKind;
use gauntlet_core::contract::workload::{Image, ImageSource, NearestProgram, OwnProgram};
use gauntlet_core::proposal::short_name;
use serde_json::Value;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::PathBuf;

/// A program and the Debian package that has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Program {
    pub name: &'static str,
    pub package: &'static str,
    /// The release that is wanted, where the package's is too old.
    pub newer: Option<Release>,
}

impl Program {
    pub const fn new(name: &'static str, package: &'static str) -> Self {
        Self { name, package, newer: None }
    }
}

/// Programs that every embedded cluster needs.
pub const CLUSTER: [Program; 2] = [Program::new("runc", "runc"), Program::new("nft", "nftables")];

/// Additional programs for an embedded cluster started by a non-root user.
pub const OF_USERS: [Program; 1] = [Program::new("newuidmap", "uidmap")];

/// Programs for a Redis store.
pub const REDIS: [Program; 2] =
    [Program::new("redis-server", "redis-server"), Program::new("redis-cli", "redis-tools")];

/// Programs for a NATS store.
pub const NATS: [Program; 1] =
    [Program { newer: Some(pypi::NATS_SERVER), ..Program::new("nats-server", "nats-server") }];

/// Programs for a PostgreSQL server. The server binary itself is in a per-version folder.
pub const POSTGRES: [Program; 1] = [Program::new("pg_ctlcluster", "postgresql")];

/// Programs for Patroni, which manages PostgreSQL servers.
const PATRONI: [Program; 2] = [Program::new("patroni", "patroni"), POSTGRES[0]];

/// Programs for etcd.
pub const ETCD: [Program; 2] = [Program::new("etcd", "etcd-server"), Program::new("etcdctl", "etcd-client")];

/// The connection pooler for PostgreSQL.
const PGBOUNCER: [Program; 1] = [Program::new("pgbouncer", "pgbouncer")];

/// Serves Ingresses if there is no ingress controller.
const INGRESS: [Program; 1] = [Program::new("nginx", "nginx")];

/// Scrapes the targets of monitors if the cluster has no Prometheus.
const MONITORING: [Program; 1] = [Program::new("prometheus", "prometheus")];

/// Receives Prometheus's alerts.
const ALERTING: [Program; 1] = [Program::new("prometheus-alertmanager", "prometheus-alertmanager")];

/// Exports Redis metrics to Prometheus.
const REDIS_EXPORTER: [Program; 1] = [Program::new("prometheus-redis-exporter", "prometheus-redis-exporter")];

/// Programs that only some scenarios run, beside the system.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tool {
    /// nginx for Ingresses, Traefik for IngressRoutes.
    IngressProxy,
    /// Prometheus, with its Alertmanager.
    Prometheus,
    Kubectl,
}

impl Tool {
    /// For a cluster on which any scenario may run.
    pub const ALL: [Self; 3] = [Self::IngressProxy, Self::Prometheus, Self::Kubectl];

    /// Whether it is among the scenarios' `tools`, or the deployment runs it itself.
    pub(super) fn is_used(self, tools: &[Self], objects: &[Value]) -> bool {
        let endings: &[&str] = match self {
            Self::IngressProxy => &["ingress-nginx/controller", "traefik"],
            Self::Prometheus => &["prometheus", "alertmanager"],
            Self::Kubectl => &[],
        };
        tools.contains(&self) || image_names(objects).any(|name| endings.iter().any(|end| name.ends_with(end)))
    }
}

/// The programs that every embedded cluster of this user needs. `crun` does the work of `runc`.
pub fn of_cluster() -> Vec<Program> {
    let is_replaced = |program: &Program| program.name == "runc" && find("runc").is_none() && find("crun").is_some();
    let of_users = OF_USERS.into_iter().filter(|_| !nix::unistd::geteuid().is_root());
    CLUSTER.into_iter().filter(|program| !is_replaced(program)).chain(of_users).collect()
}

/// All programs needed to run the system on an embedded cluster. `objects` are its manifests, as far as they are known,
/// and `tools` those of the scenarios that will run. The `real` images need nothing.
pub fn needed(contract: &Contract, objects: &[Value], tools: &[Tool], real: &[String]) -> Vec<Program> {
    let stores = contract.stores.iter().filter(|_| objects.is_empty()).flat_map(|store| match store.kind {
        StoreKind::RedisCluster { .. } | StoreKind::Redis { .. } => REDIS.to_vec(),
        StoreKind::NatsJetstream { .. } => NATS.to_vec(),
        StoreKind::Postgres { .. } => POSTGRES.to_vec(),
        StoreKind::Etcd => ETCD.to_vec(),
    });
    let has_ingress = objects.iter().any(|object| object["kind"] == "Ingress");
    let ingress = INGRESS.into_iter().filter(|_| has_ingress && Tool::IngressProxy.is_used(tools, objects));
    let monitored = contract.monitoring.as_ref().filter(|_| Tool::Prometheus.is_used(tools, objects));
    let monitoring = MONITORING.into_iter().filter(|_| monitored.is_some());
    let alerting = ALERTING.into_iter().filter(|_| monitored.is_some_and(|it| !it.alerts.is_empty()));
    let has_redis = contract.images.iter().any(|image| image.nearest == Some(NearestProgram::RedisForDragonfly));
    let nearest = REDIS.into_iter().filter(|_| has_redis);
    // Without manifests, assume that a monitored Redis Cluster has an exporter.
    let has_cluster = contract.stores.iter().any(|store| matches!(store.kind, StoreKind::RedisCluster { .. }));
    let exporter =
        REDIS_EXPORTER.into_iter().filter(|_| objects.is_empty() && has_cluster && contract.monitoring.is_some());
    let of_cluster =
        of_cluster().into_iter().chain(ingress).chain(monitoring).chain(alerting).chain(nearest).chain(exporter);
    let mut programs: Vec<Program> =
        of_cluster.chain(stores).chain(packaged(objects, real).flat_map(of_image)).collect();
    programs.sort();
    programs.dedup();
    programs
}

/// The names of a deployment's images, [short](short_name) where they are official ones.
fn image_names(objects: &[Value]) -> impl Iterator<Item = &str> {
    let names = objects.iter().flat_map(images::containers).filter_map(|container| container["image"].as_str());
    names.map(short_name)
}

/// A deployment's images without the `real` ones.
fn packaged<'a>(objects: &'a [Value], real: &'a [String]) -> impl Iterator<Item = &'a str> {
    objects.iter().flat_map(images::names).filter(|name| !real.iter().any(|real| real == name))
}

/// Whether containers may use BusyBox commands that this machine lacks. They can start without them.
pub fn use_busybox(objects: &[Value], real: &[String]) -> bool {
    let of_tools = ["busybox", "alpine", "natsio/nats-box", "registry.k8s.io/e2e-test-images/busybox"];
    packaged(objects, real).any(|image| of_tools.contains(&short_name(image)) || image.contains("-alpine"))
}

/// The packaged programs for an image, the main one first. One that only shares the last part of an official name has none.
fn of_image(image: &str) -> Vec<Program> {
    match short_name(image) {
        "redis" => REDIS.to_vec(),
        "oliver006/redis_exporter" => REDIS_EXPORTER.to_vec(),
        "nats" => NATS.to_vec(),
        "postgres" => POSTGRES.to_vec(),
        "patroni" => PATRONI.to_vec(),
        "quay.io/coreos/etcd" | "gcr.io/etcd-development/etcd" | "registry.k8s.io/etcd" => ETCD.to_vec(),
        "edoburu/pgbouncer" => PGBOUNCER.to_vec(),
        _ => vec![],
    }
}

/// The version of the packaged program for an image, if it reports one.
pub async fn packaged_version(image: &str) -> Option<String> {
    let program = match short_name(image) {
        // The server is not on the path, and its package has the same version.
        "postgres" => "psql",
        "busybox" | "alpine" => "busybox",
        "envoyproxy/envoy" => pypi::ENVOY.program,
        "prom/prometheus" => MONITORING[0].name,
        _ => of_image(image).first()?.name,
    };
    release::version(&version(program).await?).map(str::to_owned)
}

/// Optional programs that replace stand-ins if installed: the images' own programs and the nearest programs.
pub fn own(contract: &Contract) -> Vec<Release> {
    let of_image = |image: &Image| own_release(image).into_iter().chain(image.nearest.and_then(nearest_release));
    let mut releases: Vec<Release> = contract.images.iter().flat_map(of_image).collect();
    releases.dedup();
    releases
}

fn own_release(image: &Image) -> Option<Release> {
    image.program.map(|program| match program {
        OwnProgram::Envoy => pypi::ENVOY,
    })
}

/// The PyPI release of a nearest program that no distribution packages.
fn nearest_release(nearest: NearestProgram) -> Option<Release> {
    match nearest {
        NearestProgram::RedisForDragonfly => None,
        NearestProgram::SeaweedfsForMinio => Some(pypi::SEAWEEDFS),
    }
}

/// Adapts the contract to an embedded cluster on this machine: installed programs replace their stand-ins.
#[must_use]
pub fn with_own(mut contract: Contract) -> Contract {
    for image in &mut contract.images {
        if own_release(image).is_some_and(|release| find(release.program).is_some()) {
            image.runs = ImageSource::Program;
        }
        let program = |nearest| nearest_release(nearest).map_or(REDIS[0].name, |release| release.program);
        if let Some(nearest) = image.nearest.filter(|nearest| find(program(*nearest)).is_some()) {
            image.runs = ImageSource::Nearest(nearest);
        }
    }
    contract
}

/// Adapts the contract to a cluster that pulls images: an image with its own or a nearest program runs as itself, since
/// its stand-in is only a fallback.
#[must_use]
pub fn with_pulled(mut contract: Contract) -> Contract {
    for image in contract.images.iter_mut().filter(|image| image.program.is_some() || image.nearest.is_some()) {
        image.runs = ImageSource::Program;
    }
    contract
}

pub fn missing(needed: &[Program]) -> Vec<Program> {
    needed.iter().copied().filter(|program| find(program.name).is_none()).collect()
}

/// The wanted releases whose program is missing or older.
pub async fn outdated(needed: &[Program]) -> Vec<Release> {
    let mut outdated = Vec::new();
    for release in needed.iter().filter_map(|program| program.newer) {
        let reported = version(release.program).await.unwrap_or_default();
        if !release.is_met_by(&reported) {
            outdated.push(release);
        }
    }
    outdated
}

/// The packages of these programs, without duplicates.
pub fn packages(programs: &[Program]) -> Vec<&'static str> {
    let mut packages: Vec<&str> = programs.iter().map(|program| program.package).collect();
    packages.sort_unstable();
    packages.dedup();
    packages
}

/// Folders that are searched even if `PATH` omits them: cron's is `/usr/bin:/bin`.
const SYSTEM_FOLDERS: [&str; 4] = ["/usr/local/bin", "/usr/local/sbin", "/usr/sbin", "/sbin"];

/// The path of a program.
pub fn find(name: &str) -> Option<PathBuf> {
    search_path().into_iter().map(|folder| folder.join(name)).find(|program| program.is_file())
}

/// The folders searched for programs, in order. An embedded cluster uses the same ones.
pub fn search_path() -> Vec<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    folders(&path).collect()
}

/// The search folders for this `PATH`.
fn folders(path: &OsStr) -> impl Iterator<Item = PathBuf> {
    std::env::split_paths(path).chain(SYSTEM_FOLDERS.map(PathBuf::from))
}

/// The reported versions of the programs that affect the result.
pub async fn versions(contract: &Contract) -> BTreeMap<String, String> {
    let mut versions = BTreeMap::new();
    for program in own(contract).iter().map(|release| release.program) {
        versions.extend(version(program).await.map(|reported| (program.to_owned(), reported)));
    }
    for program in needed(contract, &[], &Tool::ALL, &[]) {
        if let Some(reported) = version(program.name).await {
            let old = program.newer.filter(|release| !release.is_met_by(&reported));
            let wanted =
                old.map_or(String::new(), |release| format!(", older than {}, which was wanted", release.version));
            versions.insert(program.name.to_owned(), reported + &wanted);
        }
    }
    versions
}

/// Programs that take a `version` subcommand instead of `--version`.
const VERSION_SUBCOMMAND: [&str; 1] = [pypi::SEAWEEDFS.program];

/// The first line of a program's version output; `None` if it is not installed.
pub async fn version(name: &str) -> Option<String> {
    let question = match name {
        _ if VERSION_SUBCOMMAND.contains(&name) => "version",
        "busybox" => "--help",
        _ => "--version",
    };
    let output = tokio::process::Command::new(find(name)?).arg(question).kill_on_drop(true).output().await.ok()?;
    let text = String::from_utf8_lossy(&output.stdout);
    text.lines().map(str::trim).find(|line| !line.is_empty()).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn programs_of_administrators_are_found_with_the_path_that_cron_has() {
        let folders: Vec<PathBuf> = folders("/usr/bin:/bin".as_ref()).collect();
        for expected in ["/usr/bin", "/usr/sbin", "/usr/local/bin"] {
            assert!(folders.contains(&PathBuf::from(expected)), "{expected} is not among {folders:?}");
        }
    }

    #[test]
    fn a_system_needs_the_programs_of_its_stores_once() {
        let text = include_str!("../../../../scenarios/systems/cordum/system.yaml");
        let contract = Contract::parse("c", text).unwrap();
        let names: Vec<&str> = needed(&contract, &[], &Tool::ALL, &[]).iter().map(|program| program.name).collect();
        assert_eq!(
            names,
            [
                "nats-server",
                "nft",
                "prometheus",
                "prometheus-alertmanager",
                "prometheus-redis-exporter",
                "redis-cli",
                "redis-server",
                "runc"
            ]
        );
    }

    #[test]
    fn a_program_that_has_a_stand_in_is_wanted_and_not_needed() {
        let text = include_str!("../../../../scenarios/systems/volundr/system.yaml");
        let contract = Contract::parse("c", text).unwrap();
        assert_eq!(own(&contract), [pypi::ENVOY]);
        assert!(needed(&contract, &[], &Tool::ALL, &[]).iter().all(|program| program.name != pypi::ENVOY.program));
        let pulled = with_pulled(contract);
        let real = pulled.images.iter().filter(|image| image.stand_in().is_none());
        assert_eq!(real.map(|image| image.name.as_str()).collect::<Vec<_>>(), ["envoyproxy/envoy"]);
    }

    #[test]
    fn the_nearest_program_is_for_clusters_that_cannot_pull_the_image() {
        let text = include_str!("../../../../scenarios/systems/cordum/system.yaml");
        let mut contract = Contract::parse("c", text).unwrap();
        contract.images[0].nearest = Some(NearestProgram::SeaweedfsForMinio);
        assert!(own(&contract).contains(&pypi::SEAWEEDFS));
        let pulled = with_pulled(contract);
        assert_eq!((&pulled.images[0].runs, pulled.images[0].stand_in()), (&ImageSource::Program, None));
        assert_ne!(pulled.images[1].runs, ImageSource::Program);
        let nearest =
            Image { runs: ImageSource::Nearest(NearestProgram::SeaweedfsForMinio), ..pulled.images[0].clone() };
        assert!(nearest.stand_in().unwrap().contains("SeaweedFS"), "reports name it");
    }

    #[test]
    fn a_deployment_without_a_contract_needs_the_programs_of_its_images() {
        let names = |image: &str| -> Vec<&str> { of_image(image).iter().map(|program| program.name).collect() };
        assert_eq!(names("docker.io/library/redis:7-alpine"), ["redis-server", "redis-cli"]);
        assert_eq!(names("nats@sha256:ab"), ["nats-server"]);
        assert_eq!(names("postgres:15-alpine"), ["pg_ctlcluster"]);
        assert_eq!(names("patroni:3.0.2"), ["patroni", "pg_ctlcluster"]);
        assert_eq!(names("quay.io/coreos/etcd:v3.5.15"), ["etcd", "etcdctl"]);
        for replaced in ["bitnami/etcd:3.5", "bitnami/redis:7", "acme/postgres:15", "localhost:5000/nats", "shop/web:1"]
        {
            assert!(names(replaced).is_empty(), "{replaced} has no packaged program");
        }
    }

    #[test]
    fn a_tool_is_needed_only_if_a_scenario_or_the_deployment_runs_it() {
        let text = include_str!("../../../../scenarios/systems/cordum/system.yaml");
        let contract = Contract::parse("c", text).unwrap();
        for (tools, image, expected) in [
            (&[][..], "shop/web:1", [false, false]),
            (&[Tool::Prometheus], "shop/web:1", [true, false]),
            (&[Tool::IngressProxy], "shop/web:1", [false, true]),
            (&[], "prom/prometheus:v2", [true, false]),
        ] {
            let objects =
                [json!({"kind": "Ingress"}), json!({"kind": "Pod", "spec": {"containers": [{"image": image}]}})];
            let needed = needed(&contract, &objects, tools, &[]);
            assert_eq!([MONITORING[0], INGRESS[0]].map(|it| needed.contains(&it)), expected, "{tools:?} {image}");
        }
    }
}
