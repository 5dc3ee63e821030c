//! Services that send requests to pods or ports that are probably not meant to get them.
//! Containers need not declare their ports, so these are warnings.

use super::{Lint, Problem};
use gauntlet_findings::built_in_check::{ANSWERS, BuiltInCheck};
use gauntlet_findings::findings;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, is_tcp, list, target_port};
use serde_json::{Value, json};

findings! {
    SelectsOtherRelease { workload: String, release: String, label: String } = "selects-other-release"
        => format!("it also selects the pods of {workload}, of the release {release}: add {label} to its selector");
    SelectsUnrelatedWorkload { workload: String } = "selects-unrelated-workload"
        => format!(
            "it also selects the pods of {workload}, which declare none of its ports and get a share of its connections"
        );
    SendsToOtherPort { port: u16, declared: u16 } = "sends-to-other-port"
        => format!(
            "it targets port {port}, which its pods do not declare; they declare {declared}, which no Service targets"
        );
}

/// The labels that name an object's release.
const RELEASE_LABELS: [&str; 2] = ["app.kubernetes.io/instance", "release"];

impl<'a> Lint<'a, '_> {
    pub(super) fn backends(&self, service: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let spec = &service.object["spec"];
        // Clients of a headless Service choose the pod and the port.
        if spec["clusterIP"] == "None" || spec["selector"].as_object().is_none_or(serde_json::Map::is_empty) {
            return vec![];
        }
        let selector = json!({"matchLabels": spec["selector"]});
        let selected = self.manifests.selected(service.namespace(), &selector);
        let selected: Vec<&Workload<'a>> = selected.filter(|workload| workload.initial_replicas() > 0).collect();
        // A named target port leads only to the pods that declare the name, so only numeric ports are checked.
        let numbers = list(spec, "ports").filter(|port| is_tcp(port)).filter_map(|port| target_port(port).as_u64());
        let ports: Vec<u16> = numbers.filter_map(|port| u16::try_from(port).ok()).collect();
        let others = [other_release(service, &selected), unrelated_workload(&selected, &ports)].into_iter().flatten();
        let problems = others.chain(ports.iter().filter_map(|port| self.other_port(spec, &selected, *port)));
        problems.map(|problem| (ANSWERS, problem)).collect()
    }

    /// Reports a Service whose target port is probably wrong. Two things must hold: neither the pods nor their
    /// ConfigMaps mention the target port, and the pods declare a likelier port to which no Service sends. A port is
    /// likelier if it is the pods' only port, or if it has the name or number of the Service's port.
    fn other_port(&self, spec: &Value, selected: &[&Workload<'a>], port: u16) -> Option<Problem> {
        let mentions_port = |workload: &&Workload<'a>| {
            let needs = workload.needs();
            let mut maps = needs.iter().flat_map(|need| self.manifests.named("ConfigMap", need.name));
            mentions(workload.spec(), port) || maps.any(|map| mentions(&map.object["data"], port))
        };
        let workload = selected.first().filter(|_| !selected.iter().any(mentions_port))?;
        let targeted_ports = self.manifests.sent_ports(workload);
        let port_entry = list(spec, "ports").find(|service_port| *target_port(service_port) == port)?;
        let listed = workload.listed_ports();
        let is_only_port = listed.len() == 1 && list(spec, "ports").count() == 1;
        let is_for_clients = |name: &str| !["health", "metric", "probe", "prom"].iter().any(|word| name.contains(word));
        let is_intended_port = |name: &str, number: u16| {
            port_entry["name"] == name || port_entry["port"] == number || (is_only_port && is_for_clients(name))
        };
        let (_, declared) = listed
            .into_iter()
            .find(|(name, number)| is_intended_port(name, *number) && !targeted_ports.contains(number))?;
        Some(Problem::warning(port.to_string(), SendsToOtherPort { port, declared }))
    }
}

fn kind_and_name(workload: &Workload<'_>) -> String {
    format!("{} {}", workload.kind, workload.name)
}

fn mentions(value: &Value, port: u16) -> bool {
    value.to_string().split(|letter: char| !letter.is_ascii_digit()).any(|number| number.parse() == Ok(port))
}

