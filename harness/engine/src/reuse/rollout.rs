//! Removes the clients of earlier runs from a reused cluster, and proves that old images are gone.

use crate::removal::unless_gone;
use crate::startup::Start;
use gauntlet_cluster::Access;
use gauntlet_cluster::agent_pod::AGENT_LABEL;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::resolved_image::ResolvedImage;
use k8s_openapi::api::core::v1::{Namespace, Pod};
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, ListParams};

/// Starts deleting the namespaces of earlier runs' test clients. There is no need to wait for the deletion, because
/// this run's clients use different namespaces.
pub async fn delete_clients(access: &Access) -> Result<(), Error> {
    let doing = || "cannot delete the clients of earlier runs";
    let api: Api<Namespace> = Api::all(access.client.clone());
    let client_namespaces = ListParams::default().labels(&format!("{AGENT_LABEL}=clients"));
    for namespace in api.list(&client_namespaces).await.with_context(doing)? {
        unless_gone(api.delete(&namespace.name_any(), &DeleteParams::default()).await).with_context(doing)?;
    }
    Ok(())
}

/// Checks that the nodes report this run's digest for every container that runs a real image.
pub fn check_images(start: Start<'_>) -> Result<(), Error> {
    let digest = |image: &str| match start.system.resolved_images.get(image)? {
        ResolvedImage::Real { digest, .. } => Some(digest.clone()),
        _ => None,
    };
    let snapshot = start.view.snapshot();
    let Some((pod, image)) = snapshot.pods.iter().find_map(|pod| Some((pod, old_image(pod, digest)?))) else {
        return Ok(());
    };
    Err(Error::harness(format!("pod {} still runs an earlier build of {image}", pod.name_any()))
        .hint("run it again: the next run deploys on a new cluster"))
}

/// An image that the pod still runs with an outdated digest.
fn old_image(pod: &Pod, digest: impl Fn(&str) -> Option<String>) -> Option<&str> {
    let spec = pod.spec.as_ref()?;
    let status = pod.status.as_ref()?;
    let statuses = status.container_statuses.iter().chain(&status.init_container_statuses).flatten();
    statuses.filter(|status| status.state.as_ref().is_some_and(|state| state.running.is_some())).find_map(|running| {
        let mut containers = spec.containers.iter().chain(spec.init_containers.iter().flatten());
        let image = containers.find(|container| container.name == running.name)?.image.as_deref()?;
        (running.image_id != digest(image)?).then_some(image)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_running_container_with_another_digest_is_found() {
        for (state, id, expected) in
            [("running", "old", Some("web:1")), ("running", "new", None), ("waiting", "", None)]
        {
            let pod = json!({
                "spec": {"containers": [{"name": "main", "image": "web:1"}]},
                "status": {"containerStatuses": [{"name": "main", "imageID": id, "state": {state: {}}}]},
            });
            let pod: Pod = serde_json::from_value(pod).unwrap();
            assert_eq!(old_image(&pod, |_| Some("new".to_owned())), expected, "{state} {id}");
        }
    }
}
