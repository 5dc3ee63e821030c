//! Collects DNS answers, addresses and routes from inside each pod, with the tools that the pod's image has.

use super::objects::Found;
use super::sink::{Keep, Sink};
use super::{Scope, Task, not_running};
use crate::exec::{self, ContainerRef};
use crate::{node_agent, ready, running};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::Value;
use std::time::Duration;

const ANSWERS_WITHIN: Duration = Duration::from_secs(20);

/// The maximum number of names that each pod resolves.
const MAX_NAMES: usize = 24;

/// Prints a pod's network state, and resolves the DNS names that it gets as arguments. Small images lack many tools, so
/// the script has fallbacks for `ip` and `getent`.
const SCRIPT: &str = r##"
echo "# resolv.conf"; cat /etc/resolv.conf
echo "# addresses"; ip address 2>/dev/null || cat /proc/net/fib_trie
echo "# routes"; ip route 2>/dev/null || cat /proc/net/route
echo "# names"
for name in "$@"; do
  ( answer=$(getent hosts "$name" 2>&1 || nslookup "$name" 2>&1); echo "$name: ${answer:-no answer}" ) &
done
wait
echo "# connections"; cat /proc/net/tcp /proc/net/tcp6 2>/dev/null
"##;

/// Returns one task for each running pod. The task writes the pod's network state to a file. Pods that are not running
/// are recorded in `sink` as missing.
pub fn tasks<'a>(scope: Scope<'a>, found: &Found, pods: &[Pod], sink: &'a Sink<'a>) -> Vec<Task<'a>> {
    let names = names(found);
    for pod in pods {
        // Completed pods are not reported as missing.
        let is_done = ready::phase_of(pod) == Some("Succeeded");
        if let Some(why) = not_running::not_running(pod)
            && !is_done
        {
            let name = format!("{}/{}", pod.namespace().unwrap_or_default(), pod.name_any());
            sink.missing(format!("the network as {name} sees it"), why);
        }
    }
    // The node agents have no shell, and are no part of the deployment.
    let pods = pods.iter().filter(|pod| !node_agent::manifest::is_agent(pod));
    let running = pods.filter_map(|pod| Some((pod.namespace()?, pod.name_any(), running_container(pod)?)));
    let pod_tasks = running.map(|(namespace, pod, container)| {
        let name = format!("network/{namespace}.{pod}.txt");
        let names = names.clone();
        Task::new(name.clone(), async move {
            let place = ContainerRef { namespace: &namespace, pod: &pod, container: &container };
            let command: Vec<&str> =
                ["sh", "-c", SCRIPT, "sh"].into_iter().chain(names.iter().map(String::as_str)).collect();
            match exec::exec(scope.access(), place, &command, ANSWERS_WITHIN).await {
                Ok(output) if output.success() => sink.text(&name, &output.stdout, Keep::Beginning),
                Ok(output) => {
                    let why = [output.stderr.trim(), "its image has no shell"].into_iter().find(|why| !why.is_empty());
                    sink.missing(format!("the network as {place} sees it"), why.unwrap_or_default());
                }
                Err(error) => sink.missing(format!("the network as {place} sees it"), error),
            }
        })
    });
    pod_tasks.collect()
}

/// Returns the DNS names of the API server and of the Services, in a form that resolves from any namespace, such as
/// `web.shop.svc`.
fn names(found: &Found) -> Vec<String> {
    let name = |service: &Value| {
        let metadata = &service["metadata"];
        Some(format!("{}.{}.svc", metadata["name"].as_str()?, metadata["namespace"].as_str()?))
    };
    std::iter::once("kubernetes.default.svc".to_owned())
        .chain(found.by_kind("services").filter_map(name))
        .take(MAX_NAMES)
        .collect()
}

fn running_container(pod: &Pod) -> Option<String> {
    let runs = running::statuses(pod).iter().find(|status| ready::is_running(status));
    runs.map(|container| container.name.clone())
}
