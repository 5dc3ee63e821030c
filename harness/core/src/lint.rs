//! Mistakes in manifests that can be found without a cluster. Each breaks an [expectation](crate::expectation) of every
//! deployment: there are no style rules. The caller supplies the validation of the API.

mod addresses;
mod autoscalers;
mod commands;
mod creators;
mod hook;
#[cfg(test)]
mod hostile_tests;
mod image;
mod nginx;
mod policies;
mod quotas;
mod schedule;
mod shell;
#[cfg(test)]
mod tests;
mod volumes;

pub use autoscalers::{LimitedUse, unreachable};
pub use creators::Creator;
pub use hook::{Sleep, sleep};
pub use nginx::{DENIED, credentials, refused_path};
pub(crate) use quotas::{RoomAtMaximum, amount, default_of, room_at_maximum};

use crate::expectation::{ACCEPTED, DRAINS, Expectation, REFERS, SERVES, STARTS};
use crate::finding::Finding;
use crate::manifests::workload::{PROBES, Workload, selects};
use crate::manifests::{Manifest, Manifests, list};
use crate::proposal::{self, without_quorum};
use crate::{Error, findings};
use creators::{Wanted, supplies};
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeMap;

findings! {
    RefusedByApi { message: String } = "refused-by-api" => message.clone();
    MissingName = "missing-name" => WITHOUT_NAME.to_owned();
    Unchecked { mistake: Finding, creator: Creator } = "unchecked" => format!("{mistake}, unless {}", supplies(creator));
    MissingObject { reference: Reference, object: String, namespace: Option<String> } = "missing-object" => {
        let place = namespace
            .as_ref()
            .map_or_else(|| "missing".to_owned(), |namespace| format!("in namespace {namespace}"));
        format!("{} {object}, which is {place}", refers(reference))
    };
    MissingPort { reference: Reference, service: String, port: String } = "missing-port"
        => format!("{} port {port} of Service {service}, which has no such port", refers(reference));
    MissingKey { object: String, key: String } = "missing-key"
        => format!("its pods use the key {key} of {object}, which has no such key");
    NoEndpoints { service: String } = "no-endpoints"
        => format!("it routes to Service {service}, which has neither a selector nor endpoints");
    MissingTargetPort { port: String } = "missing-target-port"
        => format!("no container of its pods has a port named {port}");
    MissingProbedPort { probe: String, container: String, port: String } = "missing-probed-port"
        => format!("the {probe} of container {container} uses port {port}, which the container does not expose");
    MissingHookPort { hook: String, container: String, port: String } = "missing-hook-port"
        => format!("the {hook} hook of container {container} uses port {port}, which the container does not expose");
    InvalidImageName { image: String } = "invalid-image-name" => format!("invalid image name {image:?}");
    UpdateStopsAll = "update-stops-all" => "an update stops all of its pods at once, and its Service with them";
    NeverRuns { schedule: String } = "never-runs" => format!("it never runs: no date matches the schedule {schedule}");
    NoEviction { pods: u64 } = "no-eviction"
        => format!("it never lets any of its {pods} pods be evicted, which blocks node drains");
    NoEvictionAtMinimum { pods: u64 } = "no-eviction-at-minimum" => format!(
            "it lets no pod be evicted once an autoscaler has scaled down to {pods}, which then blocks node drains"
        );
    TwoBudgets { workload: String, other: String } = "two-budgets"
        => format!("it and {other} both select pods of {workload}, and pods with two budgets cannot be evicted");
    UncountedPods { workload: String } = "uncounted-pods" => format!(
            "it selects pods of {workload} too, which has no replicas to count: none is evicted unless minAvailable is a number"
        );
    pub NoIngressAllowed { ports: Vec<String> } = "no-ingress-allowed"
        => format!("NetworkPolicies allow no ingress to its pods on port {}", ports.join(" or "));
}

/// A mistake in one object.
#[derive(Debug, Clone)]
pub struct Mistake<'a> {
    /// The expectation that the mistake breaks.
    pub breaks: Expectation,
    pub manifest: &'a Manifest,
    pub problem: Problem,
}

/// What is wrong with an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    pub kind: Finding,
    /// The affected part of the object: a reference, a container or a field.
    pub about: String,
}

