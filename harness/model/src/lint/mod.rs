//! Finds problems in manifests without a cluster. Each lint finding fails a [built-in
//! check](gauntlet_findings::built_in_check): there are no style rules. The caller supplies the results of the API
//! server's validation.
//!
//! To add a rule, write a module with its findings and add a line to the function `rules`. See
//! `docs/contributing/adding-a-lint-rule.md`.

mod absent_peers;
mod accounts;
mod addresses;
mod api_versions;
mod autoscalers;
mod backends;
mod calls;
mod causes;
mod chart_secrets;
mod clients;
mod commands;
mod creators;
mod encrypted;
pub mod expected_finding;
mod image;
mod leases;
mod next_release;
mod nginx;
mod ownership;
mod pdbs;
mod pods;
mod policies;
mod ports;
mod quotas;
mod references;
mod repeated_keys;
mod schedule;
mod selectors;
mod servers;
mod services;
mod siblings;
mod startup;
mod strategy;
mod surge;
#[cfg(test)]
mod tests;
pub mod twins;
mod unmounted;
mod volumes;

pub use autoscalers::{LimitedUse, unreachable};
pub use causes::one_per_cause;
pub use chart_secrets::unrendered_secrets;
pub use creators::Creator;
pub use encrypted::EncryptedValues;
pub use nginx::{DENIED, credentials, refused_path};
pub use policies::NoIngressAllowed;
pub use quotas::{RoomAtMaximum, default_of, room_at_maximum};
pub use references::sub_path_keys;
pub use repeated_keys::repeated_keys;
pub use servers::{FormerDirectory, Needs, NeedsOf, Siblings};
pub use siblings::Unread;

use crate::connections::declared;
use crate::connections::policies::Policies;
use causes::Cause;
use clients::Clients;
use creators::{Wanted, supplies};
use gauntlet_findings::built_in_check::{ACCEPTED, BuiltInCheck};
use gauntlet_findings::finding::Finding;
use gauntlet_findings::{Error, findings};
use gauntlet_manifests::admission::{Answers, WITHOUT_NAME};
use gauntlet_manifests::secret_source::{self, SecretSource};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, absent, grouped, is_of_kubernetes};
use pods::{AllPods, Pods};
use serde::Serialize;
use serde_json::Value;
use servers::Server;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

/// All rules, in the order of their findings: first those of each workload, then those of other objects.
fn rules<'a, 'm>() -> Vec<Rule<'a, 'm>> {
    vec![
        Rule::Workloads(|_, workload| ports::probes(workload)),
        Rule::Workloads(|_, workload| ports::hook_ports(workload)),
        Rule::Workloads(|_, workload| image::images(workload)),
        Rule::Workloads(|lint, workload| Vec::from_iter(lint.strategy(workload))),
        Rule::Workloads(Lint::waits),
        Rule::Workloads(Lint::hooks),
        Rule::Workloads(|lint, workload| Vec::from_iter(lint.shared_pvc(workload))),
        Rule::Workloads(|lint, workload| Vec::from_iter(lint.contested_pvc(workload))),
        Rule::Workloads(Lint::sub_paths),
        Rule::Workloads(|_, workload| next_release::frozen_versions(workload)),
        Rule::Workloads(|_, workload| Vec::from_iter(next_release::fixed_replicas(workload))),
        Rule::Workloads(unmounted::pvcs),
        Rule::Workloads(ownership::unwritable),
        Rule::Workloads(leases::without_rights),
        Rule::Workloads(surge::without_place),
        Rule::Workloads(servers::directories::shared),
        Rule::Workloads(servers::directories::abandoned),
        Rule::Workloads(servers::peers::blocked),
        Rule::Workloads(servers::shutdown::cut_short),
        Rule::Objects("PersistentVolumeClaim", unmounted::unused),
        Rule::Objects("ServiceAccount", accounts::unused),
        Rule::Objects("LimitRange", Lint::limits),
        Rule::Objects("RoleBinding", Lint::binding),
        Rule::Objects("CronJob", Lint::schedule),
        Rule::Objects("MutatingWebhookConfiguration", Lint::webhooks),
        Rule::Objects("ValidatingWebhookConfiguration", Lint::webhooks),
        Rule::Objects("Secret", Lint::token),
        Rule::Objects("StatefulSet", Lint::governing_service),
        Rule::Objects("Service", Lint::service),
        Rule::Objects("Service", Lint::backends),
        Rule::Objects("Service", Lint::admission),
        Rule::Objects("Ingress", Lint::ingress),
        Rule::Objects("HTTPRoute", Lint::route),
        Rule::Objects("GRPCRoute", Lint::route),
        Rule::Objects("PodDisruptionBudget", Lint::pdb),
        Rule::Objects("HorizontalPodAutoscaler", Lint::autoscaler),
        Rule::Objects("ScaledObject", Lint::autoscaler),
        Rule::Objects("ScaledObject", Lint::keda),
        Rule::Objects("ScaledJob", Lint::keda),
        Rule::Objects("NetworkPolicy", Lint::policy),
        Rule::Objects("NetworkPolicy", absent_peers::admits_nobody),
        Rule::Objects("Service", absent_peers::isolated),
        Rule::Objects("ResourceQuota", Lint::quota),
    ]
}

