//! Maps each promise to the scenarios that check the contract entries referring to it. Reports use this to explain why
//! a promise was not judged.

use super::deployment::Deployment;
use super::model::{Contract, Promise, Ref};
use super::object::ObjectFields;
use super::store::StoreKind;
use crate::{conformance, expectation};
use std::collections::{BTreeMap, BTreeSet};

/// The scenario that checks only the manifests.
const CONFORMANCE: &str = "deployment.conformance";

/// The promise that an entry refers to, if any, and a scenario that judges the entry.
type Judged<'a> = (Option<&'a Ref>, &'static str);

impl Deployment<'_> {
    /// The scenarios that judge each promise of this overlay. A promise is missing if no entry refers to it. Other
    /// scenarios may check a promise too, such as all that run load against a store.
    pub fn judges(self) -> BTreeMap<String, BTreeSet<String>> {
        let mut judges: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        let mut add = |promise: &str, scenario: &str| {
            judges.entry(promise.to_owned()).or_default().insert(scenario.to_owned());
        };
        // Without any object, each entry that can be compared is missing.
        for result in conformance::check(CONFORMANCE, self, &[]) {
            add(&result.check.promise, CONFORMANCE);
        }
        for (promise, scenario) in self.of_workloads().into_iter().chain(self.of_stores()).chain(self.of_objectives()) {
            if let Some(promise) = promise {
                add(promise.as_str(), scenario);
            }
        }
        for promise in self.promises() {
            for scenario in promise.expectations.iter().filter_map(|expected| judge_of_expectation(expected.as_str())) {
                add(promise.id.as_str(), scenario);
            }
        }
        judges
    }

    fn of_workloads(&self) -> Vec<Judged<'_>> {
        let contract = self.contract;
        let contexts = self.workloads().filter_map(|workload| workload.security.as_ref());
        let security = contexts.filter_map(|name| contract.security.iter().find(|it| it.name.value == name.value));
        let security = security.flat_map(|it| [CONFORMANCE, "security.pods"].map(|name| (it.promise.as_ref(), name)));
        let unlisted = self.security_of_unlisted().map(|it| (it.promise.as_ref(), CONFORMANCE));
        let replicas = self.workloads().filter(|workload| workload.replicas_in.contains_key(self.overlay_name));
        let replicas = replicas.map(|workload| (workload.replicas_promise.as_ref(), CONFORMANCE));
        let listening = self.workloads().filter(|workload| workload.kind.is_serving() && !workload.ports.is_empty());
        let listening = listening.map(|workload| (workload.promise.as_ref(), "deployment.ready"));
        let limits = self.limits().map(|it| (it.promise.as_ref(), "deployment.ready"));
        let network = contract.network.iter();
        let network = network.filter(|it| super::deployment::exists(&it.overlays, self.overlay_name));
        let network = network.map(|it| (Some(&it.promise), "network.matrix"));
        let monitoring = self.monitoring().into_iter().map(|it| (it.promise.as_ref(), "monitoring.scrape"));
        let ingresses = self.ingresses().map(|it| (it.promise.as_ref(), "ingress.routes"));
        let of_traefik = |it: &&ObjectFields| ["IngressRoute", "Middleware"].contains(&it.kind.as_str());
        let traefik = self.objects().filter(of_traefik).map(|it| (Some(&it.promise), "ingress.routes"));
        let scaling = ["autoscaler.load", "autoscaler.scale-down"];
        let autoscalers = self.autoscalers().flat_map(|it| scaling.map(|name| (it.promise.as_ref(), name)));
        let pace = self.objects().filter(|it| it.scaling_rules("scaleUp").is_some());
        let pace = pace.map(|it| (Some(&it.promise), "autoscaler.load"));
        let scale_down = self.objects().filter(|it| it.scaling_rules("scaleDown").is_some());
        let scale_down = scale_down.map(|it| (Some(&it.promise), "autoscaler.scale-down"));
        let symptoms = self.troubleshooting().map(|it| (Some(&it.promise), "troubleshooting.symptoms"));
        let procedures = self.procedures().map(|it| (Some(&it.promise), "procedures.printed"));
        let canaries = self.canaries().map(|it| (Some(&it.promise), "release.canary"));
        let access = self.access().map(|it| (Some(&it.promise), "security.access"));
        let identities = self.tokens().filter_map(|it| Some(&it.identity.as_ref()?.promise));
        let tokens = self.tokens().map(|it| &it.promise).chain(identities).map(|it| (Some(it), "security.tokens"));
        let judged =
            access.chain(tokens).chain(security).chain(replicas).chain(network).chain(monitoring).chain(ingresses);
        judged
            .chain(unlisted)
            .chain(traefik)
            .chain(autoscalers)
            .chain(pace)
            .chain(scale_down)
            .chain(symptoms)
            .chain(procedures)
            .chain(canaries)
            .chain(listening)
            .chain(limits)
            .collect()
    }

    fn of_stores(&self) -> Vec<Judged<'_>> {
        let stores = self.stores().map(|store| (store.promise.as_ref(), judges_of_store(&store.kind).0));
        let durability = self.stores().map(|it| (it.durability_promise.as_ref(), judges_of_store(&it.kind).0));
        let on_disk = self.stores().filter(|store| store.kind.synced_within().is_some());
        let on_disk = on_disk.map(|store| (store.durability(), "store.power-loss"));
        let with_tls = self.stores().filter(|store| store.client_tls.is_some());
        let with_tls = with_tls.map(|store| (store.promise.as_ref(), "security.tls"));
        let backups = self.backups().filter_map(|backup| {
            let store = self.store(&backup.store.value)?;
            Some((backup.promise.as_ref(), judges_of_store(&store.kind).1))
        });
        let volumes = self.volumes().map(|it| (Some(&it.promise), "volumes.promises"));
        let migrations = self.migrations().map(|it| (Some(&it.promise), "release.migrate"));
        let connections = self.connections().map(|it| (Some(&it.promise), "postgres.connections"));
        stores
            .chain(durability)
            .chain(on_disk)
            .chain(with_tls)
            .chain(backups)
            .chain(connections)
            .chain(volumes)
            .chain(migrations)
            .collect()
    }

    fn of_objectives(&self) -> Vec<Judged<'_>> {
        let objectives = &self.contract.objectives;
        let endpoints = self.endpoints().map(|it| (it.promise.as_ref(), "deployment.ready"));
        let rollouts = self.endpoints().filter_map(|it| it.rollouts.as_ref());
        let rollouts = rollouts.map(|it| (Some(&it.promise), "release.restart"));
        let pipelines = self.pipelines().map(|it| (it.promise.as_ref(), "worker.loss"));
        let events = self.pipelines().filter_map(|it| it.events.as_ref()).map(|it| (Some(&it.promise), "sse.streams"));
        let quorums = self.quorums().map(|it| (Some(&it.promise), "drain.quorum"));
        let kept = self.quorums().filter(|it| it.during_rollouts).map(|it| (Some(&it.promise), "release.restart"));
        let zones = self.quorums().filter(|it| it.after_zone_loss).map(|it| (Some(&it.promise), "zone.loss"));
        let drain = objectives.drain.iter().map(|it| (Some(&it.promise), "drain.quorum"));
        let jobs = objectives.jobs.iter().map(|it| (Some(&it.promise), "worker.loss"));
        let failovers = objectives.failover.iter().filter_map(|it| {
            let is_postgres = matches!(self.store(&it.store.value)?.kind, StoreKind::Postgres { .. });
            Some((Some(&it.promise), if is_postgres { "postgres.failover" } else { "redis.failover" }))
        });
        let consensus = objectives.consensus.iter().filter_map(|it| {
            let store = self.store(&it.store.value)?;
            Some((Some(&it.promise), judges_of_store(&store.kind).0))
        });
        let judged = endpoints.chain(rollouts).chain(pipelines).chain(quorums).chain(kept).chain(zones).chain(drain);
        let control_plane = self.control_plane().into_iter().flat_map(|it| {
            [(Some(&it.promise), "control-plane.member-loss"), (it.restore_promise.as_ref(), "control-plane.restore")]
        });
        judged.chain(jobs).chain(events).chain(failovers).chain(consensus).chain(control_plane).collect()
    }
}