impl Problem {
    pub fn new(about: impl Into<String>, kind: impl Into<Finding>) -> Self {
        Self { kind: kind.into(), about: about.into() }
    }

    /// The problem as one that cannot be checked, if there is a creator that may supply what is missing.
    fn unless(self, creator: Option<Creator>) -> Self {
        let Some(creator) = creator else { return self };
        Self { kind: Finding::from(Unchecked { mistake: self.kind, creator }), ..self }
    }

    fn order(&self, other: &Self) -> std::cmp::Ordering {
        (&self.kind.message, &self.about).cmp(&(&other.kind.message, &other.about))
    }

    fn is_certain(&self) -> bool {
        !self.kind.is::<Unchecked>()
    }

    /// The namespace in which the missing object exists, if the referring object specifies none.
    pub fn namespace(&self) -> Option<&str> {
        self.kind.values.get("namespace").filter(|_| self.kind.is::<MissingObject>())?.as_str()
    }

    /// Whether both are the same kind of mistake, regardless of subject.
    pub fn is_alike(&self, other: &Self) -> bool {
        self.kind.code == other.kind.code
    }
}

/// Why an object without a name cannot be applied.
pub const WITHOUT_NAME: &str =
    "metadata.name is missing: `kubectl apply` needs a name, and `generateName` works with `kubectl create` only";

/// ConfigMaps that every namespace has.
const BUILT_IN_CONFIG_MAPS: [&str; 1] = ["kube-root-ca.crt"];

/// Prefixes of the label keys that controllers add to their pods.
const SET_BY_CONTROLLERS: [&str; 5] =
    ["statefulset.kubernetes.io/", "apps.kubernetes.io/", "batch.kubernetes.io/", "job-name", "controller-uid"];

/// The keys that a cluster puts into a Secret of this type.
const ACCOUNT_TOKEN_KEYS: (&str, [&str; 3]) = ("kubernetes.io/service-account-token", ["token", "ca.crt", "namespace"]);

/// The index and the message of each object that an API server refuses, or why none could be asked.
pub type Refusals = Result<Vec<(usize, String)>, Error>;

/// The result of `gauntlet lint` and of `deployment.manifests`.
#[derive(Debug)]
pub struct Findings<'a> {
    pub mistakes: Vec<Mistake<'a>>,
    /// Mistakes only if nothing supplies what the manifests lack.
    pub unchecked: Vec<Mistake<'a>>,
}

/// Everything that can be found without a cluster. `refused` is what an API server has refused of these manifests.
pub fn check<'a>(manifests: &'a [Manifest], refused: &[(usize, String)]) -> Findings<'a> {
    let refused = refused.iter().filter_map(|(at, message)| {
        let problem = Problem::new(message, RefusedByApi { message: message.clone() });
        Some(Mistake { breaks: ACCEPTED, manifest: manifests.get(*at)?, problem })
    });
    let all = refused.chain(by_rules(&Manifests::of(manifests)));
    let (mistakes, unchecked) = all.partition(|mistake| mistake.problem.is_certain());
    Findings { mistakes, unchecked }
}

/// The mistakes of [`check`] apart from what the API refuses.
pub fn mistakes<'a>(manifests: &Manifests<'a>) -> Vec<Mistake<'a>> {
    by_rules(manifests).into_iter().filter(|mistake| mistake.problem.is_certain()).collect()
}

