//! The Pod Security Standards checks, with Kubernetes' violation messages.
//!
//! The rules, their order and their texts are those of k8s.io/pod-security-admission/policy; see also
//! <https://kubernetes.io/docs/concepts/security/pod-security-standards/>.

use std::collections::BTreeSet;

use embedded_apimachinery::object::{bool_at, int_at, list_at, str_at, string_map};
use serde_json::Value;

use super::policy::{Level, Standard, Version};

/// A rule that a pod breaks.
#[derive(Debug, PartialEq, Eq)]
pub struct Violation {
    pub reason: &'static str,
    /// The offending container or volume, and the requirement.
    pub detail: String,
}

struct Check {
    level: Level,
    /// The minor version that introduced the check.
    since: u32,
    /// The minor version from which a stricter check replaces this one at the restricted level.
    replaced: Option<u32>,
    find: fn(&Pod<'_>) -> Option<Violation>,
}

const fn baseline(since: u32, replaced: Option<u32>, find: fn(&Pod<'_>) -> Option<Violation>) -> Check {
    Check { level: Level::Baseline, since, replaced, find }
}

const fn restricted(since: u32, find: fn(&Pod<'_>) -> Option<Violation>) -> Check {
    Check { level: Level::Restricted, since, replaced: None, find }
}

const CHECKS: [Check; 18] = [
    baseline(0, None, apparmor),
    baseline(0, Some(22), added_capabilities),
    baseline(0, None, host_namespaces),
    baseline(0, Some(0), host_path_volumes),
    baseline(0, None, host_ports),
    baseline(34, None, host_probes),
    baseline(0, None, privileged),
    baseline(0, None, proc_mount),
    baseline(0, None, selinux),
    baseline(19, Some(19), forbidden_seccomp),
    baseline(0, None, sysctls),
    baseline(0, None, windows_host_process),
    restricted(8, privilege_escalation),
    restricted(22, unrestricted_capabilities),
    restricted(0, volume_types),
    restricted(0, run_as_non_root),
    restricted(23, run_as_user),
    restricted(19, seccomp),
];

/// The violations of a pod with this metadata and spec.
pub fn violations(standard: Standard, metadata: &Value, spec: &Value) -> Vec<Violation> {
    let Version(minor) = standard.version;
    let applies = |check: &&Check| match standard.level {
        _ if minor < check.since => false,
        Level::Privileged => false,
        Level::Baseline => check.level == Level::Baseline,
        Level::Restricted => check.replaced.is_none_or(|since| minor < since),
    };
    let pod = Pod { metadata, spec, minor };
    CHECKS.iter().filter(applies).filter_map(|check| (check.find)(&pod)).collect()
}

/// Formats one pod's violations as reasons with their details.
pub fn describe(violations: &[Violation]) -> String {
    let one = |Violation { reason, detail }: &Violation| match detail.as_str() {
        "" => (*reason).to_owned(),
        detail => format!("{reason} ({detail})"),
    };
    violations.iter().map(one).collect::<Vec<_>>().join(", ")
}

struct Pod<'a> {
    metadata: &'a Value,
    spec: &'a Value,
    minor: u32,
}

impl<'a> Pod<'a> {
    fn containers(&self) -> impl Iterator<Item = &'a Value> + use<'a> {
        let spec = self.spec;
        ["/initContainers", "/containers", "/ephemeralContainers"].into_iter().flat_map(|list| list_at(spec, list))
    }

    /// Names of the containers that are `bad`.
    fn bad(&self, bad: impl Fn(&Value) -> bool) -> Vec<&'a str> {
        self.containers().filter(|container| bad(container)).map(|container| str_at(container, "/name")).collect()
    }

    /// Whether the pod has its own user namespace (`hostUsers: false`), which relaxes some rules.
    fn has_own_users(&self) -> bool {
        self.minor >= 35 && self.spec.get("hostUsers").and_then(Value::as_bool) == Some(false)
    }

    fn is_for_windows(&self) -> bool {
        self.minor >= 25 && str_at(self.spec, "/os/name") == "windows"
    }
}

fn found(reason: &'static str, detail: String) -> Option<Violation> {
    Some(Violation { reason, detail })
}

fn quoted<T: AsRef<str>>(items: impl IntoIterator<Item = T>) -> String {
    items.into_iter().map(|item| format!("\"{}\"", item.as_ref())).collect::<Vec<_>>().join(", ")
}

/// `container "a"` or `containers "a", "b"`.
fn named(noun: &str, names: &[&str]) -> String {
    format!("{} {}", plural(noun, names.len()), quoted(names))
}

fn plural(noun: &str, count: usize) -> String {
    if count == 1 { noun.to_owned() } else { format!("{noun}s") }
}

/// The parts of `pod and container "a"`: where a field is set.
fn setters(pod: bool, containers: &[&str]) -> Vec<String> {
    let containers = (!containers.is_empty()).then(|| named("container", containers));
    pod.then(|| "pod".to_owned()).into_iter().chain(containers).collect()
}

/// A field of the security context of each container.
fn context<'a>(container: &'a Value, field: &str) -> Option<&'a Value> {
    container.get("securityContext")?.get(field).filter(|value| !value.is_null())
}

