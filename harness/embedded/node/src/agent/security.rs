//! Security contexts: the user that a container runs as, and its privileges.

use embedded_apimachinery::object;
use serde_json::Value;

use crate::image::Accounts;
use crate::runtime::{Capabilities, User};

/// The identity of a container, as the kubelet and containerd choose it. The error is the text of
/// `CreateContainerConfigError`.
///
/// `image_user` is the image's `user` or `user:group`, by name or number, or empty for root.
pub fn user(pod: &Value, container: &Value, image_user: &str, accounts: &Accounts) -> Result<User, String> {
    let id = |name| setting(pod, container, name).and_then(Value::as_u64).and_then(|id| u32::try_from(id).ok());
    let run_as_user = id("runAsUser");
    let user_and_group = run_as_user.map_or_else(|| image_user.to_owned(), |uid| uid.to_string());
    let (user, group) =
        user_and_group.split_once(':').map_or((user_and_group.as_str(), None), |(user, group)| (user, Some(group)));
    let user = if user.is_empty() { "0" } else { user };
    let account = accounts.user(user);
    let number = user.parse::<u32>().ok();
    if number.is_none_or(|uid| uid == 0)
        && setting(pod, container, "runAsNonRoot").and_then(Value::as_bool) == Some(true)
    {
        let container_description = format!(
            "(pod: \"{}_{}({})\", container: {})",
            object::name(pod),
            object::namespace(pod),
            object::uid(pod),
            object::str_at(container, "/name")
        );
        return Err(match run_as_user {
            Some(_) => format!("container's runAsUser breaks non-root policy {container_description}"),
            None if number.is_none() => format!(
                "container has runAsNonRoot and image has non-numeric user ({user}), \
                 cannot verify user is non-root {container_description}"
            ),
            None => format!("container has runAsNonRoot and image will run as root {container_description}"),
        });
    }
    let uid = number
        .or(account.map(|account| account.uid))
        .ok_or_else(|| format!("the image has no user {user} in /etc/passwd"))?;
    let image_gid =
        group.map(|group| accounts.group(group).ok_or_else(|| format!("the image has no group {group} in /etc/group")));
    let gid = id("runAsGroup").map(Ok).or(image_gid).transpose()?.or(account.map(|account| account.gid)).unwrap_or(0);
    let supplemental = object::list_at(pod, "/spec/securityContext/supplementalGroups").iter();
    let all = supplemental.chain(pod.pointer("/spec/securityContext/fsGroup"));
    let mut additional_gids: Vec<u32> =
        all.filter_map(Value::as_u64).filter_map(|gid| u32::try_from(gid).ok()).collect();
    if object::str_at(pod, "/spec/securityContext/supplementalGroupsPolicy") != "Strict" {
        additional_gids.extend(account.iter().flat_map(|account| accounts.groups_of(account.name)));
    }
    additional_gids.dedup();
    Ok(User { uid, gid, additional_gids })
}

/// Returns a field of the container's `securityContext`, or else of the pod's.
fn setting<'a>(pod: &'a Value, container: &'a Value, name: &str) -> Option<&'a Value> {
    let setting_in = |holder: &'a Value| holder.get("securityContext")?.get(name).filter(|value| !value.is_null());
    setting_in(container).or_else(|| setting_in(pod.get("spec")?))
}

pub fn capabilities(container: &Value) -> Capabilities {
    let names = |pointer: &str| {
        object::list_at(container, pointer).iter().filter_map(Value::as_str).map(str::to_owned).collect()
    };
    Capabilities { add: names("/securityContext/capabilities/add"), drop: names("/securityContext/capabilities/drop") }
}

pub fn is_privileged(container: &Value) -> bool {
    object::bool_at(container, "/securityContext/privileged")
}

pub fn forbids_new_privileges(container: &Value) -> bool {
    container.pointer("/securityContext/allowPrivilegeEscalation").and_then(Value::as_bool) == Some(false)
}

/// Whether the runtime's default seccomp profile applies. `Localhost` profiles are not supported and fall back to the
/// default one.
pub fn wants_seccomp(pod: &Value, container: &Value) -> bool {
    let profile = setting(pod, container, "seccompProfile").map(|profile| object::str_at(profile, "/type"));
    matches!(profile, Some("RuntimeDefault" | "Localhost")) && !is_privileged(container)
}

/// The pod's sysctls, without `net.*` for a pod with `hostNetwork`.
pub fn sysctls(pod: &Value) -> Vec<(String, String)> {
    let host_network = object::bool_at(pod, "/spec/hostNetwork");
    let pair = |entry: &Value| (object::str_at(entry, "/name").to_owned(), object::str_at(entry, "/value").to_owned());
    let all = object::list_at(pod, "/spec/securityContext/sysctls").iter().map(pair);
    all.filter(|(name, _)| !(host_network && name.starts_with("net."))).collect()
}

