//! Rewrites containers so that they run the stubs which the contract names in place of their images.
//!
//! The embedded cluster recognises the name of a replaced image and starts the stub by itself. On a cluster that pulls
//! images, the container is changed to use the agent's image, with a command that runs the stub.
//!
//! A listener is a stub that only answers on its ports. Anything that needs the real program is therefore removed: the
//! command, and probes and hooks that run a program of the image. In a container that runs to completion, a listener
//! exits immediately.

use crate::agent_pod;
use gauntlet_manifests::image::without_tag;
use gauntlet_manifests::served_ports::{ContainerId, answering_ports};
use gauntlet_manifests::sync::is_hook;
use gauntlet_manifests::workload::{PROBES, container_ports};
use gauntlet_manifests::{hook, list, pattern, pod_template};
use gauntlet_model::contract::workload::{Image, ImageSource, JobPart};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::net::IpAddr;

/// The name of the agent's image when the run supplies that image to the cluster itself. The domain `.invalid` is
/// reserved (RFC 2606), so no registry can serve an image of this name.
pub const AGENT_IMAGE: &str = "gauntlet.invalid/gauntlet/agent:latest";

/// The path of the Gauntlet binary inside containers.
pub const PROGRAM: &str = "/gauntlet";

/// The flag that makes a listener exit immediately.
pub(crate) const ENDS: &str = "--ends";

/// The flag that makes a listener migrate the database before it exits.
const MIGRATES: &str = "--migrates";

/// Adapts the objects to a cluster that pulls images. Each image that the contract replaces is changed to the agent's
/// image, or to the other image that the contract names.
pub fn replaced(mut objects: Vec<Value>, images: &[Image], agent_image: &str) -> Vec<Value> {
    each_container(&mut objects, |container, context| replace(container, images, agent_image, context));
    let specs = objects
        .iter_mut()
        .filter_map(|object| pod_template::spec_path(object).and_then(|path| object.pointer_mut(path)));
    specs.for_each(allow_low_ports);
    objects
}

/// Lets listeners bind ports below 1024 if the manifests do not set their user. The replaced image may run as root and
/// bind such ports, but the agent's image runs as another user.
fn allow_low_ports(spec: &mut Value) {
    let sets_user = |pod_or_container: &Value| {
        let context = &pod_or_container["securityContext"];
        !context["runAsUser"].is_null() || context["runAsNonRoot"] == true
    };
    let containers = CONTAINERS.iter().flat_map(|key| list(spec, key)).filter(|container| !sets_user(container));
    let ports = containers.filter_map(listener_arguments).flatten().filter_map(|argument| argument.parse().ok());
    let Some(sysctl) = agent_pod::sysctl_for(ports) else { return };
    let mut sysctls: Vec<Value> = list(&spec["securityContext"], "sysctls").cloned().collect();
    // Leave a security context alone if it is not a map, since the API refuses it anyway.
    let is_map = spec["securityContext"].is_object() || spec["securityContext"].is_null();
    if is_map
        && spec["hostNetwork"] != true
        && !sets_user(spec)
        && sysctls.iter().all(|existing| existing["name"] != sysctl["name"])
    {
        sysctls.push(sysctl);
        spec["securityContext"]["sysctls"] = sysctls.into();
    }
}

/// Adapts the objects to a cluster that finds stubs by image name: listeners get their ports as arguments.
pub fn listening(mut objects: Vec<Value>, images: &[Image]) -> Vec<Value> {
    each_container(&mut objects, |container, context| {
        let Some(image) = image(container, images) else { return };
        if let Some((ports, jobs)) = as_listener(image, context.ends) {
            make_listener(container, ports, jobs, context);
        } else if let ImageSource::Image(other) = &image.runs {
            container["image"] = other.as_str().into();
        }
    });
    objects
}

/// Returns the ports and job roles of the listener that replaces an image, or `None` if no listener replaces it. `ends`
/// is true for a container that runs to completion, such as an init container.
fn as_listener(image: &Image, ends: bool) -> Option<(&[u16], &[JobPart])> {
    match &image.runs {
        ImageSource::Listener(ports) => Some((ports, &image.jobs)),
        ImageSource::Stub(_) if ends && image.jobs.iter().any(JobPart::ends) => Some((&[], &image.jobs)),
        _ => None,
    }
}