fn by_rules<'a>(manifests: &Manifests<'a>) -> Vec<Mistake<'a>> {
    let manifests = &manifests.scaled_by_keda();
    let lint = Lint::of(manifests);
    let of_workload = |workload: &Workload<'a>| {
        let mistake = |(breaks, problem)| Mistake { breaks, manifest: workload.manifest, problem };
        let others = probes(workload)
            .into_iter()
            .chain(hook_ports(workload))
            .chain(images(workload))
            .chain(lint.strategy(workload));
        let others = others.chain(lint.waits(workload)).chain(lint.hooks(workload));
        let others = others.chain(lint.shared_claim(workload)).chain(lint.sub_paths(workload)).map(mistake);
        lint.references(workload).into_iter().chain(others).collect::<Vec<_>>()
    };
    let mut all: Vec<Mistake<'a>> = manifests.workloads.iter().flat_map(of_workload).collect();
    // Pods of CronJobs usually have no labels; only their references are checked.
    let unlabelled = manifests.unusable.iter().map(|(workload, _)| workload);
    all.extend(unlabelled.flat_map(|workload| lint.references(workload)));
    let bare = manifests.all.iter().filter_map(|manifest| Workload::of_pod(manifest));
    all.extend(bare.flat_map(|pod| lint.references(&pod)));
    // Those without a prefix either are refused by the API itself.
    all.extend(manifests.nameless.iter().copied().filter_map(|manifest| {
        let prefix = manifest.object["metadata"]["generateName"].as_str()?;
        Some(Mistake { breaks: ACCEPTED, manifest, problem: Problem::new(prefix, MissingName) })
    }));
    let rules: [(&str, Rule<'a, '_>); 19] = [
        ("LimitRange", Lint::limits),
        ("RoleBinding", Lint::binding),
        ("CronJob", Lint::schedule),
        ("MutatingWebhookConfiguration", Lint::webhooks),
        ("ValidatingWebhookConfiguration", Lint::webhooks),
        ("Secret", Lint::token),
        ("StatefulSet", Lint::governing_service),
        ("Service", Lint::service),
        ("Service", Lint::admission),
        ("Ingress", Lint::ingress),
        ("HTTPRoute", Lint::route),
        ("GRPCRoute", Lint::route),
        ("PodDisruptionBudget", Lint::budget),
        ("HorizontalPodAutoscaler", Lint::autoscaler),
        ("ScaledObject", Lint::autoscaler),
        ("ScaledObject", Lint::keda),
        ("ScaledJob", Lint::keda),
        ("NetworkPolicy", Lint::policy),
        ("ResourceQuota", Lint::quota),
    ];
    for (kind, rule) in rules {
        for manifest in manifests.of_kind(kind) {
            let mistake = |(breaks, problem)| Mistake { breaks, manifest, problem };
            all.extend(rule(&lint, manifest).into_iter().map(mistake));
        }
    }
    all
}

/// The ports of Services to which the manifests' NetworkPolicies admit no client.
pub fn closed_ports<'a>(manifests: &Manifests<'a>) -> Vec<(&'a Manifest, u64)> {
    let lint = Lint::of(manifests);
    let of = |service: &'a Manifest| lint.closed_ports(service).into_iter().map(move |port| (service, port));
    manifests.of_kind("Service").flat_map(of).collect()
}

/// Services whose pods are blocked on all their ports by the manifests' NetworkPolicies, each with its mistake.
pub fn closed_services<'a>(manifests: &Manifests<'a>) -> Vec<(&'a Manifest, Finding)> {
    let lint = Lint::of(manifests);
    let closed = |service| Some((service, lint.closed(service).filter(Problem::is_certain)?.kind));
    manifests.of_kind("Service").filter_map(closed).collect()
}

/// Probes that use a port name that their container does not declare: they always fail.
fn probes(workload: &Workload<'_>) -> Vec<(Expectation, Problem)> {
    let mut found = Vec::new();
    for container in workload.all_containers() {
        for kind in PROBES {
            let probe = &container[kind];
            let port = probe["httpGet"]["port"].as_str().or_else(|| probe["tcpSocket"]["port"].as_str());
            let port = port.filter(|name| name.parse::<u16>().is_err());
            if let Some(name) = port.filter(|name| !list(container, "ports").any(|port| port["name"] == **name)) {
                let of = container["name"].as_str().unwrap_or_default();
                let (probe, container, port) = (kind.to_owned(), of.to_owned(), name.to_owned());
                let mistake = Finding::from(MissingProbedPort { probe, container, port });
                found.push((STARTS, Problem::new(format!("{of} {kind}"), mistake)));
            }
        }
    }
    found
}

