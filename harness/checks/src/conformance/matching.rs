//! Compares a manifest's values with a partial object from the contract. Values match if they mean the same, such as
//! `1Gi` and `1024Mi`.

use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::selector::service_selects;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, dns, image, list, pattern, quantity};
use serde_json::{Value, json};

/// Fields that mean false or 0 when omitted. The API server does not fill them in.
const ZERO_IF_OMITTED: [&str; 10] = [
    "hostIPC",
    "hostNetwork",
    "hostPID",
    "initialDelaySeconds",
    "minReadySeconds",
    "optional",
    "paused",
    "privileged",
    "publishNotReadyAddresses",
    "readOnly",
];

/// How the values of one object are compared.
#[derive(Clone, Copy)]
pub struct Matching<'a> {
    pub manifests: &'a Manifests<'a>,
    pub manifest: &'a Manifest,
    /// If true, a list must have no other elements than the expected ones.
    pub complete: bool,
    /// If true, the expected elements of a list must appear in the same order.
    pub ordered: bool,
    pub assumed: Assumed,
}

/// The values that the manifests do not show, and that are assumed to match the contract. Each variant also includes
/// the assumptions of the variants before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Assumed {
    Nothing,
    /// The tag of an image that has only a digest.
    Tags,
    /// The values of omitted fields.
    Defaults,
}

impl<'a> Matching<'a> {
    pub fn new(manifests: &'a Manifests<'a>, manifest: &'a Manifest) -> Self {
        Self { manifests, manifest, complete: false, ordered: false, assumed: Assumed::Nothing }
    }

    /// Whether the value at a path, such as `spec.ports.port`, is as expected.
    pub fn matches(self, path: &str, expected: &Value, found: &Value) -> bool {
        match (expected, found) {
            (_, Value::Null) if self.assumed == Assumed::Defaults && !is_never_defaulted(path) => true,
            (Value::Object(_), _) if self.is_selector_of_pdb(path) => self.selects_the_same(path, expected, found),
            (Value::Object(fields), _) => {
                self.selects_the_same(path, expected, found)
                    || fields.iter().all(|(key, expected)| self.matches(&below(path, key), expected, &found[key]))
            }
            (Value::Array(expected), Value::Array(found)) => {
                let keys = self.combined(path);
                let single = || Some(self.lists(path, &single_rules(expected, keys)?, &single_rules(found, keys)?));
                self.lists(path, expected, found) || (!keys.is_empty() && single() == Some(true))
            }
            (Value::Array(_), _) | (_, Value::Array(_) | Value::Object(_)) => false,
            _ => expected == found || self.scalars(path, expected, found),
        }
    }

    fn lists(self, path: &str, expected: &[Value], found: &[Value]) -> bool {
        let fits = |wanted: usize, item: usize| self.matches(path, &expected[wanted], &found[item]);
        if self.complete && !(expected.len() == found.len() && can_be_paired(found.len(), &fits)) {
            return false;
        }
        let mut rest = found.iter();
        expected.iter().all(|expected| {
            let is_match = |found| self.matches(path, expected, found);
            if self.ordered { rest.any(is_match) } else { found.iter().any(is_match) }
        })
    }