/// A container's context within its pod.
struct ContainerContext<'a> {
    /// The container runs to completion.
    ends: bool,
    /// The ports that the manifests name for the container.
    named_ports: Option<&'a BTreeSet<u16>>,
    /// The pod's termination grace period.
    killed_after_seconds: u64,
    /// The ports that other listeners in the pod already use. The containers of a pod share one address, so only one of
    /// them can bind each port.
    taken_ports: &'a mut BTreeSet<u16>,
}

fn each_container(objects: &mut [Value], mut change: impl FnMut(&mut Value, ContainerContext<'_>)) {
    let named_ports = answering_ports(objects);
    for object in objects {
        let text = |value: &Value, default: &str| value.as_str().unwrap_or(default).to_owned();
        let metadata = &object["metadata"];
        let kind = text(&object["kind"], "");
        let namespace = text(&metadata["namespace"], "default");
        let name = text(&metadata["name"], "");
        let is_job = matches!(object["kind"].as_str(), Some("Job" | "CronJob")) || (kind == "Pod" && is_hook(object));
        let Some(spec) = pod_template::spec_path(object).and_then(|path| object.pointer_mut(path)) else { continue };
        let mut taken_ports = BTreeSet::new();
        let killed_after_seconds = spec["terminationGracePeriodSeconds"].as_u64().unwrap_or(30);
        // Main containers get their ports before sidecars.
        for list in CONTAINERS.into_iter().rev() {
            let containers = spec.get_mut(list).and_then(Value::as_array_mut);
            for container in containers.into_iter().flatten() {
                // A sidecar never runs to completion, not even in a Job: it has to keep running beside the main
                // containers.
                let is_sidecar = list == INIT && container["restartPolicy"] == "Always";
                let ends = !is_sidecar && (is_job || list == INIT);
                let id: ContainerId = [kind.clone(), namespace.clone(), name.clone(), text(&container["name"], "")];
                change(
                    container,
                    ContainerContext {
                        ends,
                        named_ports: named_ports.get(&id),
                        killed_after_seconds,
                        taken_ports: &mut taken_ports,
                    },
                );
            }
        }
    }
}

/// Every container of an object's pods.
pub fn containers(object: &Value) -> impl Iterator<Item = &Value> {
    let spec = pod_template::spec_path(object).and_then(|path| object.pointer(path));
    let lists = spec.into_iter().flat_map(|spec| CONTAINERS.map(|list| &spec[list]));
    lists.filter_map(Value::as_array).flatten()
}

/// The keys of a pod spec that hold lists of containers.
const CONTAINERS: [&str; 2] = [INIT, "containers"];

const INIT: &str = "initContainers";

/// The contract's entry for a container's image.
fn image<'a>(container: &Value, images: &'a [Image]) -> Option<&'a Image> {
    entry(container["image"].as_str().unwrap_or_default(), images)
}

/// The contract's entry for an image.
pub fn entry<'a>(name: &str, images: &'a [Image]) -> Option<&'a Image> {
    images.iter().find(|image| pattern::matches(&image.name.value, without_tag(name)))
}

/// Whether a stub runs in place of this image.
pub fn has_stub(name: &str, images: &[Image]) -> bool {
    entry(name, images).is_some_and(|image| image.stub().is_some())
}

/// Whether a deployed container runs a stub, on any kind of cluster.
pub fn is_substitute(container: &Value, images: &[Image]) -> bool {
    container["command"][0] == PROGRAM || has_stub(container["image"].as_str().unwrap_or_default(), images)
}

/// The images of an object's containers.
pub fn names(object: &Value) -> impl Iterator<Item = &str> {
    containers(object).filter_map(|container| container["image"].as_str()).filter(|name| !name.is_empty())
}

/// Returns the arguments that make the Gauntlet binary run as a listener on these ports.
pub fn listener(ports: &[u16]) -> Vec<String> {
    ["agent", "listener"].into_iter().map(str::to_owned).chain(ports.iter().map(u16::to_string)).collect()
}

