//! `volumes.promises`: volumes behave as promised, with any provisioner: pods on several nodes share them or
//! they stay on one, their data outlives their claims, and a policy keeps unauthorized pods out.
//!
//! The system's volumes are only inspected. Tests use the run's own claims, with the same class and access modes.
//!
//! - `shared`, `bound`, `retained`, `closed`: the promises
//! - `kyverno`: evaluates a policy where Kyverno does not run

mod bound;
mod closed;
mod kyverno;
mod retained;
mod shared;

use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::section::Section;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::error::WithContext;
use gauntlet_core::event::Phase;
use gauntlet_core::property::{Compared, PropertyDifference};
use gauntlet_core::{
    Capability, Check, CheckKind, CheckResult, Error, Finding, Info, Situation, Subject, check_kinds, findings, pattern,
};
use gauntlet_engine::{InspectionContext, Plan, Scenario};
use gauntlet_stores::volumes::own::{self, OwnVolumes};
use gauntlet_stores::volumes::section::VolumePromise;
use gauntlet_stores::volumes::{VOLUMES_BOUND_TO_NODE, class};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use std::collections::BTreeMap;

check_kinds! {
    VOLUMES_CLOSED = "volumes-closed", "unrelated pods cannot mount the volumes {subject}",
        "it is not true that {title}: {finding}";
    VOLUMES_RETAINED = "volumes-retained", "the data of the volumes {subject} outlives their claims",
        "it is not true that {title}: {finding}";
    VOLUMES_SHARED = "volumes-shared", "pods on several nodes write to the volumes {subject}",
        "it is not true that {title}: {finding}";
}

findings! {
    pub OneNode = "one-node" => "two nodes are needed, but there is only one";
    NoVolumesPromised = "no-volumes-promised" => "the contract has no promises about volumes";
}

pub struct VolumesPromises;

impl Scenario for VolumesPromises {
    fn info(&self) -> Info {
        Info {
            name: "volumes.promises",
            summary: "volumes are shared by nodes or bound to one, outlive their claims and are closed to unauthorized \
                      pods, if promised",
            needs: &[Capability::MakeVolumes],
            expected: HumanDuration::from_secs(30),
            ..Info::USUAL
        }
    }

    fn section(&self) -> Option<Section> {
        Some(Section::new::<VolumePromise>())
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let promises = deployment.entries::<VolumePromise>().map(|entry| &entry.promise);
        if deployment.entries::<VolumePromise>().next().is_none() {
            return Err(NoVolumesPromised.into());
        }
        Ok(vec![Plan::inspection(|ctx| self.run(ctx)).judges(promises)])
    }
}

impl VolumesPromises {
    async fn run(&self, ctx: &InspectionContext) -> Result<(), Error> {
        ctx.without_fault();
        ctx.phase(Phase::Observe);
        let own = OwnVolumes::begin(ctx).await?;
        let looked = look(ctx, &own).await;
        let removed = own.remove().await;
        ctx.phase(Phase::Judge);
        looked?.into_iter().for_each(|result| ctx.record(result));
        removed
    }
}

async fn look(ctx: &InspectionContext, own: &OwnVolumes<'_>) -> Result<Vec<CheckResult>, Error> {
    let mut results = Vec::new();
    for (number, promised) in ctx.deployment().entries::<VolumePromise>().enumerate() {
        let claims = claims(ctx, promised).await?;
        let patterns: Vec<&str> = promised.claims.iter().map(|claim| claim.as_str()).collect();
        let check = |name: CheckKind| {
            let check = ctx.check(name, promised.promise.as_str());
            check.about(Subject::object(patterns.join(", "))).when(Situation::NoFault)
        };
        let missing = missing(&patterns, &claims);
        if !missing.is_empty() {
            results.extend(checks(promised).map(|name| differing(&check(name), missing.clone())));
            continue;
        }
        if promised.shared {
            results.push(shared::judge(own, &check(VOLUMES_SHARED), &claims, number).await?);
        }
        if promised.bound_to_node {
            results.push(bound::judge(own, &check(VOLUMES_BOUND_TO_NODE), &claims, number).await?);
        }
        if promised.retained {
            results.push(retained::judge(own, &check(VOLUMES_RETAINED), &claims, number).await?);
        }
        if let Some(closed) = &promised.closed {
            results.push(closed::judge(ctx, &check(VOLUMES_CLOSED), &claims, closed).await?);
        }
    }
    Ok(results)
}

