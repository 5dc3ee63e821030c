//! The view of a contract for one overlay: entries of other overlays are omitted, and overrides are resolved.

use super::expected_failure::{ExpectedFailure, ExpectedFailureEntry};
use super::model::{Contract, Overlay, Promise};
use super::object::{Autoscaler, DefaultResources, ObjectFields, Pdb};
use super::objective::{Consensus, Failover, Pipeline, Serving};
use super::policy::{Ingress, Monitoring, Nodes, Quorum};
use super::prerequisites::{Certificate, Pvc, Secret};
use super::records::Records;
use super::reference::{Ref, exists};
use super::store::{RestoreStep, Store};
use super::tokens::Token;
use super::workload::{Security, WorkloadEntry};
use gauntlet_findings::built_in_check::BuiltInCheck;
use gauntlet_manifests::endpoint::Endpoint;

/// A contract seen through one of its overlays.
#[derive(Debug, Clone, Copy)]
pub struct OverlayContract<'a> {
    pub contract: &'a Contract,
    pub overlay_name: &'a str,
    pub overlay: &'a Overlay,
}

impl Contract {
    /// The overlay of that name, or the default one.
    pub fn for_overlay<'a>(&'a self, overlay: Option<&str>) -> Option<OverlayContract<'a>> {
        let (name, overlay) = match overlay {
            Some(name) => self.overlays.get_key_value(name)?,
            None => self.overlays.iter().find(|(_, overlay)| overlay.default)?,
        };
        Some(OverlayContract { contract: self, overlay_name: name, overlay })
    }

    /// Whether a promise or its objectives are unconfirmed, so that it does not affect the verdict.
    pub fn is_unconfirmed(&self, promise: &str) -> bool {
        let objectives = &self.objectives;
        let limits = (objectives.drain.iter().map(|x| (&x.promise, x.unconfirmed)))
            .chain(objectives.failover.iter().map(|x| (&x.promise, x.unconfirmed)))
            .chain(objectives.consensus.iter().map(|x| (&x.promise, x.unconfirmed)))
            .chain(self.network.iter().map(|x| (&x.promise, x.unconfirmed)));
        let mut limits = limits.filter(|(_, unconfirmed)| *unconfirmed);
        self.promise(promise).is_some_and(|promise| promise.unconfirmed) || limits.any(|(id, _)| id.value == promise)
    }

    /// Ids of the unconfirmed promises.
    pub fn unconfirmed_promises(&self) -> impl Iterator<Item = &str> {
        self.promises.iter().map(|promise| promise.id.value.as_str()).filter(|id| self.is_unconfirmed(id))
    }

    /// Returns the id of the promise under which results for `id` are reported: the promise that lists `id` under
    /// `builtInChecks`, or else `id` itself.
    pub fn promise_of<'a>(&'a self, id: &'a str) -> &'a str {
        let lists_check = |promise: &&Promise| promise.built_in_checks.iter().any(|expected| expected.value == id);
        self.promises.iter().find(lists_check).map_or(id, |promise| &promise.id.value)
    }

    /// Returns the program that enforces the promise, if that program does not run because a stub replaces it or only
    /// its CRDs are installed. A run can then check only the program's configuration, and not its behaviour.
    pub fn absent_program<'a>(&self, promise: &'a Promise) -> Option<&'a str> {
        let program = promise.enforced_by.as_ref()?;
        let mut images = self.images.iter().filter(|image| image.name.value == program.value);
        let runs = images.any(|image| image.stub().is_none());
        (!runs).then_some(program.value.as_str())
    }

    pub fn promise(&self, id: &str) -> Option<&Promise> {
        self.promises.iter().find(|promise| promise.id.value == id)
    }

    /// The workloads that these restore steps wait for or rerun, but that the contract does not list.
    pub fn missing_workloads<'a>(&self, steps: &'a [RestoreStep]) -> Vec<&'a str> {
        let awaited = steps.iter().filter_map(|step| match step {
            RestoreStep::AwaitReady { workload } | RestoreStep::RerunJob { job: workload } => Some(workload.as_str()),
            _ => None,
        });
        awaited.filter(|name| !self.workloads.iter().any(|workload| workload.name.value == *name)).collect()
    }
}