/// Whether a container is a listener, which responds only on its configured ports.
pub fn is_listener(container: &Value) -> bool {
    listener_arguments(container).is_some()
}

/// Whether a container is a listener configured for that port.
pub fn listens_on(container: &Value, port: u16) -> bool {
    listener_arguments(container).is_some_and(|ports| ports.contains(&port.to_string().as_str()))
}

/// A listener's arguments: ports and options. `None` for other containers.
fn listener_arguments(container: &Value) -> Option<Vec<&str>> {
    let argv = container["command"].as_array().into_iter().flatten();
    let command: Vec<&str> = argv.filter_map(Value::as_str).collect();
    match command[..] {
        [PROGRAM, "agent", "listener", ref arguments @ ..] => Some(arguments.to_vec()),
        _ => None,
    }
}

/// Whether a container is a listener that migrates a database.
pub fn migrates(container: &Value) -> bool {
    listener_arguments(container).is_some_and(|arguments| arguments.contains(&MIGRATES))
}

/// The arguments that give a listener its role in the system's job queue or database migration.
fn part(jobs: &JobPart) -> [String; 2] {
    let (option, variable) = match jobs {
        JobPart::Accept(variable) => ("--accepts-jobs", variable),
        JobPart::Do(variable) => ("--does-jobs", variable),
        JobPart::Migrate(variable) => (MIGRATES, variable),
    };
    [option.to_owned(), variable.clone()]
}

/// Changes a container's command to that of a listener, and removes the hooks and probes that need the real program.
fn make_listener(container: &mut Value, ports: &[u16], jobs: &[JobPart], context: ContainerContext<'_>) {
    let end = context.ends.then(|| ENDS.to_owned());
    let parts = jobs.iter().filter(|part| part.ends() == context.ends).flat_map(part);
    // An image may run in several workloads, and its listener answers on the ports that each container declares.
    let declared: Vec<u16> = container_ports(container).map(|(_, port)| port).collect();
    // If both the container and the contract list ports, the listener opens only ports from these two lists. A probe or
    // a Service that names any other port is a defect, which the listener must not hide.
    let is_own_port =
        |port: &u16| declared.is_empty() || ports.is_empty() || declared.contains(port) || ports.contains(port);
    let ports: Vec<u16> = match context.named_ports {
        Some(named_ports) if !named_ports.is_empty() => named_ports.iter().copied().filter(is_own_port).collect(),
        _ => ports.to_vec(),
    };
    let free: Vec<u16> = ports.into_iter().filter(|port| context.ends || context.taken_ports.insert(*port)).collect();
    container["command"] = std::iter::once(PROGRAM.to_owned()).chain(listener(&free)).chain(end).chain(parts).collect();
    let Some(container) = container.as_object_mut() else { return };
    container.remove("args");
    let hooks = container.remove("lifecycle");
    if let Some(seconds) =
        hooks.and_then(|hooks| pre_stop_sleep_seconds(&hooks["preStop"], context.killed_after_seconds))
    {
        container.insert("lifecycle".to_owned(), json!({"preStop": {"sleep": {"seconds": seconds}}}));
    }
    for probe in PROBES {
        if container.get(probe).is_some_and(|probe| !probe["exec"].is_null()) {
            container.remove(probe);
        }
        // A listener binds its pod's address, so a probe of a local `host` such as `127.0.0.1` may not reach it.
        // Without `host`, the probe goes to the pod's address. Probes of other hosts stay unchanged.
        let actions =
            container.get_mut(probe).and_then(Value::as_object_mut).into_iter().flat_map(|fields| fields.values_mut());
        for action in actions.filter_map(Value::as_object_mut) {
            if action.get("host").and_then(Value::as_str).is_some_and(is_local_host) {
                action.remove("host");
            }
        }
    }
}

/// Whether a host refers to the local machine.
fn is_local_host(host: &str) -> bool {
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback() || address.is_unspecified())
}

