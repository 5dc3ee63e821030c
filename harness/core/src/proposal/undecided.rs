//! Behaviour that depends on an image's real program and so is not judged when a stand-in runs. Ports that no container
//! declares are [reported with the results](crate::manifests::undeclared).

use crate::contract::workload::Image;
use crate::lint;
use crate::manifests::workload::{PROBES, Workload};
use crate::manifests::{Manifests, image_name, list};
use crate::pattern;
use crate::remark::{JobSidecar, Remark};
use serde_json::Value;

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

/// A remark that lists the behaviour that is not judged, if there is any.
pub fn undecided(known: &Manifests<'_>, images: &[Image]) -> Option<Remark> {
    let is_replaced = |container: &Value| {
        let name = image_name(container["image"].as_str().unwrap_or_default());
        images.iter().find(|image| pattern::matches(&image.name.value, name)).is_some_and(|it| it.stand_in().is_some())
    };
    let of = |is_it: &dyn Fn(&Workload<'_>, &Value) -> bool| {
        let has_it = |workload: &&Workload<'_>| workload.containers().any(|it| is_replaced(it) && is_it(workload, it));
        known.workloads.iter().filter(has_it).map(|workload| workload.name.to_owned()).collect::<Vec<String>>()
    };
    let by_command =
        |_: &Workload<'_>, container: &Value| PROBES.iter().any(|probe| !container[probe]["exec"].is_null());
    // Stand-ins emulate only the initial sleep of a `preStop` hook.
    let only_waits = |hook: &Value| !hook["sleep"].is_null() || lint::sleep(hook).is_some_and(|sleep| sleep.is_all);
    let hooked = |_: &Workload<'_>, container: &Value| {
        let [first, last] = ["postStart", "preStop"].map(|at| &container["lifecycle"][at]);
        !first.is_null() || (!last.is_null() && !only_waits(last))
    };
    // Stand-ins keep serving briefly after SIGTERM.
    let unwarned = |workload: &Workload<'_>, container: &Value| {
        let answers = list(container, "ports").next().is_some() || workload.containers().count() == 1;
        let is_served = known.services(workload).next().is_some();
        workload.replicas() > 1 && is_served && answers && container["lifecycle"]["preStop"].is_null()
    };
    let lists = [of(&|workload, _| !workload.is_serving()), of(&by_command), of(&hooked), of(&unwarned)];
    let all_jobs = known.workloads.iter().filter(|workload| !workload.is_serving());
    let sidecars: Vec<JobSidecar> = all_jobs.flat_map(|job| awaited_servers(job, &is_replaced)).collect();
    let is_any = lists.iter().any(|workloads| !workloads.is_empty()) || !sidecars.is_empty();
    let [jobs, with_exec_probes, with_hooks, without_pre_stop] = lists;
    is_any.then_some(Remark::HiddenByStandIns { jobs, with_exec_probes, with_hooks, without_pre_stop, sidecars })
}

/// Sidecars of a Job that appear to run forever. Their stand-ins exit, which would hide that the Job never completes.
fn awaited_servers(job: &Workload<'_>, is_replaced: &dyn Fn(&Value) -> bool) -> Vec<JobSidecar> {
    let is_server = |container: &&Value| {
        let image = image_name(container["image"].as_str().unwrap_or_default());
        let program = image.rsplit('/').next().unwrap_or(image);
        list(container, "ports").next().is_some() || SERVERS.contains(&program)
    };
    let has_others = job.containers().count() > 1;
    let servers = job.containers().filter(|container| has_others && is_replaced(container)).filter(is_server);
    let names = servers.filter_map(|container| container["name"].as_str());
    names.map(|name| JobSidecar { job: job.name.to_owned(), container: name.to_owned() }).collect()
}