    /// If `path` is a list of rules, returns the keys of those lists in a rule that apply in every combination. For
    /// example, a Role's rule allows each of its `verbs` on each of its `resources` in each of its `apiGroups`.
    fn combined(self, path: &str) -> &'static [&'static str] {
        match (self.manifest.kind(), path) {
            ("NetworkPolicy", "spec.ingress" | "spec.egress") => &["from", "to", "ports"],
            ("Role" | "ClusterRole", "rules") => &["apiGroups", "resources", "verbs"],
            ("Ingress", "spec.tls") => &["hosts"],
            _ => &[],
        }
    }

    fn scalars(self, path: &str, expected: &Value, found: &Value) -> bool {
        let key = path.rsplit('.').next().unwrap_or_default();
        if expected.is_null() || found.is_null() {
            return ZERO_IF_OMITTED.contains(&key) && (*expected == false || *expected == 0);
        }
        let [wanted, text] =
            [expected, found].map(|value| value.as_str().map_or_else(|| value.to_string(), str::to_owned));
        let means_the_same = match (self.manifest.kind(), key) {
            (_, "image") => self.is_same_image(&wanted, &text),
            ("Ingress", "host" | "hosts") => dns::matches_host(&text, &wanted),
            ("Service", "targetPort") => self.is_same_port("selector", expected, found),
            ("NetworkPolicy", _) if path == "spec.ingress.ports.port" => {
                self.is_same_port("podSelector", expected, found)
            }
            (_, "port") => {
                self.workload().and_then(|workload| workload.port(expected)).is_some_and(|port| *found == port)
            }
            (_, "maxSurge" | "maxUnavailable" | "minAvailable") => self.is_same_pod_count(key, &wanted, &text),
            // Argo Rollouts and Traefik read a number as seconds.
            ("Rollout", "duration") | ("Middleware", "period") => equal_by(&wanted, &text, |duration| {
                HumanDuration::parse(duration).or_else(|| duration.parse().ok().map(HumanDuration::from_secs))
            }),
            _ => equal_by(wanted.as_str(), &text, HumanDuration::parse),
        };
        let is_pattern = wanted.len() > 1 && wanted.contains('*') && found.is_string();
        means_the_same || quantity::is_same(&wanted, &text) || (is_pattern && pattern::matches(&wanted, &text))
    }

    fn is_same_image(self, wanted: &str, found: &str) -> bool {
        let [wanted, found] = [wanted, found].map(|name| {
            let name = name.strip_prefix("docker.io/").unwrap_or(name);
            name.strip_prefix("library/").unwrap_or(name)
        });
        let name = image::without_tag(found);
        let tagged = found.split('@').next().unwrap_or(found);
        if tagged != name {
            pattern::matches(wanted, tagged) || pattern::matches(wanted, found)
        } else if found == name {
            pattern::matches(wanted, &format!("{name}:latest"))
        } else {
            let accepts_any_tag = wanted.ends_with(":*") || (self.assumed >= Assumed::Tags && !wanted.contains('@'));
            accepts_any_tag && pattern::matches(image::without_tag(wanted), name)
        }
    }

    /// Whether two ports, each given by name or by number, are the same port in all selected pods. `selector` is the
    /// key of the pod selector in the object's `spec`.
    fn is_same_port(self, selector: &str, one: &Value, other: &Value) -> bool {
        let selected = self.selected(&self.manifest.object["spec"][selector]);
        !selected.is_empty() && selected.iter().all(|workload| equal_by(one, other, |port| workload.port(port)))
    }

    /// Whether two amounts, such as `1` and `25%`, mean the same number of pods at every replica count that the
    /// Deployment can have. For other kinds of objects, only `0` and `0%` count as the same.
    fn is_same_pod_count(self, key: &str, one: &str, other: &str) -> bool {
        let is_same_at = |replicas: u64| {
            equal_by(one, other, |amount| {
                let Some(percent) = amount.strip_suffix('%') else { return amount.parse().ok() };
                let hundredths = replicas.saturating_mul(percent.parse().ok()?);
                Some(if key == "maxSurge" { hundredths.div_ceil(100) } else { hundredths / 100 })
            })
        };
        match self.workload().filter(|workload| workload.kind == "Deployment") {
            Some(workload) => self.manifests.sizes(workload).into_iter().all(is_same_at),
            None => [one, other].iter().all(|amount| ["0", "0%"].contains(amount)),
        }
    }

    /// Whether two selectors are equivalent. They are if they require the same labels. Two selectors for pods in the
    /// object's own namespace are also equivalent if they select the same workloads.
    pub fn selects_the_same(self, path: &str, expected: &Value, found: &Value) -> bool {
        // Without its first letter, the suffix matches both `selector` and keys such as `podSelector`.
        if !path.ends_with("elector") || !found.is_object() {
            return false;
        }
        let selects_local_pods = match self.manifest.kind() {
            "Service" | "PodDisruptionBudget" => path == "spec.selector",
            "NetworkPolicy" => path == "spec.podSelector",
            _ => path.ends_with(".labelSelector") && self.workload().is_some(),
        };
        let names = |selector: &Value| {
            let names: Vec<&str> = self.selected(selector).iter().map(|workload| workload.name).collect();
            (!names.is_empty()).then_some(names)
        };
        equal_by(expected, found, required_labels) || (selects_local_pods && equal_by(expected, found, names))
    }

    /// Whether the path is a PDB's selector, which is compared as a whole: one extra label can leave the pods
    /// unprotected.
    pub fn is_selector_of_pdb(self, path: &str) -> bool {
        self.manifest.kind() == "PodDisruptionBudget" && path == "spec.selector"
    }

    fn selected(self, selector: &Value) -> Vec<&'a Workload<'a>> {
        let is_selected = |workload: &&Workload<'_>| match self.manifest.kind() {
            "Service" => service_selects(selector, &workload.labels()),
            _ => workload.is_selected(selector),
        };
        let in_namespace =
            self.manifests.workloads.iter().filter(|workload| workload.namespace == self.manifest.namespace());
        in_namespace.filter(is_selected).collect()
    }

    fn workload(self) -> Option<&'a Workload<'a>> {
        self.manifests.workloads.iter().find(|workload| std::ptr::eq(workload.manifest, self.manifest))
    }
}

