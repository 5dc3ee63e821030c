//! Checks that the cluster's DNS is running before anything is created. Without DNS, pods could not find each other,
//! and Gauntlet would wrongly report a failure of the system under test.

use gauntlet_cluster::access::Access;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::poll::{NotYet, poll_until};
use gauntlet_cluster::progress::Quiet;
use gauntlet_cluster::ready::is_ready;
use gauntlet_findings::Error;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use std::time::Duration;

/// How long to wait for DNS: the cluster may have just been created.
const READY_WITHIN: Duration = Duration::from_secs(30);

/// The label selector for CoreDNS and kube-dns.
const SELECTOR: &str = "k8s-app=kube-dns";

/// Waits until a pod of the cluster's DNS is ready. If `kube-system` has no DNS pods, or the user may not list them,
/// DNS is assumed to be running.
///
/// # Errors
/// DNS pods exist but none is ready, or they cannot be listed.
pub async fn check(access: &Access) -> Result<(), Error> {
    let api: Api<Pod> = Api::namespaced(access.client.clone(), "kube-system");
    let check_pods = async || match api.list(&ListParams::default().labels(SELECTOR)).await {
        Ok(pods) => serves(&pods.items),
        Err(kube::Error::Api(status)) if status.code == 403 => Ok(()),
        Err(error) => Err(not_yet!("its pods cannot be listed: {error}")),
    };
    poll_until(&Quiet, "the cluster's DNS", READY_WITHIN, check_pods).await.map_err(|timeout| {
        Error::harness(format!("the cluster's DNS does not run: {}", timeout.last_seen))
            .hint(format!("see why with: kubectl describe pods --namespace kube-system --selector {SELECTOR}"))
    })
}

fn serves(pods: &[Pod]) -> Result<(), NotYet> {
    if pods.is_empty() || pods.iter().any(is_ready) {
        return Ok(());
    }
    Err(not_yet!("none of its pods is ready ({})", pods.iter().map(Pod::name_any).collect::<Vec<String>>().join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};

    #[test]
    fn dns_is_down_only_where_it_has_pods_and_none_is_ready() {
        let pod = |ready: &&str| -> Pod {
            let status = json!({"phase": "Running", "conditions": [{"type": "Ready", "status": ready}]});
            from_value(json!({"metadata": {"name": "coredns"}, "status": status})).unwrap()
        };
        for (ready, expected) in [(&[][..], true), (&["False", "True"], true), (&["False"], false)] {
            assert_eq!(serves(&ready.iter().map(pod).collect::<Vec<Pod>>()).is_ok(), expected, "{ready:?}");
        }
    }
}
