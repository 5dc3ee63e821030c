//! `network.matrix`: every source probes every destination and port from inside the pods, while a canary shows that
//! policies are enforced. Allowed connections must be answered. Denied ones must time out, while control probes before
//! and after show that the target answers another source.

use super::members::Members;
use super::parties;
use super::plan::{OWN_PORT, Plan, Planned};
use super::prober::Member;
use super::probes::{MatrixProbePlan, must_listen};
use super::sweeps::{self, ProbeRequests, Sweep};
use super::targets;
use crate::clients::admission;
use crate::driver::replication;
use gauntlet_chaos::deny::{Canary, DenyIngress};
use gauntlet_cluster::probe::Target;
use gauntlet_core::checks::CheckInput;
use gauntlet_core::connections::policies::Policies;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::network::{Network, Protocol};
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::error::WithContext;
use gauntlet_core::event::Phase;
use gauntlet_core::matrix::PolicyEffect;
use gauntlet_core::matrix::judge::{self, ControlProbes, Enforcement, Probed};
use gauntlet_core::matrix::probes::{MatrixProbes, ProbedCell};
use gauntlet_core::{Capability, Control, Error, Finding, Info, Metric, Unit, check_kinds, findings, names};
use gauntlet_engine::{Scenario, ScenarioContext};
use k8s_openapi::api::core::v1::Namespace;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::api::{Api, ListParams};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

check_kinds! {
    REACHABILITY = "reachability", "{subject} reaches its allowed destinations and no others";
}

findings! {
    NoNetworkPromised = "no-network-promised" => "this overlay promises nothing about network connectivity";
    NoNetworkRestrictionsPromised = "no-network-restrictions-promised" => "the contract restricts no ingress or egress";
}

pub struct NetworkMatrix;

/// The probe timeout.
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);

/// A longer timeout for retrying allowed probes that got no answer and names that did not resolve, since a slow machine
/// also causes those.
const RETRY_TIMEOUT: Duration = Duration::from_secs(10);

fn network<'a>(deployment: Deployment<'a>) -> Option<&'a Network> {
    let network = deployment.contract.network.as_ref()?;
    let here = network.overlays.is_empty() || network.overlays.iter().any(|o| o.value == deployment.overlay_name);
    here.then_some(network)
}

impl Scenario for NetworkMatrix {
    fn info(&self) -> Info {
        Info {
            name: "network.matrix",
            summary: "every source tries every destination and port: documented connections succeed, \
                      the rest are blocked",
            needs: &[Capability::EnterPods],
            deadline: HumanDuration::from_secs(600),
            disturbs_nothing: true,
            expected: HumanDuration::from_secs(25),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<gauntlet_engine::Plan<'a>>, Finding> {
        let network = network(deployment).ok_or(NoNetworkPromised)?;
        if network.restricted_ingress.is_empty() && network.restricted_egress.is_empty() {
            return Err(NoNetworkRestrictionsPromised.into());
        }
        Ok(vec![gauntlet_engine::Plan::new(move |ctx| self.run(ctx, network)).judges([&network.promise])])
    }
}

impl NetworkMatrix {
    async fn run(&self, ctx: &ScenarioContext, network: &Network) -> Result<(), Error> {
        // An unconfirmed promise decides no verdict, so the outcome of each unconfirmed row can be reported too.
        let assumed = ctx.is_unconfirmed(network.promise.as_str()).then(|| network.assumed());
        let network = assumed.as_ref().unwrap_or(network);
        // Connections between a store's members can fail even though policies allow them.
        replication::check(ctx).await?;
        // Policies that admit other scenarios' clients would also admit other pods, or isolate pods that are open.
        admission::remove_policies(ctx).await?;
        let plan = Plan::new(ctx.deployment(), network, &targets::external_hosts(ctx));
        ctx.phase(Phase::Control);
        let members = Members::place(ctx, network, &plan).await?;
        for (who, why) in &members.missing {
            ctx.note(format!("no prober for {who:?}: {why}"));
        }
        let resolved = targets::resolve(ctx, &plan, &members).await?;
        let probe_plan = MatrixProbePlan { network, plan: &plan, members: &members, resolved: &resolved };
        let judged = Trial { ctx, probe_plan }.run().await;
        let removed = members.remove(ctx).await;
        judged.and(removed)
    }
}

/// A network matrix in progress.
struct Trial<'a> {
    ctx: &'a ScenarioContext,
    probe_plan: MatrixProbePlan<'a>,
}

