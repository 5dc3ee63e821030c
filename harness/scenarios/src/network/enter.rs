//! Adds an ephemeral probe container to every pod of the system. If a pod rejects the container, a stub pod with the
//! same labels sends the probes in its place, and the real pod only receives probes.

use super::parties::{LIVES_FOR, Names, PREFIX, StubPod};
use super::plan::ProbeIdentity;
use super::prober::{Member, ProbeSource, Role};
use futures::future::join_all;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{probe, ready};
use gauntlet_engine::ScenarioContext;
use gauntlet_model::contract::workload::WorkloadEntry;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A pod that rejected the ephemeral container, with the reason.
pub struct Refused {
    pub workload: String,
    pod: Arc<Pod>,
    pub why: String,
}

/// Adds an agent container to every pod of every serving workload. Also returns the pods that rejected it.
pub async fn enter_pods(ctx: &ScenarioContext) -> (Vec<ProbeSource>, Vec<Refused>) {
    ctx.view().complete().await;
    let snapshot = ctx.view().snapshot();
    let serving = ctx.overlay_contract().workloads().filter(|workload| workload.kind.is_serving());
    let pods = serving.flat_map(|workload| {
        let name = workload.name.value.clone();
        real_pods(workload, &snapshot).into_iter().map(move |pod| (name.clone(), pod))
    });
    let image = ctx.cluster().agent_image();
    let entered = pods.map(async |(workload, pod)| {
        let namespace = pod.namespace().unwrap_or_default();
        let name = pod.name_any();
        let ephemeral_count = pod.spec.iter().flat_map(|spec| spec.ephemeral_containers.iter().flatten()).count();
        let container = format!("gauntlet-probe-{ephemeral_count}");
        let added = probe::add_container(ctx.access(), &namespace, &name, &container, image, LIVES_FOR).await;
        match added {
            Ok(()) => Ok(ProbeSource {
                who: ProbeIdentity::Pods(workload),
                namespace,
                pod: name,
                container,
                role: Role::Both,
            }),
            Err(error) => Err(Refused { workload, pod, why: error.message }),
        }
    });
    let mut sources = Vec::new();
    let mut refused = Vec::new();
    for entered in join_all(entered).await {
        match entered {
            Ok(source) => sources.push(source),
            Err(pod) => refused.push(pod),
        }
    }
    (sources, refused)
}

/// For each workload, the first pod that rejected the container. One stub pod represents all of a workload's pods.
pub fn one_of_each(refused: &[Refused]) -> impl Iterator<Item = &Refused> {
    let mut workloads = BTreeSet::new();
    refused.iter().filter(move |refused| workloads.insert(&refused.workload))
}

impl Refused {
    /// The stub pod that probes in place of the workload's pods.
    pub fn stub(&self, names: &Names) -> StubPod {
        let who = ProbeIdentity::Pods(self.workload.clone());
        let pod = serde_json::to_value(&*self.pod).unwrap_or_default();
        StubPod::new(who, &self.workload, &self.pod.namespace().unwrap_or_default(), &pod, names)
    }

    /// The pod as a destination-only member, if it has an address.
    pub fn member(&self) -> Option<Member> {
        let namespace = self.pod.namespace().unwrap_or_default();
        let who = ProbeIdentity::Pods(self.workload.clone());
        Member::from_pod(ProbeSource::own(who, &namespace, &self.pod.name_any(), Role::Destination), &self.pod)
    }
}

/// The workload's own ready pods, without stub pods, which have the same labels.
fn real_pods(workload: &WorkloadEntry, snapshot: &Snapshot) -> Vec<Arc<Pod>> {
    let pods = ready::pods_of(workload, snapshot).into_iter();
    pods.filter(|pod| !pod.name_any().starts_with(PREFIX) && ready::is_ready(pod)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::members::Members;
    use serde_json::{from_value, json};

    fn refused(workload: &str, pod: &str, address: Option<&str>) -> Refused {
        let labels = json!({"app": workload, "pod-template-hash": "abc"});
        let pod = json!({
            "metadata": {"name": pod, "namespace": "shop", "labels": labels},
            "spec": {"containers": [], "serviceAccountName": "clerk", "nodeName": "node-1"},
            "status": {"podIP": address},
        });
        Refused { workload: workload.to_owned(), pod: Arc::new(from_value(pod).unwrap()), why: "refused".to_owned() }
    }

    #[test]
    fn stub_probes_for_each_workload_whose_pods_reject_the_container() {
        let all =
            [refused("web", "web-1", Some("10.0.0.1")), refused("web", "web-2", None), refused("db", "db-0", None)];
        let names = Names::for_run("20260101-000000-4f78");
        let stubs: Vec<StubPod> = one_of_each(&all).map(|refused| refused.stub(&names)).collect();
        let called: Vec<&str> = stubs.iter().map(|stub| stub.name.as_str()).collect();
        assert_eq!(called, ["gauntlet-matrix-4f78-stub-web", "gauntlet-matrix-4f78-stub-db"]);
        assert_eq!(stubs[0].who, ProbeIdentity::Pods("web".to_owned()));
        assert_eq!(stubs[0].account.as_deref(), Some("clerk"));
        assert_eq!(stubs[0].labels, [("app".to_owned(), "web".to_owned())].into());
        let members: Vec<Member> = all.iter().filter_map(Refused::member).collect();
        let members = Members { all: members, ..Members::none(names) };
        let web = ProbeIdentity::Pods("web".to_owned());
        assert_eq!(members.reached(&web).count(), 1, "one has no address");
        assert_eq!(members.probers(&web).count(), 0);
        assert!(!members.can_probe(0));
    }
}
