//! Behaviour that depends on an image's real program, and so is not tested when a stub runs. Ports that no container
//! declares are [reported with the results](gauntlet_manifests::undeclared).

use crate::contract::workload::Image;
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_manifests::workload::{PROBES, Workload};
use gauntlet_manifests::{Manifests, hook, image, list, pattern};
use serde::{Deserialize, Serialize};
use serde_json::Value;

findings! {
    #[derive(Deserialize)]
    pub HiddenByStubs {
        jobs: Vec<String>,
        with_exec_probes: Vec<String>,
        with_hooks: Vec<String>,
        without_pre_stop: Vec<String>,
        sidecars: Vec<JobSidecar>,
    } = "hidden-by-stubs"
        => hidden([jobs, with_exec_probes, with_hooks, without_pre_stop], sidecars);
}

/// Images of servers that run until they are terminated. Other servers are recognized by their declared container
/// ports.
const SERVERS: [&str; 12] = [
    "caddy",
    "cloud-sql-proxy",
    "envoy",
    "gce-proxy",
    "haproxy",
    "httpd",
    "memcached",
    "nginx",
    "pgbouncer",
    "proxyv2",
    "tomcat",
    "traefik",
];

/// A remark that lists the behaviour that stubs leave untested, if there is any.
pub fn undecided(manifests: &Manifests<'_>, images: &[Image]) -> Option<Finding> {
    let is_replaced = |container: &Value| {
        let name = image::without_tag(container["image"].as_str().unwrap_or_default());
        images
            .iter()
            .find(|image| pattern::matches(&image.name.value, name))
            .is_some_and(|image| image.stub().is_some())
    };
    let workloads_where = |is_wanted: &dyn Fn(&Workload<'_>, &Value) -> bool| {
        let has_matching_stub = |workload: &&Workload<'_>| {
            workload.containers().any(|container| is_replaced(container) && is_wanted(workload, container))
        };
        manifests
            .workloads
            .iter()
            .filter(has_matching_stub)
            .map(|workload| workload.name.to_owned())
            .collect::<Vec<String>>()
    };
    let has_exec_probe =
        |_: &Workload<'_>, container: &Value| PROBES.iter().any(|probe| !container[probe]["exec"].is_null());
    // Stubs emulate only the initial sleep of a `preStop` hook.
    let only_waits = |hook: &Value| !hook["sleep"].is_null() || hook::sleep(hook).is_some_and(|sleep| sleep.is_all);
    let has_unemulated_hook = |_: &Workload<'_>, container: &Value| {
        let [post_start, pre_stop] = ["postStart", "preStop"].map(|at| &container["lifecycle"][at]);
        !post_start.is_null() || (!pre_stop.is_null() && !only_waits(pre_stop))
    };
    // Stubs keep serving briefly after SIGTERM, which hides whether the real program would need a `preStop` hook.
    let lacks_pre_stop = |workload: &Workload<'_>, container: &Value| {
        let takes_requests = list(container, "ports").next().is_some() || workload.containers().count() == 1;
        let is_served = manifests.services(workload).next().is_some();
        workload.replicas() > 1 && is_served && takes_requests && container["lifecycle"]["preStop"].is_null()
    };
    let lists = [
        workloads_where(&|workload, _| !workload.is_serving()),
        workloads_where(&has_exec_probe),
        workloads_where(&has_unemulated_hook),
        workloads_where(&lacks_pre_stop),
    ];
    let all_jobs = manifests.workloads.iter().filter(|workload| !workload.is_serving());
    let sidecars: Vec<JobSidecar> = all_jobs.flat_map(|job| awaited_servers(job, &is_replaced)).collect();
    let is_any = lists.iter().any(|workloads| !workloads.is_empty()) || !sidecars.is_empty();
    let [jobs, with_exec_probes, with_hooks, without_pre_stop] = lists;
    is_any.then_some(Finding::from(HiddenByStubs { jobs, with_exec_probes, with_hooks, without_pre_stop, sidecars }))
}

/// Sidecars of a Job that appear to run forever. Their stubs exit, which would hide that the Job never completes.
fn awaited_servers(job: &Workload<'_>, is_replaced: &dyn Fn(&Value) -> bool) -> Vec<JobSidecar> {
    let is_server = |container: &&Value| {
        let program = image::program(container["image"].as_str().unwrap_or_default());
        list(container, "ports").next().is_some() || SERVERS.contains(&program)
    };
    let has_others = job.containers().count() > 1;
    let servers = job.containers().filter(|container| has_others && is_replaced(container)).filter(is_server);
    let names = servers.filter_map(|container| container["name"].as_str());
    names.map(|name| JobSidecar { job: job.name.to_owned(), container: name.to_owned() }).collect()
}

/// A container of a Job that appears to run forever.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobSidecar {
    pub job: String,
    pub container: String,
}

/// Formats each behaviour with its workloads, such as `exec probes (web, api)`. Omits behaviours without workloads.
fn with_workloads(behaviours: &[(&str, &[String])]) -> Vec<String> {
    let behaviours = behaviours.iter().filter(|(_, workloads)| !workloads.is_empty());
    behaviours.map(|(what, workloads)| format!("{what} ({})", workloads.join(", "))).collect()
}

fn hidden([jobs, with_exec_probes, with_hooks, without_pre_stop]: [&[String]; 4], sidecars: &[JobSidecar]) -> String {
    let mut parts = with_workloads(&[
        ("that jobs do their work", jobs),
        ("exec probes", with_exec_probes),
        ("lifecycle hooks", with_hooks),
        ("that programs without a preStop hook keep serving after SIGTERM until traffic stops", without_pre_stop),
    ]);
    parts.extend(
        sidecars
            .iter()
            .map(|sidecar| format!("Job {} ends only if its container {} does", sidecar.job, sidecar.container)),
    );
    format!("not tested, since stubs replace the real programs: {}", parts.join("; "))
}