/// The number of seconds that a `preStop` hook sleeps before it does anything else. The stub gets a sleep action of the
/// same length. For a `sleep` command, the time is capped at the grace period, because the API rejects a longer sleep
/// action.
fn pre_stop_sleep_seconds(hook: &Value, killed_after_seconds: u64) -> Option<u64> {
    let by_command = || Some(hook::sleep(hook)?.seconds.min(killed_after_seconds)).filter(|seconds| *seconds > 0);
    hook["sleep"]["seconds"].as_u64().or_else(by_command)
}

fn replace(container: &mut Value, images: &[Image], agent_image: &str, context: ContainerContext<'_>) {
    let image = image(container, images);
    if let Some((ports, jobs)) = image.and_then(|image| as_listener(image, context.ends)) {
        run_agent(container, agent_image);
        return make_listener(container, ports, jobs, context);
    }
    match image.map(|image| &image.runs) {
        None | Some(ImageSource::Program | ImageSource::Nearest(_) | ImageSource::Listener(_)) => {}
        Some(ImageSource::Image(real)) => container["image"] = real.as_str().into(),
        Some(ImageSource::Stub(stub)) => {
            run_agent(container, agent_image);
            container["command"] = json!([PROGRAM, "stub", stub]);
            if let Some(container) = container.as_object_mut() {
                container.remove("args");
            }
        }
    }
}

