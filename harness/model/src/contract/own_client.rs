//! The user's own clients: programs that write and read records when Gauntlet's agent asks them to.

use super::check::Validation;
use super::records::VISIBLE_AT_THE_LATEST;
use super::reference::{OverlayFilter, Ref, exists};
use super::section::{Entry, SectionEntry};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::yaml::Located;
use gauntlet_manifests::{dns, list};
use serde::Deserialize;
use serde_json::{Value, json};

/// The container fields that a client may set. Other fields are of no use, since the client's pod has none of the
/// system's volumes.
const CONTAINER_FIELDS: [&str; 9] =
    ["image", "imagePullPolicy", "command", "args", "workingDir", "env", "envFrom", "resources", "securityContext"];

/// A program in any language that reads requests from standard input, and responds on standard output.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct OwnClient {
    /// The name in reports.
    pub name: Located<String>,
    /// The workload that the client connects to. Outages of the client are tolerated during faults of this workload.
    /// Secrets, ConfigMaps and short host names are those of its namespace.
    pub workload: Ref,
    /// The container as in a pod, without a name: `image`, `command`, and fields such as `env` and `resources`.
    pub container: Value,
    /// How long after its acknowledgement a write may become visible, up to 30 s.
    #[serde(default)]
    pub visible_within: HumanDuration,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

impl OwnClient {
    /// The program and its arguments.
    pub fn command(&self) -> impl Iterator<Item = &Value> {
        list(&self.container, "command").chain(list(&self.container, "args"))
    }

    /// The spec of a pod with only this container.
    pub fn pod_spec(&self) -> Value {
        json!({"containers": [self.container]})
    }

    fn validate_name(&self, validation: &mut Validation<'_>) {
        let contract = validation.contract;
        let are_both_in =
            |other: &Self, overlay: &str| exists(&self.overlays, overlay) && exists(&other.overlays, overlay);
        let shares_an_overlay = |other: &&Self| {
            !std::ptr::eq(*other, self) && contract.overlays.keys().any(|overlay| are_both_in(other, overlay))
        };
        let mut taken = (contract.entries::<Self>().iter().filter(shares_an_overlay).map(|client| &client.name))
            .chain(contract.stores.iter().map(|store| &store.name))
            .chain(contract.pipelines.iter().map(|pipeline| &pipeline.name))
            .chain(contract.records.iter().map(|records| &records.name));
        let name = self.name.as_str();
        if name == "services" || taken.any(|other| other.value == name) {
            validation.add(&self.name, format!("another client is called `{name}`: choose another name"));
        }
        if !dns::is_label(name) {
            let hint = "use lower-case letters, digits and inner dashes, at most 63 characters";
            validation.add_hinted(&self.name, format!("{name:?} is not a valid pod name in Kubernetes"), hint);
        }
    }

    fn validate_container(&self, validation: &mut Validation<'_>) {
        let container = &self.container;
        if container["image"].as_str().is_none_or(str::is_empty) {
            validation.add(&self.name, "`container` needs an `image`");
        }
        if list(container, "command").next().is_none() || !self.command().all(Value::is_string) {
            let hint = "Gauntlet starts the program itself, and does not know the entrypoint of the image";
            validation.add_hinted(&self.name, "`container` needs a `command`, which is a list of strings", hint);
        }
        for (field, value) in container.as_object().into_iter().flatten() {
            if !CONTAINER_FIELDS.contains(&field.as_str()) {
                let hint = format!("it may have {}", CONTAINER_FIELDS.join(", "));
                validation.add_hinted(&self.name, format!("the container of a client has no field `{field}`"), hint);
            } else if ["args", "env", "envFrom"].contains(&field.as_str()) && !value.is_array() {
                validation.add(&self.name, format!("`{field}` of `container` is a list, as in a pod"));
            }
        }
    }
}

impl SectionEntry for OwnClient {
    const KEY: &'static str = "clients";
    const DESCRIPTION: &'static str = "Your own clients, which write during every experiment and read back.";
}

impl Entry for OwnClient {
    fn promise(&self) -> Option<&Ref> {
        None
    }

    fn overlays(&self) -> &OverlayFilter {
        &self.overlays
    }

    fn validate(&self, validation: &mut Validation<'_>) {
        self.validate_name(validation);
        self.validate_container(validation);
        if self.visible_within > VISIBLE_AT_THE_LATEST {
            validation.add(&self.name, format!("visibleWithin is more than {VISIBLE_AT_THE_LATEST}"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Contract;
    use crate::contract::section::Section;

    #[test]
    fn a_client_that_cannot_be_started_is_refused() {
        const GOOD: &str = "{name: a, workload: db, container: {image: i, command: [c]}}";
        for (entries, expected) in [
            (GOOD.to_owned(), ""),
            (format!("{GOOD}, {GOOD}"), "another client is called `a`"),
            (GOOD.replace("name: a", "name: A"), "not a valid pod name"),
            (GOOD.replace("image: i, ", ""), "needs an `image`"),
            (GOOD.replace("command", "args"), "needs a `command`"),
            (GOOD.replace("[c]", "[c], env: {A: b}"), "`env` of `container` is a list"),
            (GOOD.replace("[c]", "[c], volumeMounts: []"), "has no field `volumeMounts`"),
        ] {
            let text = format!("name: a\noverlays: {{a: {{path: a}}}}\nclients: [{entries}]");
            let parsed = Contract::parse_with("system.yaml", &text, &[Section::new::<OwnClient>()]);
            let problems = parsed.err().map(|problems| problems.to_string()).unwrap_or_default();
            assert!(problems.contains(expected) && problems.is_empty() == expected.is_empty(), "{entries}: {problems}");
        }
    }
}
