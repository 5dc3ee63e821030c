//! `security.access`: queries the API server for the permissions of service accounts. They must have exactly the
//! promised ones.
//!
//! A Role and its binding may be as documented while another binding, of the account or of one of its groups, grants
//! more.

mod permissions;
mod reviews;
mod section;

use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::section::Section;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::error::WithContext;
use gauntlet_core::event::Phase;
use gauntlet_core::property::{Compared, PropertyDifference};
use gauntlet_core::{Capability, CheckResult, Error, Finding, Info, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{InspectionContext, Plan, Scenario};
use k8s_openapi::api::core::v1::ServiceAccount;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use permissions::Request;
use reviews::User;
use section::AccountAccess;

check_kinds! {
    PERMISSIONS = "permissions", "{subject} has exactly the promised Kubernetes API permissions",
        "{subject} has other permissions than promised: {finding}";
}

findings! {
    RbacNotEnforced = "rbac-not-enforced" => "the cluster does not enforce RBAC: every request is allowed";
    NoAccessPromised = "no-access-promised" => "the contract does not say what accounts may do";
}

/// The namespace of the cluster's system components.
const OF_CLUSTER: &str = "kube-system";

pub struct SecurityAccess;

impl Scenario for SecurityAccess {
    fn info(&self) -> Info {
        Info {
            name: "security.access",
            summary: "service accounts have exactly the promised Kubernetes API permissions, \
                      according to the API server",
            needs: &[Capability::ReviewAccess],
            deadline: HumanDuration::from_secs(300),
            disturbs_nothing: true,
            expected: HumanDuration::from_secs(3),
            ..Info::USUAL
        }
    }

    fn section(&self) -> Option<Section> {
        Some(Section::new::<AccountAccess>())
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let promises = deployment.entries::<AccountAccess>().map(|entry| &entry.promise);
        if deployment.entries::<AccountAccess>().next().is_none() {
            return Err(NoAccessPromised.into());
        }
        Ok(vec![Plan::inspection(|ctx| self.run(ctx)).judges(promises)])
    }
}

impl SecurityAccess {
    async fn run(&self, ctx: &InspectionContext) -> Result<(), Error> {
        ctx.without_fault();
        ctx.phase(Phase::Observe);
        let anything = Request::new("delete", "secrets", "");
        if reviews::is_allowed(ctx.access(), &User::stranger(), &anything).await? {
            ctx.inapplicable(RbacNotEnforced);
            return Ok(());
        }
        let mut results = Vec::new();
        for promised in ctx.deployment().entries::<AccountAccess>() {
            results.push(look_at(ctx, promised).await?);
        }
        ctx.phase(Phase::Judge);
        results.into_iter().for_each(|result| ctx.record(result));
        Ok(())
    }
}

async fn look_at(ctx: &InspectionContext, promised: &AccountAccess) -> Result<CheckResult, Error> {
    let namespace = promised.namespace.as_str();
    let name = promised.account.as_str();
    let check = ctx.check(PERMISSIONS, promised.promise.as_str());
    let check = check.about(Subject::object(format!("ServiceAccount {name}"))).when(Situation::NoFault);
    // A missing account would be denied everything.
    if !exists(ctx, namespace, name).await? {
        let property = "ServiceAccount".to_owned();
        let differences = vec![PropertyDifference::missing(property.clone())];
        return Ok(check.broken(Compared { properties: vec![property], differences }));
    }
    let known = ctx.deployment().contract.prerequisites.namespaces.iter().map(|known| known.as_str());
    let others: Vec<&str> = known.chain([OF_CLUSTER]).filter(|other| *other != namespace).collect();
    let probes = permissions::access_probes(promised, &others);
    let answers = reviews::answers(ctx.access(), &User::account(namespace, name), probes).await?;
    Ok(permissions::judge(&check, &answers))
}

async fn exists(ctx: &InspectionContext, namespace: &str, name: &str) -> Result<bool, Error> {
    let api: Api<ServiceAccount> = Api::namespaced(ctx.access().client.clone(), namespace);
    let found = api.list(&ListParams::default()).await;
    let found = found.with_context(|| format!("cannot list the ServiceAccounts of {namespace}"))?;
    Ok(found.items.iter().any(|account| account.name_any() == name))
}