/// Where a security context field has forbidden values, and those values.
fn bad_settings(
    pod: &Pod<'_>,
    field: &str,
    pointer: &str,
    is_bad: impl Fn(&str) -> bool,
) -> (Vec<String>, BTreeSet<String>) {
    let bad = |holder: &Value| {
        let value = str_at(context(holder, field)?, pointer);
        is_bad(value).then(|| value.to_owned())
    };
    let containers = pod.bad(|container| bad(container).is_some());
    let values = pod.containers().chain([pod.spec]).filter_map(bad).collect();
    (setters(bad(pod.spec).is_some(), &containers), values)
}

fn is_profile(kind: &str) -> bool {
    matches!(kind, "RuntimeDefault" | "Localhost")
}

fn apparmor(pod: &Pod<'_>) -> Option<Violation> {
    const ANNOTATION: &str = "container.apparmor.security.beta.kubernetes.io/";
    let (mut setters, values) = bad_settings(pod, "appArmorProfile", "/type", |kind| !is_profile(kind));
    let allowed = |value: &str| matches!(value, "" | "runtime/default") || value.starts_with("localhost/");
    let annotations = string_map(pod.metadata.get("annotations")).into_iter();
    let annotations: Vec<String> = annotations
        .filter(|(key, value)| key.starts_with(ANNOTATION) && !allowed(value))
        .map(|(key, value)| format!("{key}={value:?}"))
        .collect();
    if !annotations.is_empty() {
        setters.push(plural("annotation", annotations.len()));
    }
    let values: Vec<String> = values.into_iter().chain(annotations).collect();
    let reason = if values.len() == 1 { "forbidden AppArmor profile" } else { "forbidden AppArmor profiles" };
    let detail = format!("{} must not set AppArmor profile type to {}", setters.join(" and "), quoted(&values));
    if setters.is_empty() { None } else { found(reason, detail) }
}

/// The message for containers that add capabilities beyond those allowed.
fn forbidden_additions(pod: &Pod<'_>, allowed: &[&str]) -> Option<String> {
    let added = |container: &Value| -> Vec<String> {
        let names = list_at(container, "/securityContext/capabilities/add").iter().filter_map(Value::as_str);
        names.filter(|name| !allowed.contains(name)).map(str::to_owned).collect()
    };
    let containers = pod.bad(|container| !added(container).is_empty());
    let all: BTreeSet<String> = pod.containers().flat_map(added).collect();
    let who = named("container", &containers);
    let text = format!("{who} must not include {} in securityContext.capabilities.add", quoted(&all));
    (!containers.is_empty()).then_some(text)
}

