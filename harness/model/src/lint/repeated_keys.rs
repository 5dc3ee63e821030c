//! Entries that a pod lists twice. The API server accepts them in a new object, but server-side apply refuses them, and
//! Helm installs with server-side apply.

use super::{LintFinding, Problem};
use gauntlet_findings::built_in_check::ACCEPTED;
use gauntlet_findings::findings;
use gauntlet_manifests::pod_template::Place;
use gauntlet_manifests::{Manifest, list, protocol};
use serde_json::Value;
use std::collections::BTreeSet;

findings! {
    ListedTwice { entry: String } = "listed-twice"
        => format!("{entry} is listed twice, which Helm's server-side apply refuses; remove one");
}

/// The findings in the objects of a chart.
pub fn repeated_keys<'a>(manifests: impl IntoIterator<Item = &'a Manifest>) -> Vec<LintFinding<'a>> {
    let mut found = Vec::new();
    for manifest in manifests {
        let Some(place) = Place::find(&manifest.object, &Place::ALL) else { continue };
        for entry in repeated(&place.template(&manifest.object)["spec"]) {
            let problem = Problem::new(entry.clone(), ListedTwice { entry });
            found.push(LintFinding { breaks: ACCEPTED, manifest, problem });
        }
    }
    found
}

/// Describes each entry of a pod's lists that has the key of an earlier one.
fn repeated(pod: &Value) -> BTreeSet<String> {
    let text = |entry: &Value, key: &str| entry[key].as_str().unwrap_or_default().to_owned();
    let mut entries = Vec::new();
    entries.extend(list(pod, "imagePullSecrets").map(|secret| format!("the pull Secret {}", text(secret, "name"))));
    entries.extend(list(pod, "hostAliases").map(|alias| format!("the host alias for {}", text(alias, "ip"))));
    for container in list(pod, "initContainers").chain(list(pod, "containers")) {
        let name = text(container, "name");
        for variable in list(container, "env") {
            entries.push(format!("the variable {} of container {name}", text(variable, "name")));
        }
        for port in list(container, "ports") {
            entries.push(format!("the port {}/{} of container {name}", port["containerPort"], protocol(port)));
        }
    }
    let mut seen = BTreeSet::new();
    entries.into_iter().filter(|entry| !seen.insert(entry.clone())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::yaml;

    #[test]
    fn an_entry_repeats_only_within_its_container_and_protocol() {
        for (containers, expected) in [
            ("{name: a, env: [{name: MODE}, {name: X}, {name: MODE}]}", Some("the variable MODE of container a")),
            ("{name: a, env: [{name: MODE}]}, {name: b, env: [{name: MODE}]}", None),
            (
                "{name: a, ports: [{containerPort: 53}, {containerPort: 53, protocol: TCP}]}",
                Some("the port 53/TCP of container a"),
            ),
            ("{name: a, ports: [{containerPort: 53}, {containerPort: 53, protocol: UDP}]}", None),
        ] {
            let pod: Value = yaml::parse("pod", &format!("containers: [{containers}]")).unwrap();
            assert_eq!(repeated(&pod).first().map(String::as_str), expected);
        }
    }
}