macro_rules! in_overlay {
    ($($(#[$doc:meta])* $name:ident: $field:expr => $type:ty;)*) => {$(
        $(#[$doc])*
        pub fn $name(self) -> impl Iterator<Item = &'a $type> {
            let get: fn(&'a Contract) -> &'a [$type] = $field;
            get(self.contract).iter().filter(move |item| exists(&item.overlays, self.overlay_name))
        }
    )*};
}

impl<'a> OverlayContract<'a> {
    /// Whether a promise of this overlay lists the built-in check.
    pub fn expects(&self, built_in_check: &BuiltInCheck) -> bool {
        self.promises().flat_map(|promise| &promise.built_in_checks).any(|listed| listed.value == built_in_check.id)
    }

    in_overlay! {
        workloads: |c| &c.workloads => WorkloadEntry;
        stores: |c| &c.stores => Store;
        tokens: |c| &c.tokens => Token;
        quorums: |c| &c.quorums => Quorum;
        pipelines: |c| &c.pipelines => Pipeline;
        records: |c| &c.records => Records;
        endpoints: |c| &c.endpoints => Serving;
        certificates: |c| &c.prerequisites.certificates => Certificate;
        secrets: |c| &c.prerequisites.secrets => Secret;
        pvcs: |c| &c.prerequisites.pvcs => Pvc;
        ingresses: |c| &c.ingresses => Ingress;
        objects: |c| &c.objects => ObjectFields;
        promises: |c| &c.promises => Promise;
        expected_failure_entries: |c| &c.expected_failures => ExpectedFailureEntry;
    }

    /// The PDBs that the contract promises under `objects`. A PDB is included only if it gives a number of pods, and
    /// selects exactly one workload that the contract lists.
    pub fn pdbs(self) -> impl Iterator<Item = Pdb<'a>> {
        self.objects().filter_map(move |entry| entry.pdb(self.listed_workloads()))
    }

    /// The HorizontalPodAutoscalers that the contract promises under `objects`. An autoscaler is included only if its
    /// `scaleTargetRef` gives the kind and the name of a workload.
    pub fn autoscalers(self) -> impl Iterator<Item = Autoscaler<'a>> {
        self.objects().filter_map(move |entry| entry.autoscaler(self.workloads()))
    }

    /// The default requests and limits of the LimitRanges that the contract promises under `objects`.
    pub fn default_resources(self) -> impl Iterator<Item = DefaultResources<'a>> {
        self.objects().filter_map(ObjectFields::default_resources)
    }

    /// The security context that a workload names.
    pub fn security_of(self, workload: &WorkloadEntry) -> Option<&'a Security> {
        let name = workload.security.as_ref()?;
        self.contract.security.iter().find(|security| security.name.value == name.value)
    }

    /// The security contexts that also apply to workloads that the contract does not list. A context is left out if its
    /// promise does not apply to this overlay.
    pub fn security_of_unlisted(self) -> impl Iterator<Item = &'a Security> {
        let is_promised = move |id| self.is_promised(id);
        self.contract
            .security
            .iter()
            .filter(move |security| security.unlisted && security.promise.as_ref().is_none_or(is_promised))
    }

    pub fn monitoring(self) -> Option<&'a Monitoring> {
        self.contract.monitoring.as_ref().filter(|monitoring| exists(&monitoring.overlays, self.overlay_name))
    }

    /// The nodes that everything has to fit on.
    pub fn nodes(self) -> Option<&'a Nodes> {
        self.contract.nodes.as_ref().filter(|nodes| exists(&nodes.overlays, self.overlay_name))
    }

    /// The workloads that the contract lists, without those that were inferred from the manifests.
    pub fn listed_workloads(self) -> impl Iterator<Item = &'a WorkloadEntry> {
        self.workloads().filter(|workload| !workload.is_unlisted)
    }

    /// The stores that the contract lists, without those that were inferred from the manifests.
    pub fn listed_stores(self) -> impl Iterator<Item = &'a Store> {
        self.stores().filter(|store| !store.is_inferred())
    }

    /// The failures that the contract expects for this overlay.
    pub fn expected_failures(self) -> Vec<ExpectedFailure> {
        let entries = self.expected_failure_entries().map(|entry| ExpectedFailure {
            promise: entry.promise.value.clone(),
            check: entry.check.clone(),
            subject: entry.subject.clone(),
            cause: entry.cause,
            reason: entry.reason.value.clone(),
            link: entry.link.clone(),
        });
        entries.collect()
    }

    pub fn workload(self, name: &str) -> Option<&'a WorkloadEntry> {
        self.workloads().find(|workload| workload.name.value == name)
    }

    pub fn store(self, name: &str) -> Option<&'a Store> {
        self.stores().find(|store| store.name.value == name)
    }

    /// The workloads whose pods have the data of a store.
    pub fn workloads_of(self, store: &Store) -> Vec<&'a WorkloadEntry> {
        store.workloads().filter_map(|name| self.workload(name)).collect()
    }

    /// Replicas of a workload in this overlay.
    pub fn replicas(self, workload: &WorkloadEntry) -> u32 {
        let stated = workload.replicas_in.get(self.overlay_name).copied().or(workload.replicas);
        stated.or(workload.inferred_replicas).unwrap_or(1)
    }

    /// Whether the pods of a workload are promised to prefer different nodes in this overlay.
    pub fn is_spread(&self, workload: &WorkloadEntry) -> bool {
        workload.spread && exists(&workload.spread_in, self.overlay_name)
    }

    /// The failover objective of the named store, if it has one.
    pub fn failover(self, store: &str) -> Option<&'a Failover> {
        let mut promised =
            self.contract.objectives.failover.iter().filter(|objective| self.is_promised(&objective.promise));
        promised.find(|failover| failover.store.value == store)
    }

    /// The contract's entry for an endpoint, if it has one.
    pub fn serving(self, endpoint: &Endpoint) -> Option<&'a Serving> {
        let has_same_name = |serving: &&Serving| serving.name.as_ref().is_some_and(|name| name.value == endpoint.name);
        let is_for_service =
            |serving: &&Serving| serving.is_of_service() && serving.service() == Some(&endpoint.service);
        self.endpoints().find(has_same_name).or_else(|| self.endpoints().find(is_for_service))
    }

    /// The consensus objective of the named store, if it has one.
    pub fn consensus(self, store: &str) -> Option<&'a Consensus> {
        let mut promised =
            self.contract.objectives.consensus.iter().filter(|objective| self.is_promised(&objective.promise));
        promised.find(|consensus| consensus.store.value == store)
    }

    /// Whether a promise applies to this overlay. For example, a contract may promise less of the same store in one
    /// overlay than in another.
    pub fn is_promised(self, promise: &Ref) -> bool {
        self.contract.promise(&promise.value).is_none_or(|declared| exists(&declared.overlays, self.overlay_name))
    }

    /// The promises of this overlay that list one of these built-in checks.
    pub fn promises_of(self, built_in_checks: &[BuiltInCheck]) -> Vec<&'a str> {
        let lists_one = |promise: &&Promise| {
            promise.built_in_checks.iter().any(|listed| built_in_checks.iter().any(|check| check.id == listed.value))
        };
        self.promises().filter(lists_one).map(|promise| promise.id.as_str()).collect()
    }

    /// The ids of the promises that either have this id, or list a built-in check with this id.
    pub fn promises_with_id(self, id: &str) -> Vec<&'a str> {
        let has_id = |promise: &&Promise| {
            promise.id.value == id || promise.built_in_checks.iter().any(|listed| listed.value == id)
        };
        self.promises().filter(has_id).map(|promise| promise.id.as_str()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHOP: &str = "
name: shop
overlays: {production: {path: deploy}}
promises:
  - {id: runs, says: it runs}
  - {id: rights, says: tokens are checked, enforcedBy: shop/web}
  - {id: policies, says: policies are kept, enforcedBy: Kyverno}
  - {id: fast, says: the cache is fast, enforcedBy: shop/cache}
prerequisites: {crds: [{path: crds.yaml, from: Kyverno}]}
images:
  - {name: shop/web, runs: {listener: [80]}}
  - {name: shop/cache, runs: {image: registry.example/cache}}
";

    #[test]
    fn a_program_is_absent_where_a_stub_runs_or_nothing() {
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
