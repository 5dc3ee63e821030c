//! Collects the log of each container. For a container that has restarted, also collects the log of its previous
//! instance.

use super::sink::{Keep, Sink};
use super::{Scope, Task, not_running};
use crate::exec::{self, ContainerRef};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

/// Returns one task for each log to save. The logs of unready containers come first.
pub fn tasks<'a>(scope: Scope<'a>, pods: &[Pod], sink: &'a Sink<'a>) -> Vec<Task<'a>> {
    for pod in pods {
        for (container, why) in not_running::never_started(pod) {
            let namespace = pod.namespace().unwrap_or_default();
            let pod = pod.name_any();
            sink.missing(format!("no log of {namespace}/{pod}/{container}"), format!("it never started ({why})"));
        }
    }
    let mut all_containers: Vec<(bool, String, String, Container)> = Vec::new();
    for pod in pods {
        let place = (pod.namespace().unwrap_or_default(), pod.name_any());
        all_containers.extend(
            containers(pod).into_iter().map(|container| (container.ready, place.0.clone(), place.1.clone(), container)),
        );
    }
    all_containers.sort_by_key(|(ready, ..)| *ready);
    let instances = all_containers.into_iter().flat_map(|(_, namespace, pod, container)| {
        // `false` stands for the current instance, and `true` for the previous one, which exists only after a restart.
        let previous = container.restarted.then_some(true);
        [Some(false), previous]
            .into_iter()
            .flatten()
            .map(move |previous| (namespace.clone(), pod.clone(), container.name.clone(), previous))
    });
    let log_tasks = instances.map(|(namespace, pod, container, previous)| {
        let suffix = if previous { ".previous.log" } else { ".log" };
        let name = format!("logs/{namespace}.{pod}.{container}{suffix}");
        Task::new(name.clone(), async move {
            let place = ContainerRef { namespace: &namespace, pod: &pod, container: &container };
            match exec::logs(scope.access(), place, previous, None).await {
                Ok(text) => sink.text(&name, &text, Keep::End),
                Err(error) => sink.missing(format!("no log of {place}"), error),
            }
        })
    });
    log_tasks.collect()
}

struct Container {
    name: String,
    restarted: bool,
    ready: bool,
}

/// The init, regular and ephemeral containers that ever started.
fn containers(pod: &Pod) -> Vec<Container> {
    let status = pod.status.clone().unwrap_or_default();
    let all = [status.init_container_statuses, status.container_statuses, status.ephemeral_container_statuses];
    let started = all
        .into_iter()
        .flatten()
        .flatten()
        .filter(|c| c.state.as_ref().is_some_and(|state| state.waiting.is_none()) || c.restart_count > 0);
    started.map(|c| Container { name: c.name, restarted: c.restart_count > 0, ready: c.ready }).collect()
}

/// Names of the containers that ever started.
pub(super) fn started(pod: &Pod) -> Vec<String> {
    containers(pod).into_iter().map(|container| container.name).collect()
}
