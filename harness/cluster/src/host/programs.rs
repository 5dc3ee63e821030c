//! Lists the programs that a system needs on this machine, and the Debian package that provides each program.

use crate::images;
use gauntlet_machine::programs::{Release, releases};
pub use gauntlet_machine::programs::{find, search_path};
use gauntlet_manifests::image::short_name;
use gauntlet_model::Contract;
use gauntlet_model::contract::workload::{Image, ImageSource, NearestProgram, OwnProgram};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// A program and the Debian package that has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Program {
    pub name: &'static str,
    pub package: &'static str,
}

impl Program {
    pub const fn new(name: &'static str, package: &'static str) -> Self {
        Self { name, package }
    }

    /// Returns the upstream release to fetch for a program whose Debian package is too old, and `None` for other
    /// programs.
    pub fn newer(&self) -> Option<Release> {
        releases::tools().into_iter().find(|release| release.programs.contains(&self.name))
    }
}

/// Programs that every embedded cluster needs.
pub const CLUSTER: [Program; 2] = [Program::new("runc", "runc"), Program::new("nft", "nftables")];

/// Additional programs for an embedded cluster started by a non-root user.
pub const OF_USERS: [Program; 1] = [Program::new("newuidmap", "uidmap")];

/// Programs for a Redis store.
pub const REDIS: [Program; 2] =
    [Program::new("redis-server", "redis-server"), Program::new("redis-cli", "redis-tools")];

/// Programs for a Valkey store.
const VALKEY: [Program; 2] =
    [Program::new("valkey-server", "valkey-server"), Program::new("valkey-cli", "valkey-tools")];

/// Programs for a NATS store.
pub const NATS: [Program; 1] = [Program::new("nats-server", "nats-server")];

/// Programs for a PostgreSQL server. The server binary itself is in a per-version directory.
pub const POSTGRES: [Program; 1] = [Program::new("pg_ctlcluster", "postgresql")];

/// Programs for Patroni, which manages PostgreSQL servers.
const PATRONI: [Program; 2] = [Program::new("patroni", "patroni"), POSTGRES[0]];

/// Programs for etcd.
pub const ETCD: [Program; 2] = [Program::new("etcd", "etcd-server"), Program::new("etcdctl", "etcd-client")];

/// Programs for MariaDB. Unlike the full server package, `mariadb-server-core` does not set up a system service.
pub const MARIADB: [Program; 2] =
    [Program::new("mariadbd", "mariadb-server-core"), Program::new("mariadb-dump", "mariadb-client")];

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

/// A program that some scenarios run in addition to the system under test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tool {
    /// nginx for Ingresses, Traefik for IngressRoutes.
    IngressProxy,
    /// Prometheus, with its Alertmanager.
    Prometheus,
    Kubectl,
    /// An S3 server for the buckets that CronJobs use.
    S3Server,
}

impl Tool {
    /// All tools, for a cluster on which any scenario may run.
    pub const ALL: [Self; 4] = [Self::IngressProxy, Self::Prometheus, Self::Kubectl, Self::S3Server];

    /// Whether the tool is among the scenarios' `tools`, or the deployment runs it itself.
    pub(super) fn is_used(self, tools: &[Self], objects: &[Value]) -> bool {
        let endings: &[&str] = match self {
            Self::IngressProxy => &["ingress-nginx/controller", "traefik"],
            Self::Prometheus => &["prometheus", "alertmanager"],
            Self::Kubectl | Self::S3Server => &[],
        };
        tools.contains(&self) || image_names(objects).any(|name| endings.iter().any(|end| name.ends_with(end)))
    }
}

/// Returns the programs that the current user needs to start an embedded cluster. `runc` is not needed if `crun` is
/// installed.
pub fn cluster_programs() -> Vec<Program> {
    let is_replaced = |program: &Program| program.name == "runc" && find("runc").is_none() && find("crun").is_some();
    let non_root_programs = OF_USERS.into_iter().filter(|_| !nix::unistd::geteuid().is_root());
    CLUSTER.into_iter().filter(|program| !is_replaced(program)).chain(non_root_programs).collect()
}

/// Returns all programs needed to run the system on an embedded cluster. `objects` are the system's manifests, or empty
/// if they are not known. `tools` are the tools of the scenarios that will run. `real_images` are not replaced by
/// packaged programs, so they add nothing to the list.
pub fn needed(contract: &Contract, objects: &[Value], tools: &[Tool], real_images: &[String]) -> Vec<Program> {
    // Without manifests, assume that a monitored store has its usual exporter.
    let kinds = contract.stores.iter().filter(|_| objects.is_empty()).map(|store| &store.kind);
    let images =
        kinds.flat_map(|kind| kind.exporter.filter(|_| contract.monitoring.is_some()).into_iter().chain([kind.image]));
    let stores = images.flat_map(image_programs);
    let has_ingress = objects.iter().any(|object| object["kind"] == "Ingress");
    let ingress = INGRESS.into_iter().filter(|_| has_ingress && Tool::IngressProxy.is_used(tools, objects));
    let monitored = contract.monitoring.as_ref().filter(|_| Tool::Prometheus.is_used(tools, objects));
    let monitoring = MONITORING.into_iter().filter(|_| monitored.is_some());
    let alerting = ALERTING.into_iter().filter(|_| monitored.is_some_and(|monitoring| !monitoring.alerts.is_empty()));
    let has_redis = contract.images.iter().any(|image| image.nearest == Some(NearestProgram::RedisForDragonfly));
    let nearest = REDIS.into_iter().filter(|_| has_redis);
    let of_cluster = cluster_programs().into_iter().chain(ingress).chain(monitoring).chain(alerting).chain(nearest);
    let programs = of_cluster.chain(stores).chain(replaced_images(objects, real_images).flat_map(image_programs));
    Vec::from_iter(BTreeSet::from_iter(programs))
}