fn added_capabilities(pod: &Pod<'_>) -> Option<Violation> {
    const ALLOWED: [&str; 13] = [
        "AUDIT_WRITE",
        "CHOWN",
        "DAC_OVERRIDE",
        "FOWNER",
        "FSETID",
        "KILL",
        "MKNOD",
        "NET_BIND_SERVICE",
        "SETFCAP",
        "SETGID",
        "SETPCAP",
        "SETUID",
        "SYS_CHROOT",
    ];
    found("non-default capabilities", forbidden_additions(pod, &ALLOWED)?)
}

fn host_namespaces(pod: &Pod<'_>) -> Option<Violation> {
    let shared =
        ["hostNetwork", "hostPID", "hostIPC"].into_iter().filter(|name| bool_at(pod.spec, &format!("/{name}")));
    let shared: Vec<String> = shared.map(|name| format!("{name}=true")).collect();
    if shared.is_empty() { None } else { found("host namespaces", shared.join(", ")) }
}

fn host_path_volumes(pod: &Pod<'_>) -> Option<Violation> {
    let volumes = list_at(pod.spec, "/volumes").iter().filter(|volume| volume.get("hostPath").is_some());
    let names: Vec<&str> = volumes.map(|volume| str_at(volume, "/name")).collect();
    if names.is_empty() { None } else { found("hostPath volumes", named("volume", &names)) }
}

/// `container "a" uses hostPort 80`.
fn uses(containers: &[&str], noun: &str, count: usize, values: &str) -> String {
    let verb = if containers.len() == 1 { "uses" } else { "use" };
    format!("{} {verb} {} {values}", named("container", containers), plural(noun, count))
}

fn host_ports(pod: &Pod<'_>) -> Option<Violation> {
    let ports = |container: &Value| -> Vec<String> {
        let ports = list_at(container, "/ports").iter().filter_map(|port| int_at(port, "/hostPort"));
        ports.filter(|port| *port != 0).map(|port| port.to_string()).collect()
    };
    let containers = pod.bad(|container| !ports(container).is_empty());
    let all: BTreeSet<String> = pod.containers().flat_map(ports).collect();
    let detail =
        uses(&containers, "hostPort", all.len(), &all.iter().map(String::as_str).collect::<Vec<_>>().join(", "));
    if containers.is_empty() { None } else { found("hostPort", detail) }
}

fn host_probes(pod: &Pod<'_>) -> Option<Violation> {
    const HANDLERS: [&str; 5] =
        ["livenessProbe", "readinessProbe", "startupProbe", "lifecycle/postStart", "lifecycle/preStop"];
    let hosts = |container: &Value| -> Vec<String> {
        let fields = HANDLERS.iter().flat_map(|handler| ["httpGet", "tcpSocket"].map(|kind| (handler, kind)));
        let hosts = fields.map(|(handler, kind)| str_at(container, &format!("/{handler}/{kind}/host")).to_owned());
        hosts.filter(|host| !matches!(host.as_str(), "" | "127.0.0.1" | "::1")).collect()
    };
    let containers = pod.bad(|container| !hosts(container).is_empty());
    let all: BTreeSet<String> = pod.containers().flat_map(hosts).collect();
    let noun = if all.len() == 1 { "hostProbeOrHostLifecycle" } else { "hostProbesOrHostLifecycle" };
    let detail = uses(&containers, noun, all.len(), &quoted(&all));
    if containers.is_empty() { None } else { found("hostProbesOrHostLifecycle", detail) }
}

fn privileged(pod: &Pod<'_>) -> Option<Violation> {
    let bad = pod.bad(|container| bool_at(container, "/securityContext/privileged"));
    let detail = format!("{} must not set securityContext.privileged=true", named("container", &bad));
    if bad.is_empty() { None } else { found("privileged", detail) }
}

