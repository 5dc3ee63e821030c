//! User and group ids that pods need. Rootless clusters can map only a limited number, so they are configured
//! explicitly.

use gauntlet_cluster::images::containers;
use gauntlet_core::Error;
use gauntlet_core::manifests::pod_template::spec_path;
use gauntlet_embedded::{Config, preflight};
use serde_json::Value;
use std::collections::BTreeSet;

/// Ids above this must be requested, see [`Config::ids`].
pub const USUAL: u32 = 65_535;

/// Keywords of lines that name a user or group, such as `chown 100000 /data`, `PUID=100000` and `setpriv --reuid
/// 100000`.
const NAMING: [&str; 10] =
    ["uid", "gid", "chown", "chgrp", "gosu", "su-exec", "adduser", "addgroup", "useradd", "groupadd"];

/// Configures the ids that the cluster's pods need.
///
/// # Errors
/// The cluster cannot map all ids that the security contexts request.
pub fn configure(config: &mut Config, objects: &[Value]) -> Result<(), Error> {
    let ids = objects.iter().flat_map(asked).filter_map(|(_, id)| u32::try_from(id).ok());
    let asked: BTreeSet<u32> = ids.collect();
    // Ids that scripts switch to are not declared. Mapping a number that is not an id has no effect.
    config.ids = asked.iter().copied().chain(objects.iter().flat_map(named)).collect();
    if preflight::has_ids(config) {
        return Ok(());
    }
    config.ids = asked.into_iter().collect();
    if preflight::has_ids(config) {
        return Ok(());
    }
    beyond(objects, preflight::highest_ids()).map_or(Ok(()), Err)
}

/// Ids above [`USUAL`] that appear in commands, environment variables and ConfigMaps.
fn named(object: &Value) -> BTreeSet<u32> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let of_container = |container: &Value| {
        let words = ["command", "args"].into_iter().filter_map(|list| container[list].as_array()).flatten();
        let command = words.map(text).collect::<Vec<String>>().join(" ");
        let variables = container["env"].as_array().into_iter().flatten();
        let variables = variables.map(|variable| format!("{}={}", text(&variable["name"]), text(&variable["value"])));
        variables.chain([command]).collect::<Vec<String>>()
    };
    let data = object["data"].as_object().filter(|_| object["kind"] == "ConfigMap").into_iter().flatten();
    let data = data.map(|(key, value)| format!("{key}={}", text(value)));
    containers(object).flat_map(of_container).chain(data).flat_map(|text| named_in(&text)).collect()
}

fn named_in(text: &str) -> BTreeSet<u32> {
    let names_one = |line: &&str| {
        let line = line.to_lowercase();
        NAMING.iter().any(|word| line.contains(word))
    };
    // Digits within a word are part of a name, not an id.
    let words = text.lines().filter(names_one).flat_map(|line| line.split(|c: char| !c.is_ascii_alphanumeric()));
    let ids = words.filter_map(|word| word.parse::<u32>().ok());
    ids.filter(|id| *id > USUAL && i32::try_from(*id).is_ok()).collect()
}

/// An error for the first id above `highest`, which holds the maximum user and group id.
fn beyond(objects: &[Value], highest: [u64; 2]) -> Option<Error> {
    let [highest_user, highest_group] = highest;
    objects.iter().find_map(|object| {
        let mut asked = asked(object).into_iter().map(|(field, id)| match field {
            "runAsUser" => (field, id, "user", highest_user),
            _ => (field, id, "group", highest_group),
        });
        let (field, id, of, highest) = asked.find(|(_, id, _, highest)| id > highest)?;
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let kind = object["kind"].as_str().unwrap_or_default();
        let message = format!(
            "{kind} {name} has {field} {id}, but {of} ids end at {highest} here, and too few are free to map it"
        );
        Some(Error::harness(message).hint("run as root on the host, or use a cluster that has them: --cluster kind"))
    })
}

/// The ids that an object's pods run with, each with its field name.
fn asked(object: &Value) -> Vec<(&'static str, u64)> {
    let Some(spec) = spec_path(object).and_then(|path| object.pointer(path)) else { return vec![] };
    let of_pod = &spec["securityContext"];
    let of_containers = containers(object).flat_map(|container| {
        ["runAsUser", "runAsGroup"].map(|field| {
            let own = &container["securityContext"][field];
            (field, if own.is_null() { &of_pod[field] } else { own })
        })
    });
    let further = of_pod["supplementalGroups"].as_array().into_iter().flatten().map(|id| ("supplementalGroups", id));
    let all = of_containers.chain([("fsGroup", &of_pod["fsGroup"])]).chain(further);
    all.filter_map(|(field, id)| Some((field, id.as_u64()?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::ExitCode;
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
            assert_eq!(named_in(text), expected.iter().copied().collect(), "{text}");
        }
        let container = json!({"command": ["chown", "100000", "/data"], "env": [{"name": "PGID", "value": "100001"}]});
        let pod = json!({"kind": "Pod", "spec": {"initContainers": [container]}});
        assert_eq!(named(&pod), [100_000, 100_001].into());
        let script = json!({"kind": "ConfigMap", "data": {"start.sh": "set -e\nchown 100002 /data\n"}});
        assert_eq!(named(&script), [100_002].into());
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
            let error = beyond(std::slice::from_ref(&object), [65535, 69999]);
            assert_eq!(error.is_some(), expected.is_some(), "{object}");
            let Some((error, expected)) = error.zip(expected) else { continue };
            assert!(error.message.contains(expected), "{error}");
            assert_eq!(error.exit_code(), ExitCode::Inconclusive);
        }
    }
}
