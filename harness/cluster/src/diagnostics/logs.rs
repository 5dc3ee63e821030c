//! Collects the log of each container. For a container that has restarted, also collects the log of its previous
//! instance.

use super::sink::{Keep, Sink};
use super::{Scope, Task, not_running};
use crate::exec::{self, ContainerRef};
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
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
    let mut all: Vec<(&Pod, &ContainerStatus)> =
        pods.iter().flat_map(|pod| started(pod).map(move |status| (pod, status))).collect();
    all.sort_by_key(|(_, status)| status.ready);
    let mut instances = Vec::new();
    for (pod, status) in all {
        // `false` stands for the current instance, and `true` for the previous one, which exists only after a restart.
        for previous in [false].into_iter().chain((status.restart_count > 0).then_some(true)) {
            instances.push((pod.namespace().unwrap_or_default(), pod.name_any(), status.name.clone(), previous));
        }
    }
    let log_tasks = instances.into_iter().map(|(namespace, pod, container, previous)| {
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

/// The init, regular and ephemeral containers that ever started.
pub(super) fn started(pod: &Pod) -> impl Iterator<Item = &ContainerStatus> {
    let ephemeral = pod.status.iter().flat_map(|status| status.ephemeral_container_statuses.iter().flatten());
    let all = crate::ready::statuses(pod).chain(ephemeral);
    all.filter(|status| status.state.as_ref().is_some_and(|state| state.waiting.is_none()) || status.restart_count > 0)
}
