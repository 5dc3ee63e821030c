//! Finds the user and group ids that pods need. A rootless cluster can map only a limited number of ids into its user
//! namespace, so it must be told which ids to map.

use gauntlet_cluster::images::containers;
use gauntlet_embedded::{Config, preflight};
use gauntlet_findings::Error;
use gauntlet_manifests::pod_template::spec_path;
use serde_json::Value;
use std::collections::BTreeSet;

/// The highest id that is mapped by default. Higher ids must be listed in [`Config::ids`].
pub const USUAL: u32 = 65_535;

/// Keywords of lines that name a user or group, such as `chown 100000 /data`, `PUID=100000` and `setpriv --reuid
/// 100000`.
const ID_KEYWORDS: [&str; 10] =
    ["uid", "gid", "chown", "chgrp", "gosu", "su-exec", "adduser", "addgroup", "useradd", "groupadd"];

/// Configures the ids that the cluster's pods need.
///
/// # Errors
/// The cluster cannot map all ids that the security contexts request.
pub fn configure(config: &mut Config, objects: &[Value]) -> Result<(), Error> {
    let ids = objects.iter().flat_map(declared_ids).filter_map(|(_, id)| u32::try_from(id).ok());
    let declared: BTreeSet<u32> = ids.collect();
    // Scripts may switch to ids that no security context declares, so first try to map every number that may be an id.
    // If those are too many, map only the declared ids.
    config.ids = declared.iter().copied().chain(objects.iter().flat_map(mentioned_ids)).collect();
    if preflight::has_ids(config) {
        return Ok(());
    }
    config.ids = declared.into_iter().collect();
    if preflight::has_ids(config) {
        return Ok(());
    }
    unmappable_id_error(objects, preflight::highest_ids()).map_or(Ok(()), Err)
}

/// Ids above [`USUAL`] that appear in commands, environment variables and ConfigMaps.
fn mentioned_ids(object: &Value) -> BTreeSet<u32> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let container_texts = |container: &Value| {
        let arguments = ["command", "args"].into_iter().filter_map(|list| container[list].as_array()).flatten();
        let command = arguments.map(text).collect::<Vec<String>>().join(" ");
        let variables = container["env"].as_array().into_iter().flatten();
        let variables = variables.map(|variable| format!("{}={}", text(&variable["name"]), text(&variable["value"])));
        variables.chain([command]).collect::<Vec<String>>()
    };
    let data = object["data"].as_object().filter(|_| object["kind"] == "ConfigMap").into_iter().flatten();
    let data = data.map(|(key, value)| format!("{key}={}", text(value)));
    containers(object).flat_map(container_texts).chain(data).flat_map(|text| ids_in_text(&text)).collect()
}

fn ids_in_text(text: &str) -> BTreeSet<u32> {
    let has_id_keyword = |line: &&str| {
        let line = line.to_lowercase();
        ID_KEYWORDS.iter().any(|word| line.contains(word))
    };
    // Digits within a word are part of a name, not an id.
    let words = text.lines().filter(has_id_keyword).flat_map(|line| line.split(|c: char| !c.is_ascii_alphanumeric()));
    let ids = words.filter_map(|word| word.parse::<u32>().ok());
    ids.filter(|id| *id > USUAL && i32::try_from(*id).is_ok()).collect()
}

/// An error for the first declared id that is too high to map. `highest` holds the maximum user id and the maximum
/// group id.
fn unmappable_id_error(objects: &[Value], highest: [u64; 2]) -> Option<Error> {
    let [highest_user, highest_group] = highest;
    objects.iter().find_map(|object| {
        let mut declared = declared_ids(object).into_iter().map(|(field, id)| match field {
            "runAsUser" => (field, id, "user", highest_user),
            _ => (field, id, "group", highest_group),
        });
        let (field, id, id_kind, highest) = declared.find(|(_, id, _, highest)| id > highest)?;
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let kind = object["kind"].as_str().unwrap_or_default();
        let message = format!(
            "{kind} {name} has {field} {id}, but {id_kind} ids end at {highest} here, and too few are free to map it"
        );
        Some(Error::harness(message).hint("run as root on the host, or use a cluster that has them: --cluster kind"))
    })
}