findings! {
    RefusedByApi { message: String } = "refused-by-api" => message.clone();
    MissingName = "missing-name" => WITHOUT_NAME.to_owned();
    Unchecked { finding: Finding, creator: Creator } = "unchecked"
        => format!("{finding}, unless {}", supplies(creator));
    MissingObject { reference: Reference, object: String, namespace: Option<String> } = "missing-object" => {
        let place = namespace
            .as_ref()
            .map_or_else(|| "missing".to_owned(), |namespace| format!("in namespace {namespace}"));
        format!("{} {object}, which is {place}", refers(reference))
    };
    MissingPort { reference: Reference, service: String, port: String } = "missing-port"
        => format!("{} port {port} of Service {service}, which has no such port", refers(reference));
}

/// A finding in one object.
#[derive(Debug, Clone)]
pub struct LintFinding<'a> {
    /// The built-in check that fails because of this finding.
    pub breaks: BuiltInCheck,
    pub manifest: &'a Manifest,
    pub problem: Problem,
}

/// What is wrong with an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// The code, values and message that describe the problem.
    pub kind: Finding,
    /// The affected part of the object: a reference, a container or a field.
    pub about: String,
    /// Whether the problem is only a warning: it is harmless, or the manifests do not prove that it does harm. Warnings
    /// fail only with `--strict`.
    pub is_warning: bool,
    cause: Option<Cause>,
}

impl Problem {
    pub fn new(about: impl Into<String>, kind: impl Into<Finding>) -> Self {
        Self { kind: kind.into(), about: about.into(), is_warning: false, cause: None }
    }

    /// A problem that is [only a warning](Self::is_warning).
    pub fn warning(about: impl Into<String>, kind: impl Into<Finding>) -> Self {
        Self { is_warning: true, ..Self::new(about, kind) }
    }

    /// Makes the problem an error if `has_effect` is true, and a warning otherwise.
    fn error_if(self, has_effect: bool) -> Self {
        Self { is_warning: !has_effect, ..self }
    }

    /// Sets the cause, so that [`one_per_cause`] can merge problems that share it.
    fn caused_by(self, cause: Cause) -> Self {
        Self { cause: Some(cause), ..self }
    }

    /// Marks the problem as unchecked if `creator` may supply the missing object.
    fn unless(self, creator: Option<Creator>) -> Self {
        let Some(creator) = creator else { return self };
        Self { kind: Finding::from(Unchecked { finding: self.kind, creator }), ..self }
    }

    /// Whether the problem is an error that nothing outside the manifests can resolve.
    fn is_certain(&self) -> bool {
        self.is_checked() && !self.is_warning
    }

    /// Whether the problem was not marked as unchecked by [`Self::unless`].
    fn is_checked(&self) -> bool {
        !self.kind.is::<Unchecked>()
    }

    /// For a missing object: another namespace that has an object of that kind and name. It is set only if the
    /// referring object states no namespace.
    pub fn namespace(&self) -> Option<&str> {
        self.kind.values.get("namespace").filter(|_| self.kind.is::<MissingObject>())?.as_str()
    }

    /// Whether both are the same kind of finding, regardless of subject.
    pub fn is_alike(&self, other: &Self) -> bool {
        self.kind.code == other.kind.code
    }
}

/// The index and error message of each object that an API server rejects. An error if no API server was available.
pub type Refusals = Result<Vec<(usize, String)>, Error>;

/// Extracts the rejected objects from the API server's validation results.
///
/// # Errors
/// No API server could be asked.
pub fn refusals(answers: &Answers) -> Refusals {
    let answers = answers.as_ref().map_err(Error::clone)?.iter().enumerate();
    Ok(answers.filter_map(|(at, answer)| Some((at, answer.as_ref().err()?.clone()))).collect())
}