/// Hooks that use a port name that their container does not declare. If `postStart` fails, the container is killed.
fn hook_ports(workload: &Workload<'_>) -> Vec<(Expectation, Problem)> {
    let mut found = Vec::new();
    for container in workload.all_containers() {
        for (kind, breaks) in [("postStart", STARTS), ("preStop", REFERS)] {
            let port = container["lifecycle"][kind]["httpGet"]["port"].as_str();
            let port = port.filter(|name| name.parse::<u16>().is_err());
            if let Some(name) = port.filter(|name| !list(container, "ports").any(|port| port["name"] == **name)) {
                let of = container["name"].as_str().unwrap_or_default();
                let (hook, container, port) = (kind.to_owned(), of.to_owned(), name.to_owned());
                let mistake = Finding::from(MissingHookPort { hook, container, port });
                found.push((breaks, Problem::new(format!("{of} {kind}"), mistake)));
            }
        }
    }
    found
}

/// Images with invalid names.
fn images(workload: &Workload<'_>) -> Vec<(Expectation, Problem)> {
    let named = workload.all_containers().filter_map(|container| container["image"].as_str());
    let mistaken = named.filter(|name| !image::is_valid(name));
    let problem = |name: &str| Problem::new(name, InvalidImageName { image: name.to_owned() });
    mistaken.map(|name| (STARTS, problem(name))).collect()
}

/// The rules for one of these verbs on one of these resources, if the manifest is a role.
fn rules_for<'a>(role: &'a Manifest, verbs: &'a [&str], resources: &'a [&str]) -> impl Iterator<Item = &'a Value> {
    let is_role = ["Role", "ClusterRole"].contains(&role.kind());
    let is_for = move |rule: &&Value| has_any(rule, "resources", resources) && has_any(rule, "verbs", verbs);
    list(&role.object, "rules").filter(move |rule| is_role && is_for(rule))
}

fn has_any(rule: &Value, key: &str, any: &[&str]) -> bool {
    list(rule, key).any(|it| any.iter().any(|known| *it == **known))
}

/// A lint rule: returns an object's problems, each with the expectation that it breaks.
type Rule<'a, 'm> = fn(&Lint<'a, 'm>, &'a Manifest) -> Vec<(Expectation, Problem)>;

/// Pods that the manifests create.
struct Pods<'a> {
    namespace: &'a str,
    labels: BTreeMap<&'a str, &'a str>,
    spec: &'a Value,
}

/// The pods of every object that is a pod or has a pod template.
fn pods<'a>(manifests: &Manifests<'a>) -> Vec<Pods<'a>> {
    let of = |manifest: &&'a Manifest| {
        let places = ["/spec/jobTemplate/spec/template", "/spec/jobTargetRef/template", "/spec/template", ""];
        let template = places.iter().filter_map(|place| manifest.object.pointer(place));
        let template = template.into_iter().find(|template| template["spec"]["containers"].is_array())?;
        let labels = template["metadata"]["labels"].as_object().into_iter().flatten();
        let labels = labels.filter_map(|(key, value)| Some((key.as_str(), value.as_str()?)));
        Some(Pods { namespace: manifest.namespace(), labels: labels.collect(), spec: &template["spec"] })
    };
    manifests.all.iter().filter_map(of).collect()
}

struct Lint<'a, 'm> {
    manifests: &'m Manifests<'a>,
    pods: Vec<Pods<'a>>,
}

impl<'a, 'm> Lint<'a, 'm> {
    fn of(manifests: &'m Manifests<'a>) -> Self {
        Self { manifests, pods: pods(manifests) }
    }

    /// A reference to a missing object. `from` looks it up in its own namespace; if `from` specifies none, the object
    /// may exist in the intended one.
    fn missing(&self, from: &Manifest, reference: Reference, kind: &str, name: &str) -> Problem {
        let mut of_that_name = self.manifests.of_kind(kind).filter(|it| it.name() == name);
        let namespace = of_that_name.find_map(Manifest::stated_namespace).filter(|_| from.stated_namespace().is_none());
        let problem = missing_object(reference, format!("{kind} {name}"), namespace);
        problem.unless(self.creator(Wanted::named(kind, from.namespace(), name)))
    }

    /// A reference to a missing Service that states its namespace. `shown` is its name in the message.
    fn missing_service(&self, reference: Reference, namespace: &str, name: &str, shown: &str) -> Problem {
        let problem = missing_object(reference, format!("Service {shown}"), None);
        problem.unless(self.creator(Wanted::named("Service", namespace, name)))
    }