/// The ids that an object's pods run with, each with its field name.
fn declared_ids(object: &Value) -> Vec<(&'static str, u64)> {
    let Some(spec) = spec_path(object).and_then(|path| object.pointer(path)) else { return vec![] };
    let pod_context = &spec["securityContext"];
    let container_ids = containers(object).flat_map(|container| {
        ["runAsUser", "runAsGroup"].map(|field| {
            let container_value = &container["securityContext"][field];
            (field, if container_value.is_null() { &pod_context[field] } else { container_value })
        })
    });
    let supplemental_groups =
        pod_context["supplementalGroups"].as_array().into_iter().flatten().map(|id| ("supplementalGroups", id));
    let all = container_ids.chain([("fsGroup", &pod_context["fsGroup"])]).chain(supplemental_groups);
    all.filter_map(|(field, id)| Some((field, id.as_u64()?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::ExitCode;
    use serde_json::json;

    #[test]
    fn ids_are_found_in_commands_variables_and_config_maps() {
        for (text, expected) in [
            ("chown -R 100000:1000650000 /data", &[100_000, 1_000_650_000][..]),
            ("PUID=100000", &[100_000]),
            ("exec gosu 100000 server\nmaxmemory 1073741824", &[100_000]),
            ("chown 1000 /data", &[]),
            ("PUID=4294967295", &[]),
            (r#""uid": "b1e8f123456c""#, &[]),
        ] {
            assert_eq!(ids_in_text(text), expected.iter().copied().collect(), "{text}");
        }
        let container = json!({"command": ["chown", "100000", "/data"], "env": [{"name": "PGID", "value": "100001"}]});
        let pod = json!({"kind": "Pod", "spec": {"initContainers": [container]}});
        assert_eq!(mentioned_ids(&pod), [100_000, 100_001].into());
        let script = json!({"kind": "ConfigMap", "data": {"start.sh": "set -e\nchown 100002 /data\n"}});
        assert_eq!(mentioned_ids(&script), [100_002].into());
    }

    #[test]
    fn an_id_that_the_cluster_lacks_is_a_limit_of_the_cluster() {
        for (of_pod, of_container, expected) in [
            (json!({"runAsUser": 70000}), json!({}), Some("runAsUser 70000, but user ids end at 65535")),
            (json!({}), json!({"runAsUser": 65536}), Some("runAsUser 65536, but user ids end at 65535")),
            (json!({"runAsUser": 65535}), json!({}), None),
            // The container's value takes precedence.
            (json!({"runAsUser": 70000}), json!({"runAsUser": 1000}), None),
            (json!({"runAsGroup": 70000}), json!({}), Some("runAsGroup 70000, but group ids end at 69999")),
            (json!({"fsGroup": 70000}), json!({}), Some("fsGroup 70000, but group ids end at 69999")),
            (json!({"supplementalGroups": [1, 70000]}), json!({}), Some("supplementalGroups 70000")),
            (json!({"fsGroup": 69999}), json!({}), None),
        ] {
            let container = json!({"name": "a", "securityContext": of_container});
            let spec = json!({"securityContext": of_pod, "containers": [container]});
            let object =
                json!({"kind": "Deployment", "metadata": {"name": "web"}, "spec": {"template": {"spec": spec}}});
            let error = unmappable_id_error(std::slice::from_ref(&object), [65535, 69999]);
            assert_eq!(error.is_some(), expected.is_some(), "{object}");
            let Some((error, expected)) = error.zip(expected) else { continue };
            assert!(error.message.contains(expected), "{error}");
            assert_eq!(error.exit_code(), ExitCode::Inconclusive);
        }
    }
}