fn proc_mount(pod: &Pod<'_>) -> Option<Violation> {
    let mount = |container: &Value| context(container, "procMount")?.as_str().map(str::to_owned);
    let forbidden = |container: &Value| mount(container).filter(|kind| kind != "Default");
    let containers = pod.bad(|container| forbidden(container).is_some());
    let all: BTreeSet<String> = pod.containers().filter_map(forbidden).collect();
    let detail =
        format!("{} must not set securityContext.procMount to {}", named("container", &containers), quoted(&all));
    if containers.is_empty() || pod.has_own_users() { None } else { found("procMount", detail) }
}

fn selinux(pod: &Pod<'_>) -> Option<Violation> {
    let minor = pod.minor;
    let is_bad = |kind: &str| match kind {
        "" | "container_t" | "container_init_t" | "container_kvm_t" => false,
        "container_engine_t" => minor < 31,
        _ => true,
    };
    let options = |holder: &Value| context(holder, "seLinuxOptions").cloned().unwrap_or_default();
    let sets = |holder: &Value, field: &str| !str_at(&options(holder), field).is_empty();
    let bad =
        |holder: &Value| is_bad(str_at(&options(holder), "/type")) || sets(holder, "/user") || sets(holder, "/role");
    let setters = setters(bad(pod.spec), &pod.bad(bad));
    let holders = || pod.containers().chain([pod.spec]);
    let types: BTreeSet<String> =
        holders().map(|holder| str_at(&options(holder), "/type").to_owned()).filter(|kind| is_bad(kind)).collect();
    let mut what = Vec::new();
    if !types.is_empty() {
        what.push(format!("{} {}", plural("type", types.len()), quoted(&types)));
    }
    for field in ["user", "role"] {
        if holders().any(|holder| sets(holder, &format!("/{field}"))) {
            what.push(format!("{field} may not be set"));
        }
    }
    let detail = format!("{} set forbidden securityContext.seLinuxOptions: {}", setters.join(" and "), what.join("; "));
    if setters.is_empty() { None } else { found("seLinuxOptions", detail) }
}

fn forbidden_seccomp(pod: &Pod<'_>) -> Option<Violation> {
    let (setters, values) = bad_settings(pod, "seccompProfile", "/type", |kind| !is_profile(kind));
    let who = setters.join(" and ");
    let detail = format!("{who} must not set securityContext.seccompProfile.type to {}", quoted(&values));
    if setters.is_empty() { None } else { found("seccompProfile", detail) }
}

fn sysctls(pod: &Pod<'_>) -> Option<Violation> {
    let minor = pod.minor;
    let is_safe = |name: &str| match name {
        "kernel.shm_rmid_forced"
        | "net.ipv4.ip_local_port_range"
        | "net.ipv4.tcp_syncookies"
        | "net.ipv4.ping_group_range"
        | "net.ipv4.ip_unprivileged_port_start" => true,
        "net.ipv4.ip_local_reserved_ports" => minor >= 27,
        "net.ipv4.tcp_keepalive_time"
        | "net.ipv4.tcp_fin_timeout"
        | "net.ipv4.tcp_keepalive_intvl"
        | "net.ipv4.tcp_keepalive_probes" => minor >= 29,
        "net.ipv4.tcp_rmem" | "net.ipv4.tcp_wmem" => minor >= 32,
        _ => false,
    };
    let names = list_at(pod.spec, "/securityContext/sysctls").iter().map(|entry| str_at(entry, "/name"));
    let forbidden: Vec<&str> = names.filter(|name| !is_safe(name)).collect();
    if forbidden.is_empty() { None } else { found("forbidden sysctls", forbidden.join(", ")) }
}

fn windows_host_process(pod: &Pod<'_>) -> Option<Violation> {
    let bad = |holder: &Value| bool_at(holder, "/securityContext/windowsOptions/hostProcess");
    let setters = setters(bad(pod.spec), &pod.bad(bad));
    let detail = format!("{} must not set securityContext.windowsOptions.hostProcess=true", setters.join(" and "));
    if setters.is_empty() { None } else { found("hostProcess", detail) }
}