    /// Whether a StatefulSet creates this claim for one of its pods.
    fn is_claimed(&self, namespace: &str, claim: &str) -> bool {
        let is_ordinal = |rest: &str| !rest.is_empty() && rest.bytes().all(|byte| byte.is_ascii_digit());
        let mut sets =
            self.manifests.workloads.iter().filter(|it| (it.kind, it.namespace) == ("StatefulSet", namespace));
        sets.any(|set| {
            list(&set.manifest.object["spec"], "volumeClaimTemplates").any(|template| {
                let template = template["metadata"]["name"].as_str().unwrap_or_default();
                claim.strip_prefix(&format!("{template}-{}-", set.name)).is_some_and(is_ordinal)
            })
        })
    }

    /// Missing objects that pods need to start. Secrets, StorageClasses and PriorityClasses usually come from
    /// elsewhere.
    fn references(&self, workload: &Workload<'a>) -> Vec<Mistake<'a>> {
        let mut problems = Vec::new();
        let templates = || list(&workload.manifest.object["spec"], "volumeClaimTemplates");
        let is_made = |name: &str| templates().any(|template| template["metadata"]["name"] == name);
        for needed in workload.needs().into_iter().filter(|needed| !is_made(needed.name)) {
            let mut found = self.manifests.of_kind(needed.kind);
            let found = found.find(|it| (it.namespace(), it.name()) == (workload.namespace, needed.name));
            match (found, needed.key) {
                (Some(found), Some(key)) if !has_key(&found.object, key) => {
                    let object = format!("{} {}", needed.kind, needed.name);
                    let about = format!("{object} {key}");
                    problems.push(Problem::new(about, MissingKey { object, key: key.to_owned() }));
                }
                (None, _)
                    if needed.kind != "Secret"
                        && !BUILT_IN_CONFIG_MAPS.contains(&needed.name)
                        && !(needed.kind == "PersistentVolumeClaim"
                            && self.is_claimed(workload.namespace, needed.name)) =>
                {
                    problems.push(self.missing(workload.manifest, Reference::Pods, needed.kind, needed.name));
                }
                _ => {}
            }
        }
        let account = workload.spec()["serviceAccountName"].as_str().filter(|name| *name != "default");
        let is_missing = |name: &&str| !self.manifests.has("ServiceAccount", workload.namespace, name);
        let account = account.filter(is_missing);
        let missing = |name: &str| self.missing(workload.manifest, Reference::Pods, "ServiceAccount", name);
        problems.extend(account.map(missing));
        problems.sort_unstable_by(Problem::order);
        problems.dedup();
        let mistake = |problem| Mistake { breaks: STARTS, manifest: workload.manifest, problem };
        problems.into_iter().map(mistake).collect()
    }

    /// A Deployment behind a Service that may stop all of its pods at once when it is updated.
    fn strategy(&self, workload: &Workload<'a>) -> Option<(Expectation, Problem)> {
        let stops_all = workload.rollout_limits(workload.replicas())?.unavailable == workload.replicas();
        let is_served = || self.manifests.services(workload).next().is_some();
        (workload.replicas() > 1 && stops_all && is_served()).then(|| (SERVES, Problem::new("", UpdateStopsAll)))
    }

    /// Pods that a selector matches. Labels that only controllers set are ignored.
    fn selected(&self, namespace: &str, selector: &Value) -> Vec<&Pods<'a>> {
        let mut selector = selector.clone();
        if let Some(labels) = selector["matchLabels"].as_object_mut() {
            labels.retain(|key, _| !SET_BY_CONTROLLERS.iter().any(|prefix| key.starts_with(prefix)));
        }
        let selector = &selector;
        self.pods.iter().filter(|pods| pods.namespace == namespace && selects(selector, &pods.labels)).collect()
    }

    /// A cluster deletes the token Secret of a ServiceAccount that does not exist.
    fn token(&self, secret: &'a Manifest) -> Vec<(Expectation, Problem)> {
        const ACCOUNT: &str = "kubernetes.io/service-account.name";
        let account = secret.object["metadata"]["annotations"][ACCOUNT].as_str();
        let account = account.filter(|name| {
            secret.object["type"] == ACCOUNT_TOKEN_KEYS.0
                && *name != "default"
                && !self.manifests.has("ServiceAccount", secret.namespace(), name)
        });
        let problem = account.map(|name| self.missing(secret, Reference::Token, "ServiceAccount", name));
        problem.into_iter().map(|problem| (REFERS, problem)).collect()
    }