/// The result of `gauntlet lint` and of `deployment.manifests`.
#[derive(Debug)]
pub struct Findings<'a> {
    /// Errors and warnings.
    pub findings: Vec<LintFinding<'a>>,
    /// Findings that are errors only if nothing else, such as an operator, supplies what the manifests lack.
    pub unchecked: Vec<LintFinding<'a>>,
}

/// Runs all lint rules. `refused` has the index and error message of each manifest that an API server has rejected.
pub fn check<'a>(manifests: &'a [Manifest], refused: &[(usize, String)], needs_of: NeedsOf) -> Findings<'a> {
    all_findings(manifests, refused, needs_of, None)
}

/// Like [`check`], for all applications of a cluster together, including what Flux and Argo CD deploy.
pub fn check_siblings<'a>(
    manifests: &'a [Manifest],
    refused: &[(usize, String)],
    needs_of: NeedsOf,
    unread: &[Unread],
) -> Findings<'a> {
    all_findings(manifests, refused, needs_of, Some(unread))
}

fn all_findings<'a>(
    manifests: &'a [Manifest],
    refused: &[(usize, String)],
    needs_of: NeedsOf,
    unread: Option<&[Unread]>,
) -> Findings<'a> {
    let refused = refused.iter().filter_map(|(at, message)| {
        let problem = Problem::new(message, RefusedByApi { message: message.clone() });
        Some(LintFinding { breaks: ACCEPTED, manifest: manifests.get(*at)?, problem })
    });
    let known = Manifests::new(manifests);
    let unserved = api_versions::unserved(&known);
    let is_explained =
        |refusal: &LintFinding<'_>| unserved.iter().any(|finding| std::ptr::eq(finding.manifest, refusal.manifest));
    let refused: Vec<LintFinding<'a>> = refused.filter(|refusal| !is_explained(refusal)).collect();
    let all = refused.into_iter().chain(unserved).chain(by_rules(&known, needs_of, unread));
    let (findings, unchecked) = all.partition(|finding| finding.problem.is_checked());
    encrypted::set_aside(manifests, Findings { findings, unchecked })
}

/// The errors that [`check`] finds, except API rejections and findings that are specific to a kind of store.
pub fn errors<'a>(manifests: &Manifests<'a>) -> Vec<LintFinding<'a>> {
    by_rules(manifests, |_| None, None).into_iter().filter(|finding| finding.problem.is_certain()).collect()
}

fn by_rules<'a>(manifests: &Manifests<'a>, needs_of: NeedsOf, unread: Option<&[Unread]>) -> Vec<LintFinding<'a>> {
    let manifests = &siblings::with_duplicate_names(manifests).scaled_by_keda();
    let lint = Lint { servers: Server::all(manifests, needs_of), unread, ..Lint::new(manifests) };
    let rules = rules();
    let workload_findings = |workload: &Workload<'a>| {
        let mut found = lint.references(workload);
        for rule in &rules {
            let Rule::Workloads(rule) = rule else { continue };
            found.extend(located(workload.manifest, rule(&lint, workload)));
        }
        found
    };
    let mut all: Vec<LintFinding<'a>> = manifests.workloads.iter().flat_map(workload_findings).collect();
    // Pods of CronJobs usually have no labels; only their references are checked.
    let unlabelled = manifests.unusable.iter().map(|(workload, _)| workload);
    all.extend(unlabelled.flat_map(|workload| lint.references(workload)));
    let bare = manifests.all.iter().filter_map(|manifest| Workload::from_pod(manifest));
    all.extend(bare.flat_map(|pod| lint.references(&pod)));
    // The API server itself rejects objects that have neither a name nor a `generateName`.
    all.extend(manifests.nameless.iter().copied().filter_map(|manifest| {
        let prefix = manifest.object["metadata"]["generateName"].as_str()?;
        Some(LintFinding { breaks: ACCEPTED, manifest, problem: Problem::new(prefix, MissingName) })
    }));
    for rule in &rules {
        let Rule::Objects(kind, rule) = rule else { continue };
        all.extend(manifests.by_kind(kind).flat_map(|manifest| located(manifest, rule(&lint, manifest))));
    }
    all.extend(lint.calls());
    for finding in all.iter_mut().filter(|finding| finding.breaks != ACCEPTED) {
        let namesakes = lint.named(finding.manifest.namespace(), finding.manifest.name());
        let mut idle = namesakes.into_iter().filter(|workload| is_idle(workload));
        finding.problem.is_warning |= idle.any(|workload| std::ptr::eq(workload.manifest, finding.manifest));
    }
    all
}

