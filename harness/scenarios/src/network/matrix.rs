//! The scenario `network.matrix` tests NetworkPolicies. Every source pod probes every destination and port, while a
//! pair of canary pods shows that the cluster enforces policies. An allowed connection must be answered. A denied
//! connection must time out, and control probes before and after it must show that the target answers another source.

use super::declared::Declared;
use super::judgement::Judgement;
use super::members::Members;
use super::plan::{OWN_PORT, Plan, Planned};
use super::predictions::{Prediction, Predictions};
use super::probes::MatrixProbePlan;
use super::sweeps::{self, ProbeRequests, Sweep};
use super::{parties, targets};
use crate::clients::admission;
use crate::replication::check_replication;
use gauntlet_cluster::probe::Target;
use gauntlet_engine::{Scenario, ScenarioContext};
use gauntlet_faults::procedures::deny::{Canary, DenyIngress};
use gauntlet_findings::built_in_check::{ADMITS, PROTECTS};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Capability;
use gauntlet_model::connections::policies::Policies;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::network::{Expected, Network, Protocol};
use gauntlet_recording::event::Phase;
use gauntlet_recording::{Control, Info, Metric, Proof, Unit, names};
use k8s_openapi::api::core::v1::Namespace;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::api::{Api, ListParams};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

findings! {
    NoPolicies = "no-network-policies" => "the deployment has no NetworkPolicy";
    NothingPredicted = "no-connection-predicted" => "its NetworkPolicies apply to no connection that can be probed";
    CallsNotProbed { calls: Vec<String> } = "calls-not-probed"
        => format!("the network matrix has no probe for these calls: {}", calls.join(", "));
}

pub struct NetworkMatrix;

/// The probe timeout.
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);

/// A longer timeout for retries. A probe is retried if an allowed connection got no answer or a name did not resolve,
/// since a slow machine can cause both.
const RETRY_TIMEOUT: Duration = Duration::from_secs(10);

/// The contract's network table, if the table applies to this overlay and restricts some ingress or egress.
fn network<'a>(deployment: OverlayContract<'a>) -> Option<&'a Network> {
    let network = deployment.contract.network.as_ref()?;
    let applies_to_overlay =
        network.overlays.is_empty() || network.overlays.iter().any(|o| o.value == deployment.overlay_name);
    let restricts = !network.restricted_ingress.is_empty() || !network.restricted_egress.is_empty();
    (applies_to_overlay && restricts).then_some(network)
}