impl Trial<'_> {
    async fn run(&self) -> Result<(), Error> {
        let ctx = self.ctx;
        let canary = self.canary()?;
        let control: Control = canary.is_answered(ctx.fault_context()).await.into();
        let controls = self.probe_plan.controls();
        let before = self.probe("before", &controls, PROBE_TIMEOUT).await;

        let labels = parties::canary_labels();
        let fault = DenyIngress::new(&ctx.run, "gauntlet-canary", labels, canary);
        let effect = fault.effect();
        let observe = async {
            if let Some(after) = effect.enforced_after() {
                ctx.measure(Metric::seconds(names::POLICY_ENFORCEMENT_TIME, after.as_secs_f64()));
            }
            let sweep = self.sweep().await;
            Ok((sweep, self.policies().await?))
        };
        // The policy selects only the canary, so the system has nothing to recover from.
        let without_recovery = ctx.without_phases(&[Phase::Recovery]);
        let observed = without_recovery.with_fault(fault, &control, observe).await?;
        let (Some(observed), Some(enforcement)) = (observed, effect.enforcement()) else {
            let is_ignored = effect.is_ignored();
            if is_ignored && !ctx.cluster().capabilities().contains(&Capability::EnforcePolicies) {
                // A provider that knows why has made the cluster, and so the user can have a better one.
                if let Some(why) = ctx.cluster().missing_reason(Capability::EnforcePolicies) {
                    return Err(Error::harness(format!("this cluster does not enforce NetworkPolicies: {why}")));
                }
                ctx.skip_for_missing(Capability::EnforcePolicies);
            }
            return Ok(());
        };
        let (sweep, policies) = observed.seen;
        let after = self.probe("after", &controls, PROBE_TIMEOUT).await;

        ctx.phase(Phase::Judge);
        let controls = self.probe_plan.control_probes(&before, &after);
        let cells = self.probe_plan.plan.cells.iter();
        let cells = cells.map(|cell| self.probed(cell, &sweep, &controls, enforcement, &policies)).collect();
        let check = ctx.check(REACHABILITY, self.probe_plan.network.promise.as_str());
        let is_unconfirmed = ctx.is_unconfirmed(&check.promise);
        let probes = MatrixProbes { check, enforcement, cells };
        let matrix = probes.matrix();
        ctx.check_input(CheckInput::Matrix(probes));
        ctx.network_matrix(if is_unconfirmed { matrix.unconfirmed() } else { matrix });
        Ok(())
    }

    /// Probes every cell, and then again where a slow machine could explain the result.
    async fn sweep(&self) -> Sweep {
        let started = Instant::now();
        let mut sweep = self.probe("sweep", &self.probe_plan.everything(), PROBE_TIMEOUT).await;
        self.ctx.measure(Metric::new(names::PROBES, sweep.seen.len() as f64, Unit::Probes));
        self.ctx.measure(Metric::seconds(names::PROBE_TIME, started.elapsed().as_secs_f64()));
        let retried = self.probe("retry", &self.probe_plan.retry_candidates(&sweep), RETRY_TIMEOUT).await;
        sweep.seen.extend(retried.seen);
        sweep
    }

    async fn policies(&self) -> Result<Policies, Error> {
        let client = &self.ctx.access().client;
        let policies: Api<NetworkPolicy> = Api::all(client.clone());
        let namespaces: Api<Namespace> = Api::all(client.clone());
        let policies = policies.list(&ListParams::default()).await.with_context(|| "cannot list NetworkPolicies")?;
        let namespaces = namespaces.list(&ListParams::default()).await.with_context(|| "cannot list namespaces")?;
        let policies = policies.iter().map(|it| serde_json::json!(it));
        let objects: Vec<_> = policies.chain(namespaces.iter().map(|it| serde_json::json!(it))).collect();
        Ok(Policies::from_objects(&objects))
    }

    fn canary(&self) -> Result<Canary, Error> {
        let [asks, answers] = parties::CANARIES;
        let answers =
            self.probe_plan.members.named(answers).ok_or_else(|| Error::harness("the canary does not run"))?;
        Ok(Canary {
            namespace: self.probe_plan.members.names.namespace.clone(),
            pod: asks.to_owned(),
            container: parties::CONTAINER.to_owned(),
            target: Target::new(&answers.address, OWN_PORT, Protocol::Tcp),
        })
    }

    async fn probe(&self, what: &str, wanted: &ProbeRequests, timeout: Duration) -> Sweep {
        let sweep = sweeps::run(self.ctx.access(), &self.probe_plan.members.all, wanted, timeout).await;
        for error in &sweep.errors {
            self.ctx.note(format!("{what}: {error}"));
        }
        sweep
    }

    fn probed(
        &self,
        cell: &Planned,
        sweep: &Sweep,
        controls: &BTreeMap<Target, ControlProbes>,
        enforcement: Enforcement,
        policies: &Policies,
    ) -> ProbedCell {
        let none = ControlProbes { before: None, after: None };
        let source = &self.probe_plan.plan.sources[cell.source];
        let destination = &self.probe_plan.plan.destinations[cell.destination];
        let probes = self.probe_plan.probes(cell);
        let results = probes.iter().map(|(prober, member, target, _)| Probed {
            way: format!("{} → {target}", member.pod),
            seen: sweep.result(*prober, target),
            control: controls.get(target).copied().unwrap_or(none),
        });
        let mut probed = ProbedCell {
            from: source.name.clone(),
            to: destination.name.clone(),
            port: cell.port,
            protocol: cell.protocol,
            expected: cell.expected.clone(),
            not_probed: self.probe_plan.not_probed(cell),
            must_listen: must_listen(self.ctx.deployment(), self.ctx.deployed_objects(), &destination.what, cell.port),
            probes: results.collect(),
            policies: vec![],
        };
        if probed.judged(enforcement).differs()
            && let Some(place) = judge::probe_to_explain(&probed.expected, &probed.probes)
        {
            let (_, member, _, reached) = &probes[place];
            probed.policies = self.explain(cell, member, *reached, policies);
        }
        probed
    }

    /// The effect of the policies on one probe of a cell.
    fn explain(
        &self,
        cell: &Planned,
        member: &Member,
        reached: Option<usize>,
        policies: &Policies,
    ) -> Vec<PolicyEffect> {
        let resolved = &self.probe_plan.resolved[cell.destination];
        let reached =
            reached.or(resolved.behind.first().copied()).and_then(|place| self.probe_plan.members.all.get(place));
        let to = reached.map_or_else(|| resolved.end.clone(), Member::end);
        policies.explain(&member.end(), &to, cell.port, cell.protocol)
    }
}