/// Reports a Service that selects workloads of both its own release and another release. A Service without a release
/// label belongs to the release of the workload with the same name.
fn other_release(service: &Manifest, selected: &[&Workload<'_>]) -> Option<Problem> {
    RELEASE_LABELS.into_iter().find_map(|label| {
        let release_label =
            |manifest: &Manifest| manifest.object["metadata"]["labels"][label].as_str().map(str::to_owned);
        let release_of = |workload: &Workload<'_>| {
            release_label(workload.manifest).or_else(|| workload.labels().get(label).map(|value| (*value).to_owned()))
        };
        // Do not take the Service's release from a workload's `release` label: if only pods have that label, it often
        // distinguishes a canary from the stable version.
        let same_name = selected.iter().find(|workload| workload.name == service.name() && label == RELEASE_LABELS[0]);
        let service_release = release_label(service).or_else(|| release_of(same_name?))?;
        let releases = || selected.iter().filter_map(|workload| Some((kind_and_name(workload), release_of(workload)?)));
        let (workload, release) = releases()
            .find(|(_, release)| *release != service_release)
            .filter(|_| releases().any(|(_, release)| release == service_release))?;
        Some(Problem::warning(label, SelectsOtherRelease { workload, release, label: label.to_owned() }))
    })
}

/// Reports a workload that the Service probably selects by accident. Such a workload does not use the Service's target
/// ports, and runs a different program than the selected workload that does use them.
fn unrelated_workload(selected: &[&Workload<'_>], ports: &[u16]) -> Option<Problem> {
    let declares = |workload: &Workload<'_>| {
        workload
            .listed_ports()
            .into_iter()
            .map(|(_, port)| port)
            .chain(workload.probed_ports())
            .any(|port| ports.contains(&port))
    };
    let server = selected.iter().find(|workload| workload.is_serving() && declares(workload))?;
    let runs_other_program = |workload: &Workload<'_>| {
        !workload.is_serving() || !workload.listed_ports().is_empty() || workload.commands() != server.commands()
    };
    let workload = kind_and_name(selected.iter().find(|workload| !declares(workload) && runs_other_program(workload))?);
    Some(Problem::warning(workload.clone(), SelectsUnrelatedWorkload { workload }))
}

#[cfg(test)]
mod tests {
    use crate::lint::tests::warned;
    use serde_json::{Value, json};

    fn workload(kind: &str, name: &str, release: &str, container: &Value) -> Value {
        let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}});
        json!({
            "kind": kind,
            "metadata": {"name": name, "labels": {"release": release}},
            "spec": {"template": template},
        })
    }

    #[test]
    fn a_service_leads_only_to_its_own_servers_and_their_ports() {
        let server = json!({"ports": [{"name": "http", "containerPort": 8080}], "args": ["--debug=:6060"]});
        let job = workload("Job", "migrate", "one", &json!({}));
        for (target, other, expected) in [
            (json!(8080), workload("Deployment", "canary", "one", &server), None),
            (json!(6060), workload("Deployment", "canary", "one", &server), None),
            (json!(80), workload("Deployment", "canary", "one", &server), Some("targets port 80")),
            (json!(8080), workload("Deployment", "other", "two", &server), Some("of the release two")),
            (json!(8080), job.clone(), Some("Job migrate")),
            (json!("http"), job, None),
        ] {
            let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": target}]});
            let service =
                json!({"kind": "Service", "metadata": {"name": "web", "labels": {"release": "one"}}, "spec": spec});
            let web = workload("Deployment", "web", "one", &server);
            let warnings = warned(&format!("{service}\n---\n{web}\n---\n{other}")).concat();
            assert!(expected.map_or(warnings.is_empty(), |text| warnings.contains(text)), "{target}: {warnings}");
        }
    }

    #[test]
    fn a_service_without_labels_belongs_to_the_release_of_the_workload_with_its_name() {
        for (label, other, is_warned) in [
            ("app.kubernetes.io/instance", "two", true),
            ("app.kubernetes.io/instance", "one", false),
            ("release", "canary", false),
        ] {
            let workload = |name: &str, release: &str| {
                let template =
                    json!({"metadata": {"labels": {"app": "web", label: release}}, "spec": {"containers": [{}]}});
                json!({"kind": "Deployment", "metadata": {"name": name}, "spec": {"template": template}})
            };
            let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 80}]});
            let service = json!({"kind": "Service", "metadata": {"name": "web"}, "spec": spec});
            let warnings =
                warned(&format!("{service}\n---\n{}\n---\n{}", workload("web", "one"), workload("b", other)));
            assert_eq!(warnings.concat().contains("Deployment b, of the release"), is_warned, "{label} {other}");
        }
    }
}