    /// Whether a Service without a selector has manually defined endpoints.
    fn has_endpoints(&self, service: &Manifest) -> bool {
        const SERVICE: &str = "kubernetes.io/service-name";
        let is_its = |slice: &Manifest| {
            slice.namespace() == service.namespace() && slice.object["metadata"]["labels"][SERVICE] == service.name()
        };
        self.manifests.has("Endpoints", service.namespace(), service.name())
            || self.manifests.of_kind("EndpointSlice").any(is_its)
    }

    fn service(&self, service: &'a Manifest) -> Vec<(Expectation, Problem)> {
        let spec = &service.object["spec"];
        if spec["selector"].as_object().is_none_or(serde_json::Map::is_empty) {
            return vec![];
        }
        let selector = serde_json::json!({"matchLabels": spec["selector"]});
        let pods = self.selected(service.namespace(), &selector);
        if pods.is_empty() {
            return self.selects_none(service, &selector).into_iter().collect();
        }
        let is_listed = |name: &str| {
            let containers =
                pods.iter().flat_map(|pods| list(pods.spec, "containers").chain(list(pods.spec, "initContainers")));
            containers.flat_map(|container| list(container, "ports")).any(|port| port["name"] == name)
        };
        let named = list(spec, "ports").filter_map(|port| port["targetPort"].as_str());
        let unknown = named.filter(|name| name.parse::<u16>().is_err() && !is_listed(name));
        let problem = |name: &str| Problem::new(name, MissingTargetPort { port: name.to_owned() });
        unknown.map(|name| (REFERS, problem(name).unless(self.creator_of_pods(service, &selector)))).collect()
    }

    /// A binding's Role must exist in its namespace. ClusterRoles usually come from elsewhere.
    fn binding(&self, binding: &'a Manifest) -> Vec<(Expectation, Problem)> {
        let role = &binding.object["roleRef"];
        let name = role["name"].as_str().filter(|_| role["kind"] == "Role");
        let missing = name.filter(|name| !self.manifests.has("Role", binding.namespace(), name));
        missing.map(|name| (REFERS, self.missing(binding, Reference::Binding, "Role", name))).into_iter().collect()
    }

    fn schedule(&self, job: &'a Manifest) -> Vec<(Expectation, Problem)> {
        let schedule = job.object["spec"]["schedule"].as_str().filter(|schedule| schedule::never_occurs(schedule));
        let problem = |schedule: &str| Problem::new(schedule, NeverRuns { schedule: schedule.to_owned() });
        schedule.map(|schedule| (STARTS, problem(schedule))).into_iter().collect()
    }