fn privilege_escalation(pod: &Pod<'_>) -> Option<Violation> {
    let forbids = |container: &Value| context(container, "allowPrivilegeEscalation") == Some(&Value::Bool(false));
    let bad = pod.bad(|container| !forbids(container));
    let detail = format!("{} must set securityContext.allowPrivilegeEscalation=false", named("container", &bad));
    if bad.is_empty() || pod.is_for_windows() { None } else { found("allowPrivilegeEscalation != false", detail) }
}

fn unrestricted_capabilities(pod: &Pod<'_>) -> Option<Violation> {
    let drops_all = |container: &Value| {
        list_at(container, "/securityContext/capabilities/drop").iter().any(|name| name.as_str() == Some("ALL"))
    };
    let keep = pod.bad(|container| !drops_all(container));
    let mut details = Vec::new();
    if !keep.is_empty() {
        details.push(format!("{} must set securityContext.capabilities.drop=[\"ALL\"]", named("container", &keep)));
    }
    details.extend(forbidden_additions(pod, &["NET_BIND_SERVICE"]));
    if details.is_empty() || pod.is_for_windows() {
        return None;
    }
    found("unrestricted capabilities", details.join("; "))
}

fn volume_types(pod: &Pod<'_>) -> Option<Violation> {
    const ALLOWED: [&str; 8] =
        ["configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "persistentVolumeClaim", "projected", "secret"];
    let kind = |volume: &Value| -> String {
        let kinds = volume.as_object().into_iter().flatten().filter(|(key, value)| *key != "name" && !value.is_null());
        kinds.map(|(key, _)| key.clone()).next().unwrap_or_else(|| "unknown".to_owned())
    };
    let restricted = || list_at(pod.spec, "/volumes").iter().filter(|volume| !ALLOWED.contains(&kind(volume).as_str()));
    let names: Vec<&str> = restricted().map(|volume| str_at(volume, "/name")).collect();
    let kinds: BTreeSet<String> = restricted().map(kind).collect();
    let verb = if names.len() == 1 { "uses" } else { "use" };
    let noun = plural("restricted volume type", kinds.len());
    let detail = format!("{} {verb} {noun} {}", named("volume", &names), quoted(&kinds));
    if names.is_empty() { None } else { found("restricted volume types", detail) }
}

fn run_as_non_root(pod: &Pod<'_>) -> Option<Violation> {
    const REASON: &str = "runAsNonRoot != true";
    let set = |holder: &Value| context(holder, "runAsNonRoot").and_then(Value::as_bool);
    if pod.has_own_users() {
        return None;
    }
    let refusing = setters(set(pod.spec) == Some(false), &pod.bad(|container| set(container) == Some(false)));
    if !refusing.is_empty() {
        return found(REASON, format!("{} must not set securityContext.runAsNonRoot=false", refusing.join(" and ")));
    }
    let silent = pod.bad(|container| set(container).is_none());
    if silent.is_empty() || set(pod.spec) == Some(true) {
        return None;
    }
    found(REASON, format!("pod or {} must set securityContext.runAsNonRoot=true", named("container", &silent)))
}

fn run_as_user(pod: &Pod<'_>) -> Option<Violation> {
    let is_root = |holder: &Value| int_at(holder, "/securityContext/runAsUser") == Some(0);
    let setters = setters(is_root(pod.spec), &pod.bad(is_root));
    if setters.is_empty() || pod.has_own_users() {
        return None;
    }
    found("runAsUser=0", format!("{} must not set runAsUser=0", setters.join(" and ")))
}

fn seccomp(pod: &Pod<'_>) -> Option<Violation> {
    if pod.is_for_windows() {
        return None;
    }
    let silent = pod.bad(|container| context(container, "seccompProfile").is_none());
    forbidden_seccomp(pod).or_else(|| {
        if silent.is_empty() || context(pod.spec, "seccompProfile").is_some() {
            return None;
        }
        let who = named("container", &silent);
        let text = "must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\"";
        found("seccompProfile", format!("pod or {who} {text}"))
    })
}
