//! Errors in container commands: pods that wait forever at startup, and pods that are killed during shutdown.

use super::{Lint, Problem, Reference, missing_port};
use gauntlet_findings::built_in_check::{BuiltInCheck, SERVES, STARTS};
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_manifests::address::Address;
use gauntlet_manifests::hook::sleep;
use gauntlet_manifests::shell::{self, script};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{arguments, dns, is_tcp, list};
use regex::{Captures, Regex};
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::LazyLock;

findings! {
    NoGracePeriod = "no-grace-period"
        => "terminationGracePeriodSeconds is 0: its pods are killed while their Service still sends them requests";
    LongHook { container: String, seconds: u64, killed_after_seconds: u64 } = "long-hook"
        => format!(
            "the preStop hook of container {container} sleeps for {seconds} s, but its pods are killed after \
             {killed_after_seconds} s"
        );
}

/// Matches a reference to a variable: `$(NAME)` in Kubernetes, and `${NAME}` or `$NAME` in a shell.
static VARIABLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\$(?:\((\w+)\)|\{(\w+)\}|(\w+))").expect("it is a pattern"));

/// The DNS suffix for the pod's own namespace, as the Kubernetes documentation writes it.
pub(super) const OWN_NAMESPACE: &str =
    ".$(cat /var/run/secrets/kubernetes.io/serviceaccount/namespace).svc.cluster.local";

/// Keywords that may exit a loop, or the script, before the loop's condition holds.
const LOOP_EXITS: [&str; 11] =
    ["break", "exit", "return", "timeout", "kill", "exec", "eval", "trap", "alias", "$((", "++"];

/// A host name that a container waits for, with the port if it connects to one.
#[derive(Debug, PartialEq, Eq)]
struct Awaited {
    name: String,
    port: Option<u64>,
}

impl<'a> Lint<'a, '_> {
    /// Init containers that wait for a missing Service, or for a port that the Service lacks.
    pub(super) fn waits(&self, workload: &Workload<'a>) -> Vec<(BuiltInCheck, Problem)> {
        // With these settings a pod may resolve names other than those of Services, so a missing Service proves
        // nothing.
        let mut dns_settings = ["dnsConfig", "dnsPolicy", "hostAliases", "hostNetwork"].iter();
        if dns_settings.any(|key| !workload.spec()[*key].is_null()) {
            return vec![];
        }
        // A sidecar does not block other containers from starting.
        let blocking_containers =
            list(workload.spec(), "initContainers").filter(|container| container["restartPolicy"] != "Always");
        let problems = blocking_containers.flat_map(|container| {
            let container_name = container["name"].as_str().unwrap_or_default();
            awaited(container)
                .into_iter()
                .filter_map(move |awaited| self.never_answers(workload, container_name, &awaited))
        });
        problems.map(|problem| (STARTS, problem)).collect()
    }

    /// The problem of an init container that waits for a Service or a port that does not exist.
    fn never_answers(&self, workload: &Workload<'a>, container: &str, awaited: &Awaited) -> Option<Problem> {
        let name = awaited.name.as_str();
        let reference = Reference::InitContainer(container.to_owned());
        let Some(service) = self.manifests.find("Service", workload.namespace, name) else {
            return Some(self.missing(workload.manifest, reference, "Service", name));
        };
        let spec = &service.object["spec"];
        let port = awaited.port?;
        // Without a cluster IP, the name resolves to other addresses, where any port may be open.
        let has_address = spec["clusterIP"] != "None" && spec["type"] != "ExternalName";
        let has_port = list(spec, "ports").any(|known| is_tcp(known) && known["port"] == port);
        (has_address && !has_port).then(|| missing_port(reference, name.to_owned(), port.to_string()))
    }

    /// A zero grace period, or hooks that still sleep when it expires: in-flight requests are dropped.
    pub(super) fn hooks(&self, workload: &Workload<'a>) -> Vec<(BuiltInCheck, Problem)> {
        let grace_seconds = workload.spec()["terminationGracePeriodSeconds"].as_u64().unwrap_or(30);
        if workload.replicas() < 2 || self.manifests.services(workload).next().is_none() {
            return vec![];
        }
        if grace_seconds == 0 {
            return vec![(SERVES, Problem::new("", NoGracePeriod))];
        }
        let too_long = workload.containers().filter_map(|container| {
            // If the hook uses the `sleep` action, the API validates it.
            let seconds = sleep(&container["lifecycle"]["preStop"])?.seconds;
            let container = container["name"].as_str()?.to_owned();
            let about = container.clone();
            let kind = Finding::from(LongHook { container, seconds, killed_after_seconds: grace_seconds });
            (seconds >= grace_seconds).then(|| (SERVES, Problem::new(about, kind)))
        });
        too_long.collect()
    }
}