/// The scenario that tests a store, and the one that tests its backups.
fn judges_of_store(kind: &StoreKind) -> (&'static str, &'static str) {
    match kind {
        StoreKind::RedisCluster { .. } | StoreKind::Redis { .. } => ("redis.failover", "backup.redis"),
        StoreKind::Postgres { .. } => ("postgres.restart", "backup.postgres"),
        StoreKind::NatsJetstream { .. } => ("nats.peer-loss", "backup.nats"),
        StoreKind::Etcd => ("etcd.member-loss", "backup.etcd"),
    }
}

/// The scenario that tests an [expectation].
fn judge_of_expectation(id: &str) -> Option<&'static str> {
    let judges = [
        (expectation::ACCEPTED, "deployment.ready"),
        (expectation::REFERS, "deployment.ready"),
        (expectation::STARTS, "deployment.ready"),
        (expectation::STAYS_READY, "deployment.ready"),
        (expectation::NO_WARNING_EVENTS, "deployment.ready"),
        (expectation::HAS_MEMORY, "deployment.ready"),
        (expectation::ANSWERS, "deployment.ready"),
        (expectation::INGRESS_ROUTES, "ingress.routes"),
        (expectation::INGRESS_SETTINGS, "ingress.routes"),
        (expectation::RESTARTS, "release.restart"),
        (expectation::ROLLS_BACK, "release.rollback"),
        (expectation::UPGRADES, "release.upgrade"),
        (expectation::MIGRATES, "release.migration"),
        (expectation::REPLACES, "pod.kill"),
        (expectation::KEEPS_DATA, "node.loss"),
        (expectation::BACKS_UP, "backup.postgres"),
        (expectation::DRAINS, "drain.nodes"),
        (expectation::SCALES, "autoscaler.load"),
        (expectation::SCALES_DOWN, "autoscaler.scale-down"),
        (expectation::SERVES, "release.restart"),
        (expectation::SPREADS, "zone.loss"),
    ];
    judges.into_iter().find(|(expected, _)| expected.id == id).map(|(_, scenario)| scenario)
}