/// Returns the names of a deployment's images. Official images have their [short name](short_name), such as `redis`.
fn image_names(objects: &[Value]) -> impl Iterator<Item = &str> {
    let names = objects.iter().flat_map(images::containers).filter_map(|container| container["image"].as_str());
    names.map(short_name)
}

/// Returns the deployment's images that are not among `real_images`. Packaged programs may replace these images.
fn replaced_images<'a>(objects: &'a [Value], real_images: &'a [String]) -> impl Iterator<Item = &'a str> {
    objects.iter().flat_map(images::names).filter(|name| !real_images.iter().any(|image| image == name))
}

/// Whether containers may use BusyBox commands that this machine lacks. The containers can start without those
/// commands.
pub fn use_busybox(objects: &[Value], real_images: &[String]) -> bool {
    let busybox_images = ["busybox", "alpine", "natsio/nats-box", "registry.k8s.io/e2e-test-images/busybox"];
    replaced_images(objects, real_images)
        .any(|image| busybox_images.contains(&short_name(image)) || image.contains("-alpine"))
}

/// The packaged programs that can run in place of an image, with the main program first. Empty for an unknown image,
/// even if its name ends like that of an official image, as `example/redis` does.
fn image_programs(image: &str) -> Vec<Program> {
    match short_name(image) {
        "redis" => REDIS.to_vec(),
        "oliver006/redis_exporter" => REDIS_EXPORTER.to_vec(),
        "valkey/valkey" => VALKEY.to_vec(),
        "nats" => NATS.to_vec(),
        "postgres" => POSTGRES.to_vec(),
        "mariadb" => MARIADB.to_vec(),
        "patroni" => PATRONI.to_vec(),
        "quay.io/coreos/etcd" | "gcr.io/etcd-development/etcd" | "registry.k8s.io/etcd" => ETCD.to_vec(),
        "edoburu/pgbouncer" => PGBOUNCER.to_vec(),
        // Use the absolute path, because containers do not see an `aws` that pip installed in a home directory.
        "amazon/aws-cli" | "public.ecr.aws/aws-cli/aws-cli" => vec![Program::new("/usr/bin/aws", "awscli")],
        "rclone/rclone" | "ghcr.io/rclone/rclone" => vec![Program::new("rclone", "rclone")],
        "minio/mc" | "quay.io/minio/mc" => vec![Program::new("mc", "minio-client")],
        _ => vec![],
    }
}

/// The name and version of the packaged program for an image, as in `redis-server 8.0.2`, if it reports a version.
pub async fn packaged_version(image: &str) -> Option<String> {
    let program = match short_name(image) {
        // The server binary is not on the `PATH`, so ask `psql`, which has the same version.
        "postgres" => "psql",
        "busybox" | "alpine" => "busybox",
        "envoyproxy/envoy" => "envoy",
        "minio/minio" => "minio",
        "prom/prometheus" => MONITORING[0].name,
        _ => image_programs(image).first()?.name,
    };
    let name = if program == "psql" { "postgres" } else { program };
    gauntlet_machine::programs::version::first(&version(program).await?).map(|version| format!("{name} {version}"))
}

/// Returns the upstream release of each program that an image entry of the contract names under `program`, such as
/// Envoy. If such a program is installed, it runs in place of the image's stub.
pub fn own(contract: &Contract) -> Vec<Release> {
    let mut releases: Vec<Release> = contract.images.iter().filter_map(own_release).collect();
    releases.dedup_by_key(|release| release.name);
    releases
}

fn own_release(image: &Image) -> Option<Release> {
    image.program.map(|program| match program {
        OwnProgram::Envoy => releases::envoy(),
        OwnProgram::Minio => releases::minio(),
    })
}

/// Adapts the contract to an embedded cluster on this machine: installed programs replace their stubs.
#[must_use]
pub fn with_own(mut contract: Contract) -> Contract {
    for image in &mut contract.images {
        if own_release(image).is_some_and(|release| release.programs.iter().all(|program| find(program).is_some())) {
            image.runs = ImageSource::Program;
        }
        if let Some(nearest) = image.nearest.filter(|_| find(REDIS[0].name).is_some()) {
            image.runs = ImageSource::Nearest(nearest);
        }
    }
    contract
}