/// Unqualified host names that a container waits for indefinitely.
fn awaited(container: &Value) -> Vec<Awaited> {
    let Some(script) = script(&arguments(container).collect::<Vec<&str>>()) else { return vec![] };
    let literal =
        |variable: &Value| Some((variable["name"].as_str()?.to_owned(), variable["value"].as_str()?.to_owned()));
    let variables = list(container, "env").filter_map(literal).collect();
    let script = with_variables(&script.replace(OWN_NAMESPACE, ""), &variables);
    // Options such as `--connect-timeout` limit a single attempt, and do not end the loop.
    let without_timeout_options = script.replace("-timeout", "");
    // With a proxy variable such as `HTTP_PROXY`, the loop may end anyway: a proxy responds even for names that do not
    // exist.
    let is_proxy =
        |variable: &Value| variable["name"].as_str().is_some_and(|name| name.to_ascii_lowercase().ends_with("_proxy"));
    if LOOP_EXITS.iter().any(|end| without_timeout_options.contains(end)) || list(container, "env").any(is_proxy) {
        return vec![];
    }
    let tokens = shell::tokens(&script);
    shell::awaited(&tokens).iter().filter_map(|condition| target_of(condition)).collect()
}

/// Substitutes variables with plain values into the script, except those that the script sets.
pub(super) fn with_variables(script: &str, variables: &BTreeMap<String, String>) -> String {
    let value = |name: &str| {
        let value = variables.get(name)?;
        let is_plain = value.chars().all(|c| c.is_ascii_alphanumeric() || "-._:/@?=".contains(c));
        (is_plain && !script.contains(&format!("{name}="))).then(|| value.to_owned())
    };
    let filled_in = |found: &Captures<'_>| {
        let name = found.iter().skip(1).flatten().next();
        name.and_then(|name| value(name.as_str())).unwrap_or_else(|| found[0].to_owned())
    };
    VARIABLE.replace_all(script, filled_in).into_owned()
}

/// The host and port that a command such as `nc`, `curl` or `nslookup` tests. Returns `None` for any other command.
fn target_of(command: &[&str]) -> Option<Awaited> {
    let end = command.iter().position(|word| word.contains(['<', '>'])).unwrap_or(command.len());
    let (program, arguments) = command[..end].split_first()?;
    let (name, port) = match (*program, arguments) {
        ("nslookup", [name]) | ("getent", ["hosts", name]) => (*name, None),
        ("nc", _) => match operands(arguments, "zv", "w")?[..] {
            [name, port] => (name, Some(port.parse().ok()?)),
            _ => return None,
        },
        ("curl", _) => address(&operands(arguments, "sSfkLIiv", "om")?)?,
        ("wget", _) => address(&operands(arguments, "qSnv", "OTt")?)?,
        _ => return None,
    };
    (dns::is_label(name) && name != "localhost").then(|| Awaited { name: name.to_owned(), port })
}

/// The host and the port of the only URL.
fn address<'a>(operands: &[&'a str]) -> Option<(&'a str, Option<u64>)> {
    let [url] = operands else { return None };
    let address = Address::parse(url).filter(|address| matches!(address.scheme, None | Some("http" | "https")))?;
    Some((address.host, Some(address.port_or_default().unwrap_or(80).into())))
}