/// Whether a workload is switched off, so that nothing about its pods has an effect yet.
fn is_idle(workload: &Workload<'_>) -> bool {
    workload.manifest.object["spec"]["suspend"] == true
        || (workload.stated_replicas() == 0 && workload.scaled_from.is_none())
}

/// Sorts problems by their messages, and drops repeated ones.
fn distinct(mut problems: Vec<Problem>) -> impl Iterator<Item = Problem> {
    problems.sort_unstable_by(|one, other| (&one.kind.message, &one.about).cmp(&(&other.kind.message, &other.about)));
    problems.dedup();
    problems.into_iter()
}

fn located(manifest: &Manifest, problems: Vec<(BuiltInCheck, Problem)>) -> impl Iterator<Item = LintFinding<'_>> {
    problems.into_iter().map(move |(breaks, problem)| LintFinding { breaks, manifest, problem })
}

/// Whether something in the manifests may create an object that they lack.
pub fn may_be_created(manifests: &Manifests<'_>, kind: &str, namespace: &str, name: &str) -> bool {
    Lint::new(manifests).creator(Wanted::named(kind, namespace, name)).is_some()
}

/// The ports of Services to which the manifests' NetworkPolicies admit no client.
pub fn closed_ports<'a>(manifests: &Manifests<'a>) -> Vec<(&'a Manifest, u64)> {
    let lint = Lint::new(manifests);
    let service_ports = |service: &'a Manifest| lint.closed_ports(service).into_iter().map(move |port| (service, port));
    manifests.by_kind("Service").flat_map(service_ports).collect()
}

/// Services whose pods are blocked on all their ports by the manifests' NetworkPolicies, each with its finding.
pub fn closed_services<'a>(manifests: &Manifests<'a>) -> Vec<(&'a Manifest, Finding)> {
    let lint = Lint::new(manifests);
    let closed = |service| Some((service, lint.closed(service).filter(Problem::is_certain)?.kind));
    manifests.by_kind("Service").filter_map(closed).collect()
}

/// Whether `name` equals `other`, or starts with `other` and a hyphen. For example, `db-primary` is named after `db`.
fn is_named_after(name: &str, other: &str) -> bool {
    name.strip_prefix(other).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
}

/// A lint rule: returns the problems of one object, each with the built-in check that it fails.
enum Rule<'a, 'm> {
    /// For each Deployment, StatefulSet, DaemonSet, Job and CronJob whose pods have labels.
    Workloads(fn(&Lint<'a, 'm>, &Workload<'a>) -> Vec<(BuiltInCheck, Problem)>),
    /// For each object of this kind.
    Objects(&'static str, fn(&Lint<'a, 'm>, &'a Manifest) -> Vec<(BuiltInCheck, Problem)>),
}

/// The context that every rule gets in addition to the object that it checks.
struct Lint<'a, 'm> {
    manifests: &'m Manifests<'a>,
    pods: AllPods<'a>,
    /// All workloads, including those whose pods have no labels.
    workloads: Vec<Workload<'a>>,
    servers: Vec<Server<'m>>,
    /// The applications of the cluster whose objects are not all known. `None` when linting a single application.
    unread: Option<&'m [Unread]>,
    secret_sources: Vec<SecretSource<'a>>,
    /// The custom resources whose operator is absent.
    without_operator: Vec<&'a Manifest>,
    /// All custom resources, and those of them whose kind the manifests do not define.
    custom: Vec<&'a Manifest>,
    undefined: Vec<&'a Manifest>,
    /// The positions in `workloads` by namespace and name.
    by_name: BTreeMap<(&'a str, &'a str), Vec<usize>>,
    policies: Policies,
    doubts: calls::Doubts<'a>,
    /// The RoleBindings, then the ClusterRoleBindings, whose role may allow to create something.
    creating_bindings: Vec<&'a Manifest>,
    /// The Ingresses by each host and path that they route.
    routes: BTreeMap<(&'a str, &'a str), Vec<&'a Manifest>>,
    /// The namespaces and names of the NetworkPolicies that have an error. Only some findings need this and `clients`.
    faulty_policies: OnceCell<BTreeSet<(String, String)>>,
    clients: OnceCell<Clients>,
}

impl<'a, 'm> Lint<'a, 'm> {
    fn new(manifests: &'m Manifests<'a>) -> Self {
        let workloads = declared::workloads(manifests).into_iter();
        let workloads: Vec<Workload<'a>> =
            workloads.map(|workload| workload.scaled_by(manifests.scalers(&workload))).collect();
        let routes = manifests
            .by_kind("Ingress")
            .flat_map(|ingress| nginx::routes(ingress).into_iter().map(move |route| (route, ingress)));
        Self {
            manifests,
            pods: AllPods::new(manifests),
            by_name: grouped(
                workloads.iter().enumerate().map(|(at, workload)| ((workload.namespace, workload.name), at)),
            ),
            workloads,
            servers: vec![],
            unread: None,
            secret_sources: secret_source::sources(manifests),
            without_operator: absent::resources(manifests),
            custom: manifests.all.iter().copied().filter(|manifest| !is_of_kubernetes(manifest.group())).collect(),
            undefined: manifests.undefined().collect(),
            policies: Policies::from_objects(manifests.all.iter().map(|manifest| &manifest.object)),
            doubts: calls::Doubts::new(manifests),
            creating_bindings: creators::creating_bindings(manifests),
            routes: grouped(routes),
            faulty_policies: OnceCell::new(),
            clients: OnceCell::new(),
        }
    }

