//! The programs of the default version of Kubernetes, fetched as a run fetches them.

use std::sync::LazyLock;

use gauntlet_embedded::Programs;
use gauntlet_machine::programs::{Finder, Kubernetes, releases};

pub fn programs() -> Programs {
    // On a thread of its own, since the caller may be inside a runtime.
    static PROGRAMS: LazyLock<Programs> =
        LazyLock::new(|| std::thread::spawn(fetch).join().expect("Kubernetes can be had"));
    PROGRAMS.clone()
}

#[tokio::main(flavor = "current_thread")]
async fn fetch() -> Programs {
    let finder = Finder::default();
    let version = Kubernetes::settle_default(false).await;
    let mut found = finder.ensure(&releases::kubernetes(version), false).await.unwrap();
    found.extend(finder.ensure(&releases::etcd(), false).await.unwrap());
    let names = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
    let [etcd, api_server, controller_manager, scheduler] = names.map(|name| found[name].clone());
    Programs { version: version.to_string(), etcd, api_server, controller_manager, scheduler }
}