    /// Without its Service, a webhook rejects every request that it matches.
    fn webhooks(&self, configuration: &'a Manifest) -> Vec<(Expectation, Problem)> {
        let asked = |webhook: &'a Value| {
            let asked = &webhook["clientConfig"]["service"];
            let (namespace, name) = (asked["namespace"].as_str()?, asked["name"].as_str()?);
            let mut services = self.manifests.of_kind("Service");
            let service_name = format!("{namespace}/{name}");
            let Some(service) = services.find(|it| (it.namespace(), it.name()) == (namespace, name)) else {
                return Some(self.missing_service(Reference::Webhook, namespace, name, &service_name));
            };
            let port = asked["port"].as_u64().unwrap_or(443);
            let has_port = list(&service.object["spec"], "ports").any(|it| it["port"] == port);
            (!has_port).then(|| missing_port(Reference::Webhook, service_name, port.to_string()))
        };
        let mut problems: Vec<Problem> = list(&configuration.object, "webhooks").filter_map(asked).collect();
        problems.dedup();
        problems.into_iter().map(|problem| (REFERS, problem)).collect()
    }

    fn ingress(&self, ingress: &'a Manifest) -> Vec<(Expectation, Problem)> {
        let spec = &ingress.object["spec"];
        let paths = list(spec, "rules").flat_map(|rule| list(&rule["http"], "paths")).map(|path| &path["backend"]);
        let all = list(spec, "rules").flat_map(|rule| list(&rule["http"], "paths"));
        let refused = |path: &Value| {
            let mistake = refused_path(ingress, path)?;
            Some(Problem::new(path["path"].as_str()?, mistake))
        };
        let mut problems: Vec<Problem> = all.filter_map(refused).collect();
        let others = self.manifests.of_kind("Ingress").take_while(|other| !std::ptr::eq(*other, ingress));
        problems.extend(others.flat_map(|other| nginx::taken(ingress, other)));
        for backend in paths.chain([&spec["defaultBackend"]]).map(|backend| &backend["service"]) {
            // The AWS load balancer controller finds the backend of that name in an annotation.
            let is_annotated = backend["port"]["name"] == "use-annotation";
            let Some(name) = backend["name"].as_str().filter(|_| !is_annotated) else { continue };
            problems.extend(self.leads_nowhere(Some(ingress), ingress.namespace(), name, &backend["port"]));
        }
        problems.sort_unstable_by(Problem::order);
        problems.dedup();
        problems.into_iter().map(|problem| (REFERS, problem)).collect()
    }

    /// Checks the backends of a Gateway API route.
    fn route(&self, route: &'a Manifest) -> Vec<(Expectation, Problem)> {
        let backends = list(&route.object["spec"], "rules").flat_map(|rule| list(rule, "backendRefs"));
        let services = backends.filter(|backend| backend["kind"].as_str().is_none_or(|kind| kind == "Service"));
        let problem = |backend: &Value| {
            let stated = backend["namespace"].as_str();
            let from = Some(route).filter(|_| stated.is_none());
            let port = serde_json::json!({"number": backend["port"]});
            self.leads_nowhere(from, stated.unwrap_or(route.namespace()), backend["name"].as_str()?, &port)
        };
        services.filter_map(problem).map(|problem| (REFERS, problem)).collect()
    }

    /// Why traffic to this Service port, given by number or name, reaches no pod. `from` is the referring object, if
    /// its reference names no namespace.
    fn leads_nowhere(&self, from: Option<&Manifest>, namespace: &str, name: &str, port: &Value) -> Option<Problem> {
        let mut services = self.manifests.of_kind("Service");
        let Some(service) = services.find(|it| (it.namespace(), it.name()) == (namespace, name)) else {
            return Some(match from {
                Some(from) => self.missing(from, Reference::Route, "Service", name),
                None => self.missing_service(Reference::Route, namespace, name, name),
            });
        };
        let spec = &service.object["spec"];
        let is_bare = spec["selector"].is_null() && spec["type"] != "ExternalName" && !self.has_endpoints(service);
        let bare = is_bare.then(|| {
            let creator = |kind| self.creator(Wanted::named(kind, namespace, name));
            let problem = Problem::new(name, NoEndpoints { service: name.to_owned() });
            problem.unless(creator("Endpoints").or_else(|| creator("EndpointSlice")))
        });
        let is_it = |known: &Value| match port["name"].as_str() {
            Some(name) => known["name"] == name,
            None => known["port"] == port["number"],
        };
        if list(spec, "ports").any(is_it) || bare.as_ref().is_some_and(Problem::is_certain) {
            return bare;
        }
        let port = port["name"].as_str().map_or_else(|| port["number"].to_string(), str::to_owned);
        Some(missing_port(Reference::Route, name.to_owned(), port))
    }

    fn budget(&self, budget: &'a Manifest) -> Vec<(Expectation, Problem)> {
        let (namespace, spec) = (budget.namespace(), &budget.object["spec"]);
        if spec["selector"].is_object() && self.selected(namespace, &spec["selector"]).is_empty() {
            return self.selects_none(budget, &spec["selector"]).into_iter().collect();
        }
        let workloads: Vec<&Workload<'a>> = self.manifests.selected(namespace, &spec["selector"]).collect();
        // If an autoscaler scales to zero, drains complete by then.
        let is_steady = workloads.iter().all(|it| it.scaled_from != Some(0));
        // An autoscaler scales up to its minimum immediately, and drains do not evict DaemonSet pods.
        let evicted = workloads.iter().filter(|it| is_evicted(it) && is_steady);
        let (replicas, least) = evicted.fold((0, 0), |(all, least), it| {
            (all + it.replicas(), least + it.scaled_from.unwrap_or_else(|| it.stated_replicas()))
        });
        let mut found = Vec::new();
        for workload in workloads.iter().filter(|workload| workload.is_serving()) {
            let mistake = without_quorum(self.manifests, workload);
            found.extend(mistake.map(|mistake| (SERVES, Problem::new(workload.name, mistake))));
        }
        if replicas > 0 && allows_no_eviction(spec, replicas) {
            found.push((DRAINS, Problem::new("", NoEviction { pods: replicas })));
        } else if least > 0 && allows_no_eviction(spec, least) {
            found.push((DRAINS, Problem::new("", NoEvictionAtMinimum { pods: least })));
        }
        found.extend(uncounted(spec, &workloads).map(|problem| (DRAINS, problem)));
        let others = self.manifests.of_kind("PodDisruptionBudget").take_while(|other| !std::ptr::eq(*other, budget));
        let others = others.filter(|other| other.namespace() == namespace);
        for other in others {
            let shares = |workload: &&Workload<'a>| workload.is_selected(&other.object["spec"]["selector"]);
            if let Some(shared) = workloads.iter().copied().find(shares) {
                let (workload, other) = (shared.name.to_owned(), other.name().to_owned());
                found.push((DRAINS, Problem::new(other.clone(), TwoBudgets { workload, other })));
            }
        }
        found
    }
}