impl Contract {
    /// The program that enforces the promise, if it does not run: a stand-in replaces it, or only its CRDs are
    /// installed. Such a promise can only be shown to be configured.
    pub fn absent_program<'a>(&self, promise: &'a Promise) -> Option<&'a str> {
        let program = promise.enforced_by.as_ref()?;
        let mut images = self.images.iter().filter(|image| image.name.value == program.value);
        let runs = images.any(|image| image.stand_in().is_none());
        (!runs).then_some(program.value.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHOP: &str = "
name: shop
title: A shop
document: none
overlays: {production: {path: deploy, default: true}, base: {path: base}}
promises:
  - {id: runs, says: it runs, reference: README}
  - {id: rights, says: tokens are checked, reference: README, enforcedBy: shop/web}
  - {id: policies, says: policies are kept, reference: README, enforcedBy: Kyverno}
  - {id: fast, says: the cache is fast, reference: README, enforcedBy: shop/cache}
  - {id: nodes, says: nodes can be drained, reference: README, expectations: [kubernetes.drains]}
  - {id: others, says: other pods have no root either, reference: README}
  - {id: unreferenced, says: nothing refers to this, reference: README}
prerequisites: {namespaces: [shop], crds: [{path: crds.yaml, from: Kyverno}]}
images:
  - {name: shop/web, runs: {listener: [80]}}
  - {name: shop/cache, runs: {image: registry.example/cache}}
security: [{name: others, runAsNonRoot: true, unlisted: true, promise: others}]
workloads:
  - {name: web, kind: Deployment, namespace: shop, labels: {app: web}, promise: runs, overlays: [production]}
objects:
  - {kind: ConfigMap, name: web, has: {data: {TOKENS: checked}}, promise: rights}
steadyState: {within: 5m}
objectives: {}
";

    #[test]
    fn a_promise_is_judged_where_an_entry_of_the_overlay_refers_to_it() {
        let contract = Contract::parse("system.yaml", SHOP).unwrap();
        for (overlay, promise, expected) in [
            ("production", "runs", Some("deployment.conformance")),
            ("base", "runs", None),
            ("base", "rights", Some("deployment.conformance")),
            ("base", "others", Some("deployment.conformance")),
            ("base", "nodes", Some("drain.nodes")),
            ("production", "unreferenced", None),
        ] {
            let judges = contract.deployment(Some(overlay)).unwrap().judges();
            let found = judges.get(promise).map(|scenarios| scenarios.iter().map(String::as_str).collect::<Vec<_>>());
            assert_eq!(found, expected.map(|scenario| vec![scenario]), "{overlay} {promise}");
        }
    }

    #[test]
    fn every_expectation_has_a_scenario_that_judges_it() {
        for expected in expectation::ALL {
            assert!(judge_of_expectation(expected.id).is_some(), "{}", expected.id);
        }
    }

    #[test]
    fn a_program_is_absent_where_a_stand_in_runs_or_nothing() {
        let contract = Contract::parse("system.yaml", SHOP).unwrap();
        let absent = |id: &str| contract.absent_program(contract.promise(id).unwrap());
        let expected = [("runs", None), ("rights", Some("shop/web")), ("policies", Some("Kyverno")), ("fast", None)];
        for (id, program) in expected {
            assert_eq!(absent(id), program, "{id}");
        }
        let dangling = SHOP.replace("enforcedBy: Kyverno", "enforcedBy: Kiverno");
        let problems = Contract::parse("system.yaml", &dangling).unwrap_err().to_string();
        assert!(problems.contains("no image or custom resource's program is called `Kiverno`"), "{problems}");
    }
}