/// Makes a container use the agent's image. The pull policy is `IfNotPresent`, because the image may exist only on the
/// nodes and in no registry.
fn run_agent(container: &mut Value, agent_image: &str) {
    container["image"] = agent_image.into();
    container["imagePullPolicy"] = "IfNotPresent".into();
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the images of a test contract, after replacing the line `runs: {stub: dashboard}` with the given text.
    fn images_with(runs: &str) -> Vec<Image> {
        let text = include_str!("../../../scenarios/systems/cordum/system.yaml");
        gauntlet_model::Contract::parse("c", &text.replacen("runs: {stub: dashboard}", runs, 1)).unwrap().images
    }

    fn parsed(images: &str) -> Vec<Image> {
        gauntlet_manifests::yaml::parse("images", images).unwrap()
    }

    fn container(image: &str) -> Value {
        let spec = json!({"containers": [{"name": "c", "image": image, "args": ["serve"]}]});
        let object = json!({"kind": "Deployment", "spec": {"template": {"spec": spec}}});
        let images = images_with("runs: {image: example.com/dashboard:v1}");
        replaced(vec![object], &images, "example.com/agent:1")[0]["spec"]["template"]["spec"]["containers"][0].clone()
    }

    #[test]
    fn a_stub_runs_this_program_with_the_service_name() {
        let container = container("cordum-api-gateway:v2");
        assert_eq!(container["image"], "example.com/agent:1");
        assert_eq!(container["command"], json!(["/gauntlet", "stub", "gateway"]));
        assert!(container.get("args").is_none());
        assert_eq!(container["imagePullPolicy"], "IfNotPresent");
    }

    #[test]
    fn a_listener_migrates_for_a_stub_in_containers_that_run_to_completion() {
        let images = parsed("[{name: api, runs: {stub: api}, jobs: {migrate: URL}}]");
        let container = json!([{"name": "api", "image": "api:1"}]);
        let pod = json!({"kind": "Pod", "spec": {"initContainers": container, "containers": container}});
        let pulled = replaced(vec![pod.clone()], &images, "agent:1").remove(0);
        assert_eq!(pulled["spec"]["containers"][0]["command"], json!([PROGRAM, "stub", "api"]));
        for pod in [pulled, listening(vec![pod], &images).remove(0)] {
            assert!(
                migrates(&pod["spec"]["initContainers"][0]) && !is_listener(&pod["spec"]["containers"][0]),
                "{pod}"
            );
        }
    }

    #[test]
    fn a_listener_may_bind_a_low_port_if_its_image_might_have_run_as_root() {
        for (port, mut spec, expected) in [
            (443, json!({}), true),
            (8443, json!({}), false),
            (443, json!({"securityContext": {"runAsUser": 1000}}), false),
            (443, json!({"securityContext": {"runAsNonRoot": true}}), false),
            (443, json!({"hostNetwork": true}), false),
        ] {
            let images = parsed(&format!("[{{name: proxy, runs: {{listener: [{port}]}}}}]"));
            spec["containers"] = json!([{"name": "proxy", "image": "proxy:1"}]);
            let pod = replaced(vec![json!({"kind": "Pod", "spec": spec})], &images, "agent:1").remove(0);
            assert_eq!(pod["spec"]["securityContext"]["sysctls"][0]["value"] == "0", expected, "{pod}");
        }
    }

    #[test]
    fn an_image_answers_in_each_workload_on_the_ports_that_it_has_there() {
        let images = parsed("[{name: proxy, runs: {listener: [8443, 9100]}}]");
        let workload = |name: &str, port: u16| {
            let container = json!({"name": "proxy", "image": "proxy:1", "ports": [{"containerPort": port}]});
            json!({"kind": "Deployment", "metadata": {"name": name},
                "spec": {"template": {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}}})
        };
        let objects = listening(vec![workload("a", 8443), workload("b", 9100)], &images);
        let port = |object: &Value| object["spec"]["template"]["spec"]["containers"][0]["command"][3].clone();
        assert_eq!(objects.iter().map(port).collect::<Vec<Value>>(), ["8443", "9100"]);
        let container = &objects[0]["spec"]["template"]["spec"]["containers"][0];
        assert!(listens_on(container, 8443) && !listens_on(container, 9100));
        assert!(!listens_on(&json!({"command": ["redis-server", "--port", "8443"]}), 8443));
    }

    #[test]
    fn a_listener_answers_no_probe_on_a_port_that_neither_its_container_nor_the_contract_has() {
        let container = json!({"name": "web", "image": "web:1", "ports": [{"containerPort": 80}],
            "livenessProbe": {"httpGet": {"port": 81}}});
        let object = json!({"kind": "Deployment", "metadata": {"name": "web"},
            "spec": {"template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}}}});
        for (ports, answers) in [("[80]", false), ("[80, 81]", true), ("[]", true)] {
            let images = parsed(&format!("[{{name: web, runs: {{listener: {ports}}}}}]"));
            let objects = listening(vec![object.clone()], &images);
            let container = &objects[0]["spec"]["template"]["spec"]["containers"][0];
            assert_eq!((listens_on(container, 80), listens_on(container, 81)), (true, answers), "{ports}");
        }
    }

    #[test]
    fn a_listener_gets_its_job_role_unless_it_runs_to_completion() {
        let images = parsed("[{name: worker, runs: {listener: [8081]}, jobs: {do: DATABASE_URL}}]");
        let of =
            |kind: &str| json!({"kind": kind, "spec": {"template": {"spec": {"containers": [{"image": "worker:1"}]}}}});
        let objects = listening(vec![of("Deployment"), of("Job")], &images);
        let command = |object: &Value| object["spec"]["template"]["spec"]["containers"][0]["command"].clone();
        let serves = json!([PROGRAM, "agent", "listener", "8081", "--does-jobs", "DATABASE_URL"]);
        assert_eq!(command(&objects[0]), serves);
        assert_eq!(command(&objects[1]), json!([PROGRAM, "agent", "listener", "8081", ENDS]));
    }

    #[test]
    fn an_image_migrates_as_init_container_and_accepts_jobs_otherwise() {
        let images =
            parsed("[{name: api, runs: {listener: [8080]}, jobs: {accept: DATABASE_URL, migrate: ADMIN_URL}}]");
        let spec = json!({"initContainers": [{"image": "api:1"}], "containers": [{"image": "api:1"}]});
        let objects = listening(vec![json!({"kind": "Deployment", "spec": {"template": {"spec": spec}}})], &images);
        let spec = &objects[0]["spec"]["template"]["spec"];
        let first = &spec["initContainers"][0];
        let then = &spec["containers"][0];
        assert_eq!(first["command"], json!([PROGRAM, "agent", "listener", "8080", ENDS, MIGRATES, "ADMIN_URL"]));
        assert_eq!(then["command"], json!([PROGRAM, "agent", "listener", "8080", "--accepts-jobs", "DATABASE_URL"]));
        assert!(migrates(first) && !migrates(then));
    }

    #[test]
    fn a_stub_waits_as_long_as_the_hook_of_its_program() {
        for (hook, seconds) in [
            (json!({"sleep": {"seconds": 5}}), Some(5)),
            (json!({"exec": {"command": ["sleep", "5"]}}), Some(5)),
            (json!({"exec": {"command": ["/bin/sh", "-c", "sleep 5s"]}}), Some(5)),
            (json!({"exec": {"command": ["sh", "-c", "sleep 5 && nginx -s quit"]}}), Some(5)),
            (json!({"exec": {"command": ["sh", "-c", "sleep 45; nginx -s quit"]}}), Some(30)),
            (json!({"exec": {"command": ["nginx", "-s", "quit"]}}), None),
            (json!({"httpGet": {"port": 80}}), None),
            (json!(null), None),
        ] {
            assert_eq!(pre_stop_sleep_seconds(&hook, 30), seconds, "{hook}");
        }
    }

    #[test]
    fn listeners_of_one_pod_do_not_take_each_others_ports() {
        let images = parsed("[{name: web, runs: {listener: [80, 9090]}}, {name: metrics, runs: {listener: [9090]}}]");
        let spec =
            json!({"containers": [{"name": "web", "image": "web:1"}, {"name": "metrics", "image": "metrics:1"}]});
        let object = json!({"kind": "Deployment", "spec": {"template": {"spec": spec}}});
        let objects = listening(vec![object.clone(), object], &images);
        for object in objects {
            let containers = &object["spec"]["template"]["spec"]["containers"];
            assert_eq!(containers[0]["command"], json!(["/gauntlet", "agent", "listener", "80", "9090"]));
            assert_eq!(containers[1]["command"], json!(["/gauntlet", "agent", "listener"]));
        }
    }

    fn listening_containers() -> Value {
        let images = images_with("runs: {listener: [80, 443]}");
        let container = json!({
            "image": "cordum-dashboard:v2",
            "command": ["/app"],
            "args": ["serve"],
            "readinessProbe": {"exec": {"command": ["/app", "ready"]}},
            "livenessProbe": {"httpGet": {"host": "127.0.0.1", "port": 80}},
        });
        let sidecar = json!({"image": "cordum-dashboard:v2", "restartPolicy": "Always"});
        let spec = json!({"initContainers": [container, sidecar], "containers": [container, {"image": "redis:7"}]});
        let workload = |kind: &str| json!({"kind": kind, "spec": {"template": {"spec": spec}}});
        let objects = listening(vec![workload("Deployment"), workload("Job")], &images);
        json!(objects.iter().map(|object| object["spec"]["template"]["spec"].clone()).collect::<Vec<Value>>())
    }

    #[test]
    fn a_listener_gets_its_ports_and_exits_in_jobs_and_init_containers() {
        let pods = listening_containers();
        let stays = json!(["/gauntlet", "agent", "listener", "80", "443"]);
        let ends = json!(["/gauntlet", "agent", "listener", "80", "443", "--ends"]);
        for (pod, list, index, command) in [
            (0, "containers", 0, &stays),
            (0, "initContainers", 0, &ends),
            (0, "initContainers", 1, &json!(["/gauntlet", "agent", "listener"])),
            (1, "containers", 0, &ends),
            (1, "initContainers", 1, &stays),
            (0, "containers", 1, &Value::Null),
        ] {
            assert_eq!(&pods[pod][list][index]["command"], command, "{pod} {list} {index}");
        }
    }

    #[test]
    fn a_listener_drops_arguments_and_exec_probes() {
        let container = &listening_containers()[0]["containers"][0];
        assert_eq!(container["image"], "cordum-dashboard:v2");
        assert!(container.get("args").is_none() && container.get("readinessProbe").is_none(), "{container}");
        assert_eq!(container["livenessProbe"]["httpGet"], json!({"port": 80}));
        assert!(is_local_host("localhost") && !is_local_host("10.96.0.1") && !is_local_host("example.com"));
    }

    #[test]
    fn a_real_image_takes_the_place_of_its_name_and_others_stay() {
        assert_eq!(container("cordum-dashboard:v2")["image"], "example.com/dashboard:v1");
        let other = container("redis:7.2");
        assert_eq!((other["image"].as_str(), other["args"][0].as_str()), (Some("redis:7.2"), Some("serve")));
    }
}
