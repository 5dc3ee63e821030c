//! Defaults that follow from other parts of a contract, or from its manifests.
//!
//! If a contract uses a namespace that it does not list under `prerequisites`, the namespace is added to that list. A
//! run creates every namespace in the list, and refuses an existing cluster that already has one of them.

use super::model::Contract;
use super::reference::Ref;
use gauntlet_findings::suggest;
use gauntlet_manifests::yaml::Located;
use gauntlet_manifests::{EVERYWHERE, Manifest, Manifests};
use serde_json::Value;

/// The default of `document`: the contract file itself.
const OWN_DOCUMENT: &str = "system.yaml";

impl Contract {
    /// Fills in what the file leaves out.
    pub(super) fn fill_defaults(&mut self) {
        set_if_empty(&mut self.title, &self.name.value);
        set_if_empty(&mut self.document, OWN_DOCUMENT);
        for promise in &mut self.promises {
            set_if_empty(&mut promise.reference, &self.document);
        }
        if let Some(network) = &mut self.network {
            for row in network.ingress.iter_mut().chain(&mut network.egress).chain(&mut network.open) {
                let ends = row.ends();
                set_if_empty(&mut row.reference, &ends);
            }
        }
        if self.overlays.len() == 1 {
            self.overlays.values_mut().for_each(|overlay| overlay.default = true);
        }
        // A name that is one typo away from a listed namespace is not added, so that validation reports it.
        let listed: Vec<&str> = self.prerequisites.namespaces.iter().map(|name| name.as_str()).collect();
        let named = self.named_namespaces().filter(|name| suggest::misspelt(name, &listed).is_none());
        self.add_namespaces(named.cloned().collect());
    }

    /// Adds the namespaces that these objects are in or define. Namespaces that every cluster has, such as `default`,
    /// are added only if workloads run there.
    pub fn add_namespaces_of(&mut self, objects: &[Value]) {
        let all = Manifest::rendered(objects);
        let manifests = Manifests::new(&all);
        let foreign = manifests.foreign_namespaces().into_keys().filter(|name| !EVERYWHERE.contains(name));
        let names = manifests.namespaces().into_iter().chain(foreign);
        self.add_namespaces(names.map(|name| Located::nowhere(name.to_owned())).collect());
    }

    fn add_namespaces(&mut self, names: Vec<Ref>) {
        let namespaces = &mut self.prerequisites.namespaces;
        for name in names {
            if !namespaces.iter().any(|known| known.value == name.value) {
                namespaces.push(name);
            }
        }
    }

    /// The namespaces that the contract names for its workloads, prerequisites, overlays and sections. The namespaces
    /// of network peers are left out, since peers are not part of the system.
    pub(super) fn named_namespaces(&self) -> impl Iterator<Item = &Ref> {
        let prerequisites = &self.prerequisites;
        (self.workloads.iter().map(|x| &x.namespace))
            .chain(prerequisites.certificates.iter().map(|x| &x.namespace))
            .chain(prerequisites.secrets.iter().map(|x| &x.namespace))
            .chain(prerequisites.pvcs.iter().map(|x| &x.namespace))
            .chain(self.overlays.values().filter_map(|x| x.namespace.as_ref()))
            .chain(&self.sections.namespaces)
    }
}

fn set_if_empty(text: &mut String, default: &str) {
    if text.is_empty() {
        default.clone_into(text);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::yaml;

    const SMALLEST: &str =
        "name: shop\noverlays: {production: {path: web.yaml}}\npromises: [{id: two, says: Two run}]\n";

    fn parsed(more: &str) -> Result<Contract, String> {
        Contract::parse("system.yaml", &format!("{SMALLEST}{more}")).map_err(|problems| problems.to_string())
    }

    fn namespaces(contract: &Contract) -> Vec<&str> {
        contract.prerequisites.namespaces.iter().map(|name| name.as_str()).collect()
    }

    fn web(keys: &str) -> String {
        format!("workloads: [{{name: web, kind: Deployment, labels: {{app: web}}, {keys}}}]\n")
    }

    fn deployment(metadata: &str, replicas: u32) -> String {
        format!(
            "{{apiVersion: apps/v1, kind: Deployment, metadata: {{{metadata}}}, spec: {{replicas: {replicas}, \
             template: {{metadata: {{labels: {{app: web}}}}, spec: {{containers: [{{name: web, image: web}}]}}}}}}}}"
        )
    }

    #[test]
    fn a_name_an_overlay_and_a_promise_are_a_contract() {
        let contract = parsed("").unwrap();
        assert_eq!(contract.for_overlay(None).unwrap().overlay_name, "production");
        assert_eq!((contract.title.as_str(), contract.promises[0].reference.as_str()), ("shop", "system.yaml"));
        assert_eq!(parsed("document: guide").unwrap().promises[0].reference, "guide");
    }

    #[test]
    fn namespaces_of_entries_need_not_be_listed() {
        let listed = "prerequisites: {namespaces: [shop]}\n";
        let secret = "prerequisites: {secrets: [{name: a, namespace: keys, values: {}}]}\n";
        let peer = "network: {promise: two, peers: [{name: prometheus, namespace: monitoring}]}\n";
        for (more, expected) in [
            (web("replicas: 2"), &["default"][..]),
            (web("namespace: shop"), &["shop"]),
            (web("namespace: shop") + listed, &["shop"]),
            (web("namespace: default") + listed, &["shop", "default"]),
            (web("namespace: shop") + secret, &["shop", "keys"]),
            (peer.to_owned(), &[]),
        ] {
            assert_eq!(namespaces(&parsed(&more).unwrap()), expected, "{more}");
        }
    }

    #[test]
    fn a_misspelt_or_invalid_namespace_is_refused() {
        for (namespace, expected) in [
            ("shpo", "no namespace is called `shpo`\nhint: did you mean `shop`?"),
            ("My_Shop", "is not a valid namespace name"),
        ] {
            let more = web(&format!("namespace: {namespace}")) + "prerequisites: {namespaces: [shop]}";
            let problems = parsed(&more).unwrap_err();
            assert!(problems.starts_with("system.yaml:4:") && problems.contains(expected), "{problems}");
        }
    }

    #[test]
    fn namespaces_of_manifests_need_not_be_listed() {
        let role = |namespace: &str| format!("{{kind: Role, metadata: {{name: a, namespace: {namespace}}}}}");
        for (object, expected) in [
            (deployment("name: web", 1), &["default"][..]),
            (deployment("name: web, namespace: shop", 1), &["shop"]),
            ("{kind: Namespace, metadata: {name: shop}}".to_owned(), &["shop"]),
            (role("monitoring"), &["monitoring"]),
            (role("kube-system"), &[]),
        ] {
            let mut contract = parsed("").unwrap();
            contract.add_namespaces_of(&yaml::parse_all("web.yaml", &object).unwrap());
            assert_eq!(namespaces(&contract), expected, "{object}");
        }
    }
}
