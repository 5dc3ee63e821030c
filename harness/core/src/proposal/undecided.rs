//! Behaviour that depends on an image's real program and so is not judged when a stand-in runs. Ports that no container
//! declares are [reported with the results](crate::manifests::undeclared).

use crate::contract::workload::Image;
use crate::lint;
use crate::manifests::workload::{PROBES, Workload};
use crate::manifests::{Manifests, image_name, list};
use crate::pattern;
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
pub fn undecided(known: &Manifests<'_>, images: &[Image]) -> Option<String> {
    let is_replaced = |container: &Value| {
        let name = image_name(container["image"].as_str().unwrap_or_default());
        images.iter().find(|image| pattern::matches(&image.name.value, name)).is_some_and(|it| it.stand_in().is_some())
    };
    let of = |is_it: &dyn Fn(&Workload<'_>, &Value) -> bool| {
        let has_it = |workload: &&Workload<'_>| workload.containers().any(|it| is_replaced(it) && is_it(workload, it));
        known.workloads.iter().filter(has_it).map(|workload| workload.name).collect::<Vec<&str>>().join(", ")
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
    let things = [
        ("that jobs do their work", of(&|workload, _| !workload.is_serving())),
        ("exec probes", of(&by_command)),
        ("lifecycle hooks", of(&hooked)),
        ("that programs without a preStop hook keep serving after SIGTERM until traffic stops", of(&unwarned)),
    ];
    let things = things.into_iter().filter(|(_, names)| !names.is_empty());
    let things = things.map(|(what, names)| format!("{what} ({names})"));
    let jobs = known.workloads.iter().filter(|workload| !workload.is_serving());
    let things: Vec<String> = things.chain(jobs.flat_map(|job| awaited_servers(job, &is_replaced))).collect();
    (!things.is_empty()).then(|| format!("not judged, since stand-ins run: {}", things.join("; ")))
}

/// Sidecars of a Job that appear to run forever. Their stand-ins exit, which would hide that the Job never completes.
fn awaited_servers(job: &Workload<'_>, is_replaced: &dyn Fn(&Value) -> bool) -> Vec<String> {
    let is_server = |container: &&Value| {
        let image = image_name(container["image"].as_str().unwrap_or_default());
        let program = image.rsplit('/').next().unwrap_or(image);
        list(container, "ports").next().is_some() || SERVERS.contains(&program)
    };
    let has_others = job.containers().count() > 1;
    let servers = job.containers().filter(|container| has_others && is_replaced(container)).filter(is_server);
    let names = servers.filter_map(|container| container["name"].as_str());
    names.map(|name| format!("Job {} ends only if its container {name} does", job.name)).collect()
}