/// The non-option arguments. `flag_letters` lists option letters without a value, `value_letters` those with one.
/// Returns `None` for other options, which may change the target.
fn operands<'a>(arguments: &[&'a str], flag_letters: &str, value_letters: &str) -> Option<Vec<&'a str>> {
    const PLAIN: [&str; 8] =
        ["--fail", "--head", "--insecure", "--location", "--quiet", "--show-error", "--silent", "--spider"];
    const VALUED: [&str; 5] = ["--connect-timeout", "--max-time", "--output", "--timeout", "--tries"];
    let mut found = Vec::new();
    let mut rest = arguments.iter();
    while let Some(argument) = rest.next() {
        if argument.starts_with("--") {
            let name = argument.split('=').next()?;
            if !PLAIN.contains(&name) && !VALUED.contains(&name) {
                return None;
            }
            if VALUED.contains(&name) && name == *argument {
                rest.next()?;
            }
        } else if let Some(letters) = argument.strip_prefix('-') {
            let mut remaining_letters =
                letters.trim_start_matches(|letter: char| flag_letters.contains(letter)).chars();
            match remaining_letters.next() {
                Some(letter) if !value_letters.contains(letter) => return None,
                Some(_) if remaining_letters.next().is_none() => {
                    rest.next()?;
                }
                _ => {}
            }
        } else {
            found.push(*argument);
        }
    }
    Some(found)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_container_waits_for_a_name_where_nothing_else_ends_its_loop() {
        let documented = format!("until nslookup db{OWN_NAMESPACE}; do echo waiting; sleep 2; done");
        let env = json!([{"name": "DB_HOST", "value": "db"}, {"name": "DB_PORT", "value": "5432"}]);
        for (script, expected) in [
            ("until nslookup db; do sleep 2; done", vec![("db", None)]),
            (documented.as_str(), vec![("db", None)]),
            ("until nc -z -w 2 db 5432 >/dev/null 2>&1; do sleep 1; done", vec![("db", Some(5432))]),
            (
                "while ! nc -zvw2 db 5432; do sleep 1; done; until getent hosts mq; do :; done",
                vec![("db", Some(5432)), ("mq", None)],
            ),
            ("while ! curl -s http://orders:8080/health; do sleep 1; done", vec![("orders", Some(8080))]),
            ("until curl -sfo /dev/null --connect-timeout 2 https://orders; do :; done", vec![("orders", Some(443))]),
            ("until wget -qO- -T 2 orders/health; do sleep 1; done", vec![("orders", Some(80))]),
            ("until curl -x proxy:3128 http://orders; do sleep 1; done", vec![]),
            ("until nc -z $DB_HOST ${DB_PORT}; do sleep 1; done", vec![("db", Some(5432))]),
            ("until nc -z \"$(DB_HOST)\" $DB_PORT; do sleep 1; done", vec![("db", Some(5432))]),
            ("DB_HOST=other; until nc -z $DB_HOST 5432; do sleep 1; done", vec![]),
            ("# until nc -z db 5432; do sleep 1; done\necho hi", vec![]),
            ("echo 'until nc -z db 5432; do sleep 1; done'", vec![]),
            ("if [ -n \"$X\" ]; then until nc -z db 5432; do sleep 1; done; fi", vec![]),
            ("case $X in y) until nc -z db 5432; do sleep 1; done;; esac", vec![]),
            ("w() { until nc -z db 5432; do sleep 1; done; }\necho hi", vec![]),
            ("until nc -z db 5432; do sleep 1; done & echo hi", vec![]),
            ("until nslookup $HOST; do sleep 2; done", vec![]),
            ("until nslookup db-$STAGE; do sleep 2; done", vec![]),
            ("until nslookup db.example.com; do sleep 2; done", vec![]),
            ("until nc -z localhost 5432; do sleep 2; done", vec![]),
            ("until nslookup db || test -e /skip; do sleep 2; done", vec![]),
            ("until nslookup db; do n=$((n+1)); [ $n -gt 9 ] && break; done", vec![]),
            ("timeout 60 sh -c 'until nslookup db; do sleep 1; done'", vec![]),
            ("nslookup db", vec![]),
        ] {
            let container = json!({"command": ["sh", "-c"], "args": [script], "env": env});
            let awaited = awaited(&container);
            let awaited: Vec<(&str, Option<u64>)> =
                awaited.iter().map(|target| (target.name.as_str(), target.port)).collect();
            assert_eq!(awaited, expected, "{script}");
        }
    }
}