    /// The workloads of this namespace and name, of any kind.
    fn named(&self, namespace: &str, name: &str) -> Vec<&Workload<'a>> {
        self.by_name.get(&(namespace, name)).into_iter().flatten().map(|at| &self.workloads[*at]).collect()
    }

    /// The workloads that are not switched off.
    fn running(&self) -> impl Iterator<Item = &Workload<'a>> {
        self.workloads.iter().filter(|workload| !is_idle(workload))
    }

    /// The problem for a reference of `from` to an object that its namespace lacks. If `from` states no namespace, the
    /// message names the namespace in which such an object does exist, if any.
    fn missing(&self, from: &Manifest, reference: Reference, kind: &str, name: &str) -> Problem {
        let mut of_that_name = self.manifests.named(kind, name);
        let namespace = of_that_name.find_map(Manifest::stated_namespace).filter(|_| from.stated_namespace().is_none());
        let problem = missing_object(reference, format!("{kind} {name}"), namespace);
        problem.unless(self.creator(Wanted::named(kind, from.namespace(), name)))
    }

    /// The problem for a reference to a missing Service, if the reference states the Service's namespace. `shown` is
    /// the Service's name in the message.
    fn missing_service(&self, reference: Reference, namespace: &str, name: &str, shown: &str) -> Problem {
        let problem = missing_object(reference, format!("Service {shown}"), None);
        problem.unless(self.creator(Wanted::named("Service", namespace, name)))
    }

    /// Pods that a selector matches. Labels that only controllers set are ignored.
    fn selected(&self, namespace: &str, selector: &Value) -> Vec<&Pods<'a>> {
        self.pods.selected(namespace, selector)
    }
}

fn missing_object(reference: Reference, object: String, namespace: Option<&str>) -> Problem {
    let namespace = namespace.map(str::to_owned);
    let cause = Cause::Missing(object.clone());
    Problem::new(object.clone(), MissingObject { reference, object, namespace }).caused_by(cause)
}

/// The problem for a Service that lacks the port.
fn missing_port(reference: Reference, service: String, port: String) -> Problem {
    let cause = Cause::Missing(format!("Service {service} {port}"));
    Problem::new(format!("{service} {port}"), MissingPort { reference, service, port }).caused_by(cause)
}

/// How an object refers to another.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reference {
    /// The referring object's pods need the target.
    Pods,
    /// A token Secret belongs to the target, which is a ServiceAccount.
    Token,
    /// A role binding grants the target, which is a role.
    Binding,
    /// A webhook calls the target.
    Webhook,
    /// A route forwards to the target.
    Route,
    /// An autoscaler scales the target.
    Scaling,
    /// A KEDA trigger needs the target.
    Trigger,
    /// This pod DNS name is in use and resolves only if the target exists.
    PodName(String),
    /// The init container of this name waits for the target.
    InitContainer(String),
}

fn refers(reference: &Reference) -> String {
    match reference {
        Reference::Pods => "its pods need".to_owned(),
        Reference::Token => "it is a token for".to_owned(),
        Reference::Binding => "it binds".to_owned(),
        Reference::Webhook => "it calls".to_owned(),
        Reference::Route => "it routes to".to_owned(),
        Reference::Scaling => "it scales".to_owned(),
        Reference::Trigger => "its triggers need".to_owned(),
        Reference::PodName(name) => format!("{name} resolves only through"),
        Reference::InitContainer(name) => format!("its init container {name} waits for"),
    }
}