/// The path of a field.
pub fn below(path: &str, key: &str) -> String {
    if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") }
}

/// Whether an API server never fills in this field. Such a field can be compared without starting a server.
fn is_never_defaulted(path: &str) -> bool {
    path.split('.').any(|key| ["data", "stringData", "annotations"].contains(&key))
        || ["spec.minAvailable", "spec.maxUnavailable"].contains(&path)
        || [".env", ".env.value", ".valueFrom", "Probe", ".configMap", ".secret"].iter().any(|end| path.ends_with(end))
}

/// Whether `read` accepts both values and gives the same result for them.
fn equal_by<T: ?Sized, R: PartialEq>(one: &T, other: &T, read: impl Fn(&T) -> Option<R>) -> bool {
    read(one).is_some_and(|one| Some(one) == read(other))
}

/// The labels that a selector requires. `None` if the selector has any other condition.
fn required_labels(selector: &Value) -> Option<serde_json::Map<String, Value>> {
    let mut labels = selector["matchLabels"].as_object().cloned().unwrap_or_default();
    for expression in list(selector, "matchExpressions") {
        let [value] = expression["values"].as_array()?.as_slice() else { return None };
        let earlier = labels.insert(expression["key"].as_str()?.to_owned(), value.clone());
        if expression["operator"] != "In" || earlier.is_some() {
            return None;
        }
    }
    (!labels.is_empty()).then_some(labels)
}

/// Splits rules into equivalent ones that have a single element in each of the lists named by `keys`. For example, a
/// rule with `verbs: [get, list]` becomes one rule for `get` and one for `list`. Returns `None` if that gives too many
/// rules to compare.
fn single_rules(rules: &[Value], keys: &[&str]) -> Option<Vec<Value>> {
    const MAX_RULES: usize = 500;
    let mut rules = rules.to_vec();
    for key in keys {
        let split = |rule: Value| {
            let with = |item: &Value| {
                let mut single = rule.clone();
                single[key] = json!([item]);
                single
            };
            let singles: Vec<Value> = list(&rule, key).take(MAX_RULES).map(with).collect();
            if singles.is_empty() { vec![rule] } else { singles }
        };
        rules = rules.into_iter().flat_map(split).take(MAX_RULES).collect();
    }
    let distinct = rules.iter().enumerate().filter(|(at, rule)| !rules[..*at].contains(rule));
    (rules.len() < MAX_RULES).then(|| distinct.map(|(_, rule)| rule.clone()).collect())
}

/// Whether each of `count` expected items can be paired with a different found item that it fits. This is a bipartite
/// matching, computed with augmenting paths.
fn can_be_paired(count: usize, fits: &dyn Fn(usize, usize) -> bool) -> bool {
    fn assign(
        wanted: usize,
        fits: &dyn Fn(usize, usize) -> bool,
        owners: &mut [Option<usize>],
        tried: &mut [bool],
    ) -> bool {
        let free = (0..owners.len()).find(|&item| {
            fits(wanted, item)
                && !std::mem::replace(&mut tried[item], true)
                && owners[item].is_none_or(|owner| assign(owner, fits, owners, tried))
        });
        free.inspect(|&item| owners[item] = Some(wanted)).is_some()
    }
    let mut owners = vec![None; count];
    (0..count).all(|wanted| assign(wanted, fits, &mut owners, &mut vec![false; count]))
}