fn missing_object(reference: Reference, object: String, namespace: Option<&str>) -> Problem {
    let namespace = namespace.map(str::to_owned);
    Problem::new(object.clone(), MissingObject { reference, object, namespace })
}

/// The problem for a Service that lacks the port.
fn missing_port(reference: Reference, service: String, port: String) -> Problem {
    Problem::new(format!("{service} {port}"), MissingPort { reference, service, port })
}

fn has_key(object: &Value, key: &str) -> bool {
    let (kind, keys) = ACCOUNT_TOKEN_KEYS;
    (object["type"] == kind && keys.contains(&key))
        || ["data", "stringData", "binaryData"].iter().any(|part| object[*part].get(key).is_some())
}

/// Whether drains evict pods of a workload.
fn is_evicted(workload: &Workload<'_>) -> bool {
    workload.is_serving() && workload.kind != "DaemonSet" && workload.initial_replicas() > 0
}

/// Why a cluster cannot compute a budget's expected pod count, and so evicts none: `maxUnavailable` and percentages are
/// relative to the controllers' desired replicas, which some kinds lack. Completed Job pods remain, unless the manifest
/// or Helm limits that.
fn uncounted(spec: &Value, workloads: &[&Workload<'_>]) -> Option<Problem> {
    const LIMITS: [&str; 2] = ["/spec/ttlSecondsAfterFinished", "/spec/jobTemplate/spec/ttlSecondsAfterFinished"];
    let has_none = |it: &&&Workload<'_>| {
        ["DaemonSet", "Job", "CronJob"].contains(&it.kind)
            && LIMITS.iter().all(|limit| it.manifest.object.pointer(limit).is_none())
            && it.manifest.object["metadata"]["annotations"]["helm.sh/hook"].is_null()
    };
    let other = workloads.iter().find(has_none)?;
    let is_share = spec["minAvailable"].as_str().is_some_and(|least| least.ends_with('%'));
    ((is_share || !spec["maxUnavailable"].is_null()) && workloads.iter().any(|it| is_evicted(it))).then(|| {
        let workload = format!("{} {}", other.kind, other.name);
        Problem::new(workload.clone(), UncountedPods { workload })
    })
}

/// Whether a disruption budget allows no eviction at this replica count.
fn allows_no_eviction(spec: &Value, replicas: u64) -> bool {
    let pods = |value: &Value| proposal::pods(value, replicas).or_else(|| value.as_str()?.parse().ok());
    pods(&spec["minAvailable"]).is_some_and(|least| least >= replicas) || pods(&spec["maxUnavailable"]) == Some(0)
}

/// How an object refers to another.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reference {
    /// The referring object's pods need the target.
    Pods,
    /// A Secret is for the token of this account.
    Token,
    /// A binding has this role.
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
