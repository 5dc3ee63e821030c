//! Suggests `--namespace` when objects that set no namespace refer to objects that do set one.

use gauntlet_model::lint::Problem;
use std::collections::BTreeMap;

/// Suggests the `--namespace` that resolves the most problems; `None` if no problem is caused by a missing namespace.
pub fn suggested<'a>(problems: impl Iterator<Item = &'a Problem>) -> Option<&'a str> {
    let mut count: BTreeMap<&str, usize> = BTreeMap::new();
    for namespace in problems.filter_map(Problem::namespace) {
        *count.entry(namespace).or_default() += 1;
    }
    count.into_iter().max_by_key(|(_, problems)| *problems).map(|(namespace, _)| namespace)
}

/// Formats the result of [`suggested`] as a sentence.
pub fn advice<'a>(problems: impl Iterator<Item = &'a Problem>) -> Option<String> {
    suggested(problems).map(namespace_advice)
}

/// Advises `--namespace` for objects that set none.
pub fn namespace_advice(namespace: &str) -> String {
    format!("`--namespace {namespace}` puts objects without a namespace there")
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::namespace::with_default_namespace;
    use gauntlet_manifests::{Manifest, Manifests};
    use serde_json::{Value, json};

    fn manifest(object: Value) -> Manifest {
        Manifest { object, file: "f".to_owned() }
    }

    /// Uses a Deployment without a namespace whose ConfigMap has one.
    #[test]
    fn the_option_is_advised_where_it_helps_and_only_there() {
        let all = || {
            let pod = json!({"containers": [{"name": "web", "envFrom": [{"configMapRef": {"name": "settings"}}]}]});
            let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": pod});
            let web = json!({
                "apiVersion": "apps/v1",
                "kind": "Deployment",
                "metadata": {"name": "web"},
                "spec": {"template": template},
            });
            let metadata = json!({"name": "settings", "namespace": "shop"});
            vec![manifest(web), manifest(json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}))]
        };
        let advised = |namespace: Option<&str>| {
            let manifests = with_default_namespace(all(), namespace);
            let errors = gauntlet_model::lint::errors(&Manifests::new(&manifests));
            advice(errors.iter().map(|error| &error.problem))
        };
        let expected = "`--namespace shop` puts objects without a namespace there";
        assert_eq!([None, Some("shop"), Some("other")].map(advised), [Some(expected.to_owned()), None, None]);
    }
}