/// Adapts the contract to a cluster that pulls images. If an image's entry has `program` or `nearest`, its stub is only
/// a fallback, so the real image runs. MinIO keeps its stub, because its image is no longer published.
#[must_use]
pub fn with_pulled(mut contract: Contract) -> Contract {
    let published = contract.images.iter_mut().filter(|image| image.name.as_str() != "minio/minio");
    for image in published.filter(|image| image.program.is_some() || image.nearest.is_some()) {
        image.runs = ImageSource::Program;
    }
    contract
}

pub fn missing(needed: &[Program]) -> Vec<Program> {
    needed.iter().copied().filter(|program| find(program.name).is_none()).collect()
}

/// The packages of these programs, without duplicates.
pub fn packages(programs: &[Program]) -> Vec<&'static str> {
    Vec::from_iter(BTreeSet::from_iter(programs.iter().map(|program| program.package)))
}

/// Returns the version output of each installed program that can affect the result of a run.
pub async fn versions(contract: &Contract) -> BTreeMap<String, String> {
    let mut versions = BTreeMap::new();
    for program in own(contract).iter().map(|release| release.programs).collect::<Vec<_>>().concat() {
        versions.extend(version(program).await.map(|reported| (program.to_owned(), reported)));
    }
    for program in needed(contract, &[], &Tool::ALL, &[]) {
        if let Some(reported) = version(program.name).await {
            let unmet_release = program.newer().filter(|release| !release.is_met_by(&reported));
            let outdated_note = unmet_release
                .map_or(String::new(), |release| format!(", older than {}, which was wanted", release.version));
            versions.insert(program.name.to_owned(), reported + &outdated_note);
        }
    }
    versions
}

/// The first line of a program's version output; `None` if it is not installed.
pub async fn version(name: &str) -> Option<String> {
    gauntlet_machine::programs::version::reported(&find(name)?).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    const CORDUM: &str = include_str!("../../../../scenarios/systems/cordum/system.yaml");

    #[test]
    fn a_system_needs_the_programs_of_its_stores_once() {
        let mut contract = Contract::parse("c", CORDUM).unwrap();
        for store in &mut contract.stores {
            let is_redis = store.name.as_str().contains("redis");
            store.kind.image = if is_redis { "redis" } else { "nats" };
            store.kind.exporter = is_redis.then_some("oliver006/redis_exporter");
        }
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
    fn a_program_that_has_a_stub_is_wanted_and_not_needed() {
        let text = include_str!("../../../../scenarios/systems/volundr/system.yaml");
        let contract = Contract::parse("c", text).unwrap();
        assert_eq!(own(&contract)[0].programs, ["envoy"]);
        assert!(needed(&contract, &[], &Tool::ALL, &[]).iter().all(|program| program.name != "envoy"));
        let pulled = with_pulled(contract);
        let real_images = pulled.images.iter().filter(|image| image.stub().is_none());
        assert_eq!(real_images.map(|image| image.name.as_str()).collect::<Vec<_>>(), ["envoyproxy/envoy"]);
    }

    #[test]
    fn the_deleted_image_of_minio_is_not_pulled() {
        let text = include_str!("../../../../scenarios/systems/kosmos/system.yaml");
        let pulled = with_pulled(Contract::parse("k", text).unwrap());
        assert!(crate::images::has_stub("minio/minio:1", &pulled.images));
    }

    #[test]
    fn the_nearest_program_is_for_clusters_that_cannot_pull_the_image() {
        let mut contract = Contract::parse("c", CORDUM).unwrap();
        contract.images[0].nearest = Some(NearestProgram::RedisForDragonfly);
        let pulled = with_pulled(contract);
        assert_eq!((&pulled.images[0].runs, pulled.images[0].stub()), (&ImageSource::Program, None));
        assert_ne!(pulled.images[1].runs, ImageSource::Program);
        let nearest =
            Image { runs: ImageSource::Nearest(NearestProgram::RedisForDragonfly), ..pulled.images[0].clone() };
        assert!(nearest.stub().unwrap().contains("Redis"), "reports name it");
    }

    #[test]
    fn a_deployment_without_a_contract_needs_the_programs_of_its_images() {
        let names = |image: &str| -> Vec<&str> { image_programs(image).iter().map(|program| program.name).collect() };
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
        let contract = Contract::parse("c", CORDUM).unwrap();
        for (tools, image, expected) in [
            (&[][..], "shop/web:1", [false, false]),
            (&[Tool::Prometheus], "shop/web:1", [true, false]),
            (&[Tool::IngressProxy], "shop/web:1", [false, true]),
            (&[], "prom/prometheus:v2", [true, false]),
        ] {
            let objects =
                [json!({"kind": "Ingress"}), json!({"kind": "Pod", "spec": {"containers": [{"image": image}]}})];
            let needed = needed(&contract, &objects, tools, &[]);
            assert_eq!(
                [MONITORING[0], INGRESS[0]].map(|program| needed.contains(&program)),
                expected,
                "{tools:?} {image}"
            );
        }
    }
}