pub fn has_read_only_root(container: &Value) -> bool {
    object::bool_at(container, "/securityContext/readOnlyRootFilesystem")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn pod(context: Value) -> Value {
        json!({"metadata": {"name": "p", "namespace": "ns", "uid": "u"}, "spec": {"securityContext": context}})
    }

    #[test]
    fn the_container_overrides_the_pod_which_overrides_the_image() {
        let container = json!({"name": "c", "securityContext": {"runAsUser": 5}});
        let context = json!({"runAsUser": 9, "runAsGroup": 8, "fsGroup": 7, "supplementalGroups": [6]});
        let found = user(&pod(context), &container, "1:2", &Accounts::default()).unwrap();
        assert_eq!(found, User { uid: 5, gid: 8, additional_gids: vec![6, 7] });
        let found = user(&pod(json!({})), &json!({"name": "c"}), "1:2", &Accounts::default()).unwrap();
        assert_eq!((found.uid, found.gid), (1, 2));
    }

    #[test]
    fn only_users_that_every_image_has_bring_a_group() {
        let machine = Accounts::debian_defaults();
        assert_eq!(machine.user("1").map(|user| user.gid), Some(1));
        for uid in ["100", "101", "999", "1000"] {
            assert_eq!(machine.user(uid), None, "{uid}");
        }
    }

    #[test]
    fn names_are_looked_up_in_the_image() {
        let accounts =
            Accounts { passwd: "app:x:7:8::/:/bin/sh".into(), group: "mail:x:9:other,app\nweb:x:33:".into() };
        for (context, image, expected) in [
            (json!({}), "app", Ok((7, 8, vec![9]))),
            (json!({}), "app:web", Ok((7, 33, vec![9]))),
            (json!({}), "1000", Ok((1000, 0, vec![]))),
            (json!({"runAsUser": 7, "supplementalGroupsPolicy": "Strict"}), "absent:web", Ok((7, 8, vec![]))),
            (json!({}), "absent", Err("no user absent")),
            (json!({}), "app:absent", Err("no group absent")),
            (json!({"runAsNonRoot": true}), "app", Err("non-numeric user (app)")),
        ] {
            match (user(&pod(context), &json!({"name": "c"}), image, &accounts), expected) {
                (Err(found), Err(expected)) => assert!(found.contains(expected), "{found}"),
                (found, expected) => {
                    assert_eq!(found.map(|user| (user.uid, user.gid, user.additional_gids)).ok(), expected.ok())
                }
            }
        }
    }

    #[test]
    fn system_calls_are_filtered_where_a_profile_is_named() {
        let named = |kind: &str| json!({"seccompProfile": {"type": kind}});
        let is_wanted = |pod_profile: Value, context: Value| {
            wants_seccomp(&pod(pod_profile), &json!({"name": "c", "securityContext": context}))
        };
        assert!(is_wanted(named("RuntimeDefault"), json!({})));
        assert!(!is_wanted(named("RuntimeDefault"), named("Unconfined")));
        assert!(!is_wanted(json!({}), json!({})));
        assert!(!is_wanted(named("RuntimeDefault"), json!({"privileged": true})));
    }

    #[test]
    fn network_settings_are_not_for_pods_of_the_hosts_network() {
        let entry = |name: &str| json!({"name": name, "value": "1"});
        let mut pod = pod(json!({"sysctls": [entry("net.core.somaxconn"), entry("kernel.shm_rmid_forced")]}));
        assert_eq!(sysctls(&pod).len(), 2);
        pod["spec"]["hostNetwork"] = true.into();
        assert_eq!(sysctls(&pod), [("kernel.shm_rmid_forced".to_owned(), "1".to_owned())]);
    }

    #[test]
    fn root_is_refused_where_it_must_not_run() {
        let container = json!({"name": "c"});
        let by_image = user(&pod(json!({"runAsNonRoot": true})), &container, "", &Accounts::default()).unwrap_err();
        assert_eq!(by_image, "container has runAsNonRoot and image will run as root (pod: \"p_ns(u)\", container: c)");
        let by_user = user(&pod(json!({"runAsNonRoot": true, "runAsUser": 0})), &container, "1", &Accounts::default())
            .unwrap_err();
        assert_eq!(by_user, "container's runAsUser breaks non-root policy (pod: \"p_ns(u)\", container: c)");
        assert!(user(&pod(json!({"runAsNonRoot": true})), &container, "65532", &Accounts::default()).is_ok());
    }
}