impl Scenario for NetworkMatrix {
    fn info(&self) -> Info {
        Info {
            name: "network.matrix",
            summary: "connects between pods, and checks that needed traffic passes and denied traffic is blocked",
            needs: &[Capability::EnterPods],
            deadline: HumanDuration::from_secs(600),
            needs_contract: false,
            disturbs_nothing: true,
            expected: HumanDuration::from_secs(25),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: OverlayContract<'a>) -> Result<Vec<gauntlet_engine::Plan<'a>>, Finding> {
        let network = network(deployment);
        if network.is_none() && !deployment.contract.has_policies {
            return Err(NoPolicies.into());
        }
        let plan = gauntlet_engine::Plan::new(move |ctx| run(ctx, network));
        Ok(vec![
            plan.judges(network.map(|network| &network.promise)).judges(deployment.promises_of(&[ADMITS, PROTECTS])),
        ])
    }
}

async fn run(ctx: &ScenarioContext, contract_table: Option<&Network>) -> Result<(), Error> {
    let declared = Declared::read(ctx).await?;
    // If the user has not confirmed the network table's promise, no row can fail the scenario. It is then safe to treat
    // all rows as confirmed, so that the report shows an outcome for every row.
    let assumed = contract_table.filter(|network| ctx.is_unconfirmed(network.promise.as_str())).map(Network::assumed);
    let network = assumed.as_ref().or(contract_table).unwrap_or(&declared.network);
    // Connections between a store's members can fail even though policies allow them.
    check_replication(ctx).await?;
    // Earlier scenarios created policies to admit their clients. These would distort the matrix, since they also admit
    // other pods, and isolate pods that no other policy selects.
    admission::remove_policies(ctx).await?;
    let plan = Plan::new(ctx.overlay_contract(), network, &targets::external_hosts(ctx), &declared.additions);
    ctx.phase(Phase::Control);
    let members = Members::place(ctx, network, &plan).await?;
    for (who, why) in &members.missing {
        ctx.note(format!("no prober for {who:?}: {why}"));
    }
    let resolved = targets::resolve(ctx, &plan, &members).await?;
    let probe_plan = MatrixProbePlan { network, plan: &plan, members: &members, resolved: &resolved };
    let judged = try_predictions(ctx, &probe_plan, &declared).await;
    let removed = members.remove(ctx).await;
    judged.and(removed)
}

async fn try_predictions(
    ctx: &ScenarioContext,
    probe_plan: &MatrixProbePlan<'_>,
    declared: &Declared,
) -> Result<(), Error> {
    let objects = &policies_and_namespaces(ctx).await?;
    let policies = &Policies::from_objects(objects);
    let Declared { needs, stores, service_ports, .. } = declared;
    let predictions = Predictions { probe_plan, objects, policies, needs, stores, service_ports };
    let unprobed_needs = declared.needs.iter().filter(|need| !predictions.is_probed(need));
    let unprobed_needs: BTreeSet<String> = unprobed_needs.map(ToString::to_string).collect();
    if !unprobed_needs.is_empty() {
        ctx.remark(CallsNotProbed { calls: Vec::from_iter(unprobed_needs) });
    }
    let cells = &probe_plan.plan.cells;
    let predictions: Vec<Prediction> = cells.iter().map(|cell| predictions.of(cell)).collect();
    let predicted = cells
        .iter()
        .zip(&predictions)
        .map(|(cell, claim)| Planned { expected: claim.expected.clone(), ..cell.clone() });
    let mut judged: Vec<Planned> = predicted.chain(cells.iter().cloned()).collect();
    judged.retain(|cell| !matches!(cell.expected, Expected::Open(_)));
    if judged.is_empty() && predictions.iter().all(|prediction| prediction.meant.is_empty()) {
        ctx.inapplicable(NothingPredicted);
        return Ok(());
    }
    Trial { ctx, probe_plan, policies, predictions: &predictions, judged }.run().await
}

async fn policies_and_namespaces(ctx: &ScenarioContext) -> Result<Vec<Value>, Error> {
    let client = &ctx.access().client;
    let policies: Api<NetworkPolicy> = Api::all(client.clone());
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let policies = policies.list(&ListParams::default()).await.with_context(|| "cannot list NetworkPolicies")?;
    let namespaces = namespaces.list(&ListParams::default()).await.with_context(|| "cannot list namespaces")?;
    Ok(policies.iter().map(|policy| json!(policy)).chain(namespaces.iter().map(|namespace| json!(namespace))).collect())
}

/// A network matrix in progress.
struct Trial<'a> {
    ctx: &'a ScenarioContext,
    probe_plan: &'a MatrixProbePlan<'a>,
    policies: &'a Policies,
    predictions: &'a [Prediction],
    /// The cells for which the deployment or its contract expects a result.
    judged: Vec<Planned>,
}

impl Trial<'_> {
    async fn run(&self) -> Result<(), Error> {
        let Self { ctx, probe_plan, policies, predictions, .. } = *self;
        let canary = self.canary()?;
        let control: Control = Proof::from(canary.is_answered(ctx.fault_context()).await).into();
        let controls = probe_plan.controls(&self.judged);
        let before = self.probe("before", &controls, PROBE_TIMEOUT).await;

        let labels = parties::canary_labels();
        let fault = DenyIngress::new(&ctx.run, "gauntlet-canary", labels, canary);
        let effect = fault.effect();
        let observe = async {
            if let Some(after) = effect.enforced_after() {
                ctx.measure(Metric::seconds(names::POLICY_ENFORCEMENT_TIME, after.as_secs_f64()));
            }
            Ok(self.sweep().await)
        };
        // The policy selects only the canary, so the system has nothing to recover from.
        let without_recovery = ctx.without_phases(&[Phase::Recovery]);
        let observed = without_recovery.with_fault(fault, &control, observe).await?;
        let (Some(sweep), Some(enforcement)) = (observed, effect.enforcement()) else {
            let is_ignored = effect.is_ignored();
            if is_ignored && !ctx.cluster().capabilities().contains(&Capability::EnforcePolicies) {
                // Only a provider that created the cluster knows why policies are not enforced. The user can then get a
                // cluster that enforces them, so this is an error and not a skip.
                if let Some(why) = ctx.cluster().missing_reason(Capability::EnforcePolicies) {
                    return Err(Error::harness(format!("this cluster does not enforce NetworkPolicies: {why}")));
                }
                ctx.skip_for_missing(Capability::EnforcePolicies);
            }
            return Ok(());
        };
        let after = self.probe("after", &controls, PROBE_TIMEOUT).await;

        ctx.phase(Phase::Judge);
        let controls = probe_plan.control_probes(&before, &after);
        Judgement { ctx, probe_plan, policies, predictions, sweep, controls, enforcement }.record();
        Ok(())
    }

    /// Probes every cell. Then retries, with a longer timeout, the probes that may have failed only because the machine
    /// is slow.
    async fn sweep(&self) -> Sweep {
        let started = Instant::now();
        let mut sweep = self.probe("sweep", &self.probe_plan.everything(), PROBE_TIMEOUT).await;
        self.ctx.measure(Metric::new(names::PROBES, sweep.seen.len() as f64, Unit::Probes));
        self.ctx.measure(Metric::seconds(names::PROBE_TIME, started.elapsed().as_secs_f64()));
        let retried = self.probe("retry", &self.probe_plan.retry_candidates(&self.judged, &sweep), RETRY_TIMEOUT).await;
        sweep.seen.extend(retried.seen);
        sweep
    }

    /// The canary: a client pod and a server pod. A policy denies their connection, which proves that the cluster
    /// enforces policies.
    fn canary(&self) -> Result<Canary, Error> {
        let [client_pod, server_pod] = parties::CANARIES;
        let server_pod =
            self.probe_plan.members.named(server_pod).ok_or_else(|| Error::harness("the canary does not run"))?;
        Ok(Canary {
            namespace: self.probe_plan.members.names.namespace.clone(),
            pod: client_pod.to_owned(),
            container: parties::CONTAINER.to_owned(),
            target: Target::new(&server_pod.address, OWN_PORT, Protocol::Tcp),
        })
    }

    async fn probe(&self, sweep_name: &str, requests: &ProbeRequests, timeout: Duration) -> Sweep {
        let sweep = sweeps::run(self.ctx.access(), &self.probe_plan.members.all, requests, timeout).await;
        for error in &sweep.errors {
            self.ctx.note(format!("{sweep_name}: {error}"));
        }
        sweep
    }
}
