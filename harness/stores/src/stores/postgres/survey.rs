//! Queries PostgreSQL servers to find out whether they have replicas, and whether a failover manager such as Patroni
//! chooses the primary.

use super::recognition::managed_failover;
use super::servers;
use crate::confirmed::Unusable;
use crate::driver::Members;
use crate::driver::survey::{Answer, Group, Role, Shape, Survey};
use crate::stores::candidates::ANSWERS_WITHIN;
use async_trait::async_trait;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_findings::findings;
use k8s_openapi::api::core::v1::{Pod, Service};
use kube::ResourceExt;
use serde::Deserialize;
use serde_json::json;

findings! {
    NoServiceOfPrimary = "no-service-of-primary"
        => "a failover manager chooses its primary, and Gauntlet found no Service that always routes to the primary";
    IndependentServers = "independent-servers" => "each of its servers is a primary with data of its own";
}

/// Prints the same lines as `survey.sh`. Only privileged users can see which server a standby follows.
const QUERY: &str = r"SELECT 'standby' WHERE pg_is_in_recovery()
    UNION ALL SELECT 'follows ' || substring(setting from '\mhost=''?([^ '']+)') FROM pg_settings
    WHERE name = 'primary_conninfo'";

/// Labels by which a Service selects one particular pod.
const SINGLE_POD_LABELS: [&str; 2] = ["statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index"];

#[derive(Deserialize)]
struct Facts {
    has_manager: bool,
}

pub struct PostgresSurvey;

#[async_trait]
impl Survey for PostgresSurvey {
    /// Tries both a query and a script, since a standby's container may have no credentials, and an image may have no
    /// shell. If neither works, the server is assumed to be a primary, and must then accept a write.
    async fn ask(&self, members: Members<'_>, pod: &Pod) -> Result<Answer, Unanswered> {
        let name = pod.name_any();
        let query_output = servers::query(members, &name, QUERY).await;
        let script_output = members.query(&name, &["sh", "-c", include_str!("survey.sh")], ANSWERS_WITHIN).await;
        let has_answered = query_output.is_ok();
        let printed: Vec<String> = query_output.into_iter().chain(script_output).collect();
        let answer = answer(&printed.join("\n"), pod);
        Ok(Answer { links: has_answered.then(|| answer.peers.clone()), ..answer })
    }

    fn replicas_share_credentials(&self) -> bool {
        true
    }

    fn describe(&self, group: &Group<'_>) -> Result<Shape, Unusable> {
        let first = group.first();
        let kind = first.store.kind.clone();
        if group.servers.len() == 1 {
            return Ok(group.with_one_primary(kind));
        }
        if first.facts::<Facts>()?.has_manager {
            // Whether replication is synchronous is not known here, so the objective lets a failover lose writes
            // (`true`).
            let endpoint = primary_endpoint(group).ok_or(Unusable::Untestable(NoServiceOfPrimary.into()))?;
            return Ok(Shape { kind, endpoints: vec![endpoint], redundancy: Some(managed_failover(true)) });
        }
        match group.with_role(Role::Replica).is_empty() {
            true => Err(Unusable::Untestable(IndependentServers.into())),
            false => Ok(group.with_one_primary(kind)),
        }
    }
}

/// Parses the survey's output. If a standby does not report its primary, the pod's variables may name it.
fn answer(printed: &str, pod: &Pod) -> Answer {
    let has = |word: &str| printed.lines().any(|line| line == word);
    let facts = json!({"has_manager": has("manager")});
    if !has("standby") {
        return Answer { role: Role::Primary, peers: vec![], links: None, facts };
    }
    let hosts = printed.lines().filter_map(|line| line.strip_prefix("follows "));
    let mut peers: Vec<String> = hosts.flat_map(|host| host.split(',')).map(str::to_owned).collect();
    if peers.is_empty() {
        let variables =
            pod.spec.iter().flat_map(|spec| &spec.containers).flat_map(|container| container.env.iter().flatten());
        peers.extend(
            variables.filter(|variable| variable.name.ends_with("HOST")).filter_map(|variable| variable.value.clone()),
        );
    }
    Answer { role: Role::Replica, peers, links: None, facts }
}

/// The address that always leads to the current primary. For a single Patroni workload, the manifests show this
/// address, including any pooler in front of it.
fn primary_endpoint(group: &Group<'_>) -> Option<String> {
    let store = &group.first().store;
    let has_siblings = group.servers.iter().skip(1).any(|server| server.store.name.value == store.name.value);
    if has_siblings && store.inferred.as_ref().is_some_and(|signs| signs.obstacle.is_none()) {
        return store.endpoints.first().map(|endpoint| endpoint.value.clone());
    }
    let selects_one_pod = |service: &Service| {
        let selector = service.spec.as_ref().and_then(|spec| spec.selector.as_ref());
        selector.is_some_and(|labels| SINGLE_POD_LABELS.iter().any(|label| labels.contains_key(*label)))
    };
    let services: Vec<Service> = group.services.iter().filter(|service| !selects_one_pod(service)).cloned().collect();
    Group { servers: group.servers.clone(), services: &services }.service(&[group.first()])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_standby_follows_the_host_of_its_settings() {
        let pod = json!({"spec": {"containers": [{"name": "db", "env": [{"name": "PRIMARY_HOST", "value": "main"}]}]}});
        let pod = serde_json::from_value(pod).unwrap();
        for (printed, role, peers) in [
            ("follows old\nmanager", Role::Primary, &[][..]),
            ("standby\nfollows a,b", Role::Replica, &["a", "b"]),
            ("standby\n", Role::Replica, &["main"]),
        ] {
            let found = answer(printed, &pod);
            assert_eq!(found.role, role, "{printed}");
            assert_eq!(found.peers, peers, "{printed}");
        }
    }
}