/// The checks that a promise leads to.
fn checks(promised: &VolumePromise) -> impl Iterator<Item = CheckKind> {
    let checks = [
        (promised.shared, VOLUMES_SHARED),
        (promised.bound_to_node, VOLUMES_BOUND_TO_NODE),
        (promised.retained, VOLUMES_RETAINED),
        (promised.closed.is_some(), VOLUMES_CLOSED),
    ];
    checks.into_iter().filter_map(|(is_promised, name)| is_promised.then_some(name))
}

/// The claims that a promise is about, as they are now.
async fn claims(ctx: &InspectionContext, promised: &VolumePromise) -> Result<Vec<PersistentVolumeClaim>, Error> {
    let namespace = promised.namespace.as_str();
    let api: Api<PersistentVolumeClaim> = Api::namespaced(ctx.access().client.clone(), namespace);
    let found = api.list(&ListParams::default()).await;
    let found = found.with_context(|| format!("cannot list the claims of {namespace}"))?;
    let is_meant = |claim: &PersistentVolumeClaim| {
        promised.claims.iter().any(|it| pattern::matches(it.as_str(), &claim.name_any()))
    };
    Ok(found.items.into_iter().filter(is_meant).collect())
}

/// A difference for each pattern that matches no claim, and so would otherwise go unchecked.
fn missing(patterns: &[&str], claims: &[PersistentVolumeClaim]) -> Vec<PropertyDifference> {
    let is_there = |name: &&&str| claims.iter().any(|claim| pattern::matches(name, &claim.name_any()));
    let missing = patterns.iter().filter(|name| !is_there(name));
    missing.map(|name| PropertyDifference::missing(format!("PersistentVolumeClaim {name}"))).collect()
}

/// The broken result for differences that were found by inspection alone.
fn differing(check: &Check, differences: Vec<PropertyDifference>) -> CheckResult {
    let properties = differences.iter().map(|difference| difference.property.clone()).collect();
    check.broken(Compared { properties, differences })
}

/// One claim for each storage class: volumes of a class are all alike.
fn one_of_each_class(claims: &[PersistentVolumeClaim]) -> Vec<&PersistentVolumeClaim> {
    let mut classes: BTreeMap<Option<&str>, &PersistentVolumeClaim> = BTreeMap::new();
    for claim in claims {
        classes.entry(class(claim)).or_insert(claim);
    }
    classes.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    pub fn claim(name: &str, class: &str, modes: &[&str]) -> PersistentVolumeClaim {
        let spec = json!({"storageClassName": class, "accessModes": modes});
        serde_json::from_value(json!({"metadata": {"name": name}, "spec": spec})).unwrap()
    }

    #[test]
    fn a_promise_of_claims_that_are_not_there_does_not_hold() {
        let claims = [claim("home-ada", "files", &[])];
        assert!(missing(&["home-*"], &claims).is_empty());
        let missing = missing(&["home-*", "session-*"], &claims);
        assert_eq!(missing[0].property, "PersistentVolumeClaim session-*");
    }

    #[test]
    fn each_class_is_tried_once() {
        let claims = [claim("a", "files", &[]), claim("b", "files", &[]), claim("c", "disks", &[])];
        let names: Vec<String> = one_of_each_class(&claims).into_iter().map(ResourceExt::name_any).collect();
        assert_eq!(names, ["c", "a"]);
    }
}
