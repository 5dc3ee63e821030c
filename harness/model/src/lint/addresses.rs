//! Per-pod DNS names: pods of a StatefulSet have them only if its governing Service exists.

use super::{Lint, Problem, Reference};
use gauntlet_findings::built_in_check::{BuiltInCheck, REFERS};
use gauntlet_manifests::Manifest;
use gauntlet_manifests::workload::Workload;
use regex::{Regex, escape};

impl<'a> Lint<'a, '_> {
    /// Reports a StatefulSet whose `serviceName` names a missing Service. Many charts have this flaw without harm, so
    /// it is reported only if the manifests use the pods' DNS names.
    pub(super) fn governing_service(&self, stateful_set: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let governing = stateful_set.object["spec"]["serviceName"]
            .as_str()
            .filter(|name| !name.is_empty() && !self.manifests.has("Service", stateful_set.namespace(), name));
        let Some((governing, workload)) = governing.zip(Workload::from_manifest(stateful_set)) else { return vec![] };
        let services = self.manifests.services(&workload).map(Manifest::name).chain([governing]);
        let Some(pod_name_pattern) = names_of_pods(stateful_set.name(), &services.collect::<Vec<&str>>()) else {
            return vec![];
        };
        let used = self.manifests.all.iter().filter(|manifest| manifest.namespace() == stateful_set.namespace());
        let mut texts = used.map(|manifest| manifest.object.to_string().replace("\\n", "\n"));
        let used = texts.find_map(|text| Some(pod_name_pattern.captures(&text)?[1].to_owned()));
        let missing = |name: String| self.missing(stateful_set, Reference::PodName(name), "Service", governing);
        used.map(|name| (REFERS, missing(name))).into_iter().collect()
    }
}

/// A pattern for the DNS names of a StatefulSet's pods within these Services, such as `db-0.db` or `$(POD_NAME).db`.
fn names_of_pods(set: &str, services: &[&str]) -> Option<Regex> {
    const POD_NAME_VARIABLE: &str = r"\$[({]?(?:HOSTNAME|POD_NAME|hostname)[)}]?";
    let services: Vec<String> = services.iter().map(|name| escape(name)).collect();
    let set = escape(set);
    let services = services.join("|");
    Regex::new(&format!(r"(?:^|[^\w.-])((?:{set}-\d+|{POD_NAME_VARIABLE})\.(?:{services}))(?:[^\w-]|$)")).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_pod_dns_names_match() {
        let names = names_of_pods("db", &["db", "db-headless"]).unwrap();
        for (text, expected) in [
            ("redis://db-0.db:6379", Some("db-0.db")),
            ("db-0.db-headless.shop.svc.cluster.local", Some("db-0.db-headless")),
            ("--announce=$(POD_NAME).db-headless", Some("$(POD_NAME).db-headless")),
            ("exec server --host ${HOSTNAME}.db", Some("${HOSTNAME}.db")),
            ("my-db-0.db", None),
            ("db-0.dbs", None),
            ("db-0.log", None),
            ("db-0", None),
            ("db.shop.svc", None),
        ] {
            assert_eq!(names.captures(text).map(|found| found[1].to_owned()).as_deref(), expected, "{text}");
        }
    }
}
