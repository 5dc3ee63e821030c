//! Clusters start and stop, cleanly or not, and leave nothing behind: needs root, `runc` and `nft`.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use crate::support::host::{Host, eventually};
use crate::support::{self, DEADLINE, Sandbox, named_after, pods};
use embedded_network::address::{DNS_SERVICE, KUBERNETES_SERVICE};
use embedded_network::netns::NetNs;
use gauntlet_embedded::admin::Client;
use gauntlet_embedded::{ClusterStatus, Config, Error, Handle, clean, clean_dead, launch, list, stop};
use live_test::ordinary_user::{FIRST_SUBORDINATE, OrdinaryUser};
use live_test::{Failed, Test};
use nix::sys::signal::Signal::{self, SIGKILL, SIGTERM};
use nix::unistd::Pid;

type Outcome = Result<(), Failed>;

/// If this program was started with [`AS_USER`], runs the part of a test that needs a non-root user, and exits.
pub fn dispatch() {
    if std::env::args().nth(1).as_deref() == Some(AS_USER) {
        let runtime = tokio::runtime::Runtime::new().expect("a runtime");
        if let Err(failed) = runtime.block_on(as_ordinary_user()) {
            eprintln!("{}", failed.message().unwrap_or_default());
            std::process::exit(1);
        }
        std::process::exit(0);
    }
}

pub fn tests() -> Vec<Test> {
    vec![
        cluster_test(stopping_leaves_nothing),
        cluster_test(nodes_accept_pods_when_the_launch_returns).slow(),
        cluster_test(the_api_and_dns_answer_inside_the_cluster),
        cluster_test(a_privileged_pod_reaches_nothing_of_the_machine),
        cluster_test(a_released_volume_deletes_nothing_of_the_machine),
        cluster_test(scripts_for_busybox_run).slow(),
        cluster_test(sigterm_shuts_a_cluster_down_gracefully).slow(),
        cluster_test(the_end_of_the_launcher_ends_the_cluster).slow(),
        cluster_test(a_launch_given_up_at_any_moment_leaves_nothing).slow(),
        cluster_test(a_killed_server_is_cleaned_up_after).slow(),
        cluster_test(the_death_of_a_program_ends_the_cluster_with_its_name).slow(),
        cluster_test(a_detached_cluster_that_dies_keeps_its_log_until_it_is_cleaned).slow(),
        cluster_test(a_program_that_does_not_start_is_quoted),
        cluster_test(a_server_without_supervisor_ends).slow(),
        cluster_test(clean_removes_what_a_killed_cluster_left).slow(),
        cluster_test(nodes_that_stand_still_keep_nothing_alive).slow(),
        cluster_test(a_dead_cluster_makes_room_for_its_successor).slow(),
        cluster_test(a_detached_cluster_outlives_its_launcher).slow(),
        cluster_test(two_clusters_do_not_disturb_each_other).slow(),
        cluster_test(one_of_two_racing_starts_wins).slow(),
        cluster_test(a_running_cluster_is_not_cleaned).slow(),
        cluster_test(a_full_disk_is_refused),
        cluster_test(an_unusable_state_directory_is_refused),
        cluster_test(the_control_plane_has_more_cpu_weight_than_pods).slow(),
        cluster_test(root_in_a_pod_is_unprivileged_on_the_host).slow(),
        cluster_test(an_ordinary_user_has_clusters_that_own_nothing).slow(),
        cluster_test(a_wrong_configuration_is_refused),
    ]
}

fn cluster_test(body: impl AsyncFnOnce(Sandbox) -> Outcome + Send + 'static) -> Test {
    named_after(body, |body| -> Outcome {
        live_test::require_cluster();
        live_test::require_program("redis-server");
        live_test::require_program("ip");
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        runtime.block_on(body(Sandbox::new()?))
    })
}

fn send(signal: Signal, pid: i32) -> Outcome {
    Ok(nix::sys::signal::kill(Pid::from_raw(pid), signal)?)
}

fn supervisor(cluster: &Handle) -> Result<i32, Failed> {
    Ok(cluster.supervisor().ok_or("the supervisor is gone")?.cast_signed())
}

/// Starts a cluster and pods in it.
async fn launch_busy(sandbox: &Sandbox) -> Result<Handle, Failed> {
    let cluster = launch(sandbox.config("a"), DEADLINE).await?;
    let idle = Host::look(sandbox);
    pods::run(cluster.kubeconfig(), &["pause", "redis"]).await?;
    let busy = Host::look(sandbox);
    // Check that the snapshot shows the pods; otherwise tests for leftovers would pass trivially. Count only new
    // processes, because the earlier snapshot may include short-lived programs that set up the network.
    let started = busy.processes.difference(&idle.processes).count();
    if started < 2 || busy.cgroups.is_empty() || busy.files.is_empty() {
        return Err(format!("pods run, but nothing is seen of them: {idle:?}, then {busy:?}").into());
    }
    Ok(cluster)
}

async fn a_released_volume_deletes_nothing_of_the_machine(sandbox: Sandbox) -> Outcome {
    const VOLUMES: &str = "/api/v1/persistentvolumes";
    // The controller manager deletes the directory of a released `hostPath` volume only if it is below /tmp.
    let place = tempfile::tempdir_in("/tmp")?;
    let canary = place.path().join("canary");
    std::fs::create_dir(&canary)?;
    std::fs::set_permissions(&place, std::os::unix::fs::PermissionsExt::from_mode(0o777))?;
    let cluster = launch(sandbox.config("a"), DEADLINE).await?;
    let client = support::client::Client::new(cluster.kubeconfig()).await?;
    let mut events = client.watch(VOLUMES).await?;
    let spec = serde_json::json!({
        "capacity": {"storage": "1Mi"},
        "accessModes": ["ReadWriteOnce"],
        "persistentVolumeReclaimPolicy": "Delete",
        "hostPath": {"path": canary},
        "claimRef": {"namespace": "default", "name": "gone", "uid": "00000000-0000-0000-0000-000000000001"},
    });
    client.post(VOLUMES, serde_json::json!({"metadata": {"name": "leftover"}, "spec": spec})).await?;
    // The volume is deleted after its directory.
    while tokio::time::timeout(DEADLINE, events.next()).await??["type"] != "DELETED" {}
    cluster.stop(DEADLINE).await?;
    if canary.exists() { Ok(()) } else { Err("the directory of the machine is gone".into()) }
}

async fn stopping_leaves_nothing(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    let cluster = launch_busy(&sandbox).await?;
    Host::look(&sandbox).same_network_as(&before)?;
    cluster.stop(DEADLINE).await?;
    Host::look(&sandbox).same_as(&before)
}

async fn nodes_accept_pods_when_the_launch_returns(sandbox: Sandbox) -> Outcome {
    let cluster = launch(Config { nodes: Config::new("a", 9).nodes, ..sandbox.config("a") }, DEADLINE).await?;
    let list = support::client::Client::new(cluster.kubeconfig()).await?.get("/api/v1/nodes").await?;
    cluster.stop(DEADLINE).await?;
    let nodes = list["items"].as_array().into_iter().flatten();
    let untainted = nodes.filter(|node| node["spec"]["taints"].as_array().is_none_or(Vec::is_empty)).count();
    if untainted == 9 { Ok(()) } else { Err(format!("{untainted} of 9 nodes accept pods").into()) }
}

async fn the_api_and_dns_answer_inside_the_cluster(sandbox: Sandbox) -> Outcome {
    let cluster = launch(sandbox.config("a"), DEADLINE).await?;
    // The cluster's network namespace is mounted only in the server's mount namespace, so open it through /proc.
    let mounted = sandbox.config("a").paths().network().join("cluster");
    let seen = PathBuf::from(format!("/proc/{}/root{}", cluster.info().pid, mounted.display()));
    let namespace = NetNs::open(&seen)?;
    // The rules of Services follow the API a moment after it is ready.
    for service in [(KUBERNETES_SERVICE, 443), (DNS_SERVICE, 53)] {
        let start = Instant::now();
        while let Err(error) = namespace.connect(service.into()).await {
            if start.elapsed() > DEADLINE {
                return Err(format!("{service:?} is not reached: {error}").into());
            }
        }
    }
    // Pods with `hostNetwork` can reach every port that listens here. Only the expected ports may listen, so that no
    // pod can reach etcd.
    let table = namespace.run(|| Ok(std::fs::read_to_string("/proc/thread-self/net/tcp"))).await??;
    let listening = table.lines().map(|line| line.split_whitespace().collect::<Vec<_>>()).filter(|row| row[3] == "0A");
    let ports = listening.filter_map(|row| u16::from_str_radix(row[1].rsplit(':').next()?, 16).ok());
    let outside: Vec<u16> = cluster.info().outside.iter().flat_map(|host| host.tcp.clone()).collect();
    let others: Vec<u16> = ports.filter(|port| ![53, 6443, 10250].contains(port) && !outside.contains(port)).collect();
    cluster.stop(DEADLINE).await?;
    if others.is_empty() { Ok(()) } else { Err(format!("something listens on {others:?}").into()) }
}

async fn a_privileged_pod_reaches_nothing_of_the_machine(sandbox: Sandbox) -> Outcome {
    let cluster = launch(sandbox.config("a"), DEADLINE).await?;
    let printed = pods::finish(
        cluster.kubeconfig(),
        "test -e /host/etc/passwd && echo files; ln -s /etc /settings/..2 2>/dev/null && echo links; \
         mount -t tmpfs none /mnt 2>/dev/null && echo mounts; cat /settings/text",
    )
    .await?;
    cluster.stop(DEADLINE).await?;
    if printed == "first" { Ok(()) } else { Err(format!("the pod printed {printed:?}").into()) }
}

async fn scripts_for_busybox_run(sandbox: Sandbox) -> Outcome {
    live_test::require_program("busybox");
    let cluster = launch(sandbox.config("a"), DEADLINE).await?;
    let setting = || std::fs::read_to_string("/proc/sys/vm/max_map_count");
    let before = setting()?;
    let script = r#"set -e -o pipefail; word=shell; [[ $word == sh* ]]; echo -e "${word:0:2}"; /bin/ash -c 'usleep 1'
        for command in $(busybox --list); do command -v "$command" > /dev/null || echo "no $command"; done
        sysctl -w vm.no_such_key=1 2> /dev/null && echo "any key"
        sysctl -w vm.max_map_count=262145 2> /dev/null"#;
    let printed = pods::finish(cluster.kubeconfig(), script).await?;
    cluster.stop(DEADLINE).await?;
    let is_right = printed == "sh\nvm.max_map_count = 262145\n" && setting()? == before;
    if is_right { Ok(()) } else { Err(format!("the pod printed {printed:?}").into()) }
}

async fn sigterm_shuts_a_cluster_down_gracefully(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    let cluster = launch_busy(&sandbox).await?;
    send(SIGTERM, supervisor(&cluster)?)?;
    cluster.ended().await?;
    Host::look(&sandbox).same_as(&before)
}

async fn the_end_of_the_launcher_ends_the_cluster(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    let cluster = launch_busy(&sandbox).await?;
    // As when the launcher exits: the pipes close, and nothing waits for the cluster.
    drop(cluster);
    eventually("everything is gone", || Host::look(&sandbox).same_as(&before)).await
}

async fn a_launch_given_up_at_any_moment_leaves_nothing(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    for moment in [0, 2, 4, 8, 16, 32, 64, 128, 512].map(Duration::from_millis) {
        // This drops either the cluster's handle or, after a timeout, the unfinished launch.
        drop(tokio::time::timeout(moment, launch(sandbox.config("a"), DEADLINE)).await);
        eventually("everything is gone", || Host::look(&sandbox).same_as(&before)).await?;
    }
    Ok(())
}

async fn a_killed_server_is_cleaned_up_after(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    let cluster = launch_busy(&sandbox).await?;
    send(SIGKILL, cluster.info().pid)?;
    let error = cluster.ended().await.err();
    if !matches!(&error, Some(Error::Died { how, .. }) if how.contains("signal 9")) {
        return Err(format!("the death was reported as {error:?}").into());
    }
    Host::look(&sandbox).same_as(&before)
}

async fn the_death_of_a_program_ends_the_cluster_with_its_name(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    let cluster = launch(sandbox.config("a"), DEADLINE).await?;
    kill_scheduler(&sandbox)?;
    match cluster.ended().await {
        Err(Error::Died { what, last_words, .. }) if what == "kube-scheduler" && !last_words.is_empty() => {}
        other => return Err(format!("the death was reported as {other:?}").into()),
    }
    Host::look(&sandbox).same_as(&before)
}

fn kill_scheduler(sandbox: &Sandbox) -> Outcome {
    let name = |pid: &i32| std::fs::read_to_string(format!("/proc/{pid}/comm")).unwrap_or_default();
    let scheduler = Host::look(sandbox).processes.into_iter().find(|pid| name(pid).starts_with("kube-scheduler"));
    send(SIGKILL, scheduler.ok_or("no scheduler runs")?)
}

async fn a_detached_cluster_that_dies_keeps_its_log_until_it_is_cleaned(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    drop(launch(Config { detached: true, ..sandbox.config("a") }, DEADLINE).await?);
    kill_scheduler(&sandbox)?;
    eventually("it is listed as dead, with the cause", || match &list(&sandbox.state_dir())?[..] {
        [cluster]
            if cluster.status == ClusterStatus::Dead
                && std::fs::read_to_string(&cluster.log)?.contains("kube-scheduler") =>
        {
            Ok(())
        }
        listed => Err(format!("{listed:?}").into()),
    })
    .await?;
    clean_dead(&sandbox.state_dir());
    eventually("everything is gone", || Host::look(&sandbox).same_as(&before)).await
}

async fn a_program_that_does_not_start_is_quoted(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    let mut config = sandbox.config("a");
    // The scheduler knows none of the API server's flags.
    config.kubernetes.api_server = config.kubernetes.scheduler.clone();
    match launch(config, DEADLINE).await {
        Err(error) if ["kube-apiserver exited", "unknown flag"].iter().all(|text| error.to_string().contains(text)) => {
        }
        other => return Err(format!("the launch ended with {:?}", other.err()).into()),
    }
    Host::look(&sandbox).same_as(&before)
}

async fn a_server_without_supervisor_ends(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    let cluster = launch_busy(&sandbox).await?;
    send(SIGKILL, supervisor(&cluster)?)?;
    eventually("no process is left", || Host::look(&sandbox).same_processes_as(&before)).await?;
    clean(&sandbox.state_dir(), "a")?;
    Host::look(&sandbox).same_as(&before)
}

async fn clean_removes_what_a_killed_cluster_left(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    kill_all(launch_busy(&sandbox).await?).await?;
    let listed = list(&sandbox.state_dir())?;
    if listed.iter().map(|cluster| &cluster.status).ne([&ClusterStatus::Dead]) {
        return Err(format!("a killed cluster is listed as {listed:?}").into());
    }
    let (cleaned, errors) = clean_dead(&sandbox.state_dir());
    if cleaned != ["a"] || !errors.is_empty() {
        return Err(format!("cleaned {cleaned:?} with {errors:?}").into());
    }
    Host::look(&sandbox).same_as(&before)
}

/// Frozen processes end with their cluster, however that ends.
async fn nodes_that_stand_still_keep_nothing_alive(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    for ending in ["gracefully", "killed server", "killed at once"] {
        let cluster = launch_busy(&sandbox).await?;
        for node in &cluster.info().nodes {
            Client::new(cluster.admin_socket()).freeze_node(node).await?;
        }
        match ending {
            "gracefully" => cluster.stop(DEADLINE).await?,
            "killed server" => {
                send(SIGKILL, cluster.info().pid)?;
                drop(tokio::time::timeout(DEADLINE, cluster.ended()).await?);
            }
            _ => {
                kill_all(cluster).await?;
                clean(&sandbox.state_dir(), "a")?;
            }
        }
        Host::look(&sandbox)
            .same_as(&before)
            .map_err(|failed| format!("{ending}: {}", failed.message().unwrap_or_default()))?;
    }
    Ok(())
}

/// Kills supervisor and server at once, and waits until the supervisor is dead.
async fn kill_all(cluster: Handle) -> Outcome {
    send(SIGKILL, supervisor(&cluster)?)?;
    // The server may have ended with its supervisor.
    let _ = send(SIGKILL, cluster.info().pid);
    match cluster.ended().await {
        Err(Error::Died { .. }) => Ok(()),
        other => Err(format!("a killed cluster ended with {other:?}").into()),
    }
}

async fn a_dead_cluster_makes_room_for_its_successor(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    kill_all(launch_busy(&sandbox).await?).await?;
    let cluster = launch(sandbox.config("a"), DEADLINE).await?;
    cluster.stop(DEADLINE).await?;
    Host::look(&sandbox).same_as(&before)
}

async fn a_detached_cluster_outlives_its_launcher(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    let cluster = launch(Config { detached: true, ..sandbox.config("a") }, DEADLINE).await?;
    let info = cluster.info().clone();
    drop(cluster);
    let listed = list(&sandbox.state_dir())?;
    if listed.iter().map(|cluster| &cluster.status).ne([&ClusterStatus::Running(Some(info.clone()))]) {
        return Err(format!("a detached cluster is listed as {listed:?}").into());
    }
    let reply = Client::new(&info.admin_socket).info().await?;
    if reply != info {
        return Err(format!("the cluster says {reply:?} of itself, not {info:?}").into());
    }
    stop(&sandbox.state_dir(), "a", DEADLINE).await?;
    // The supervisor exits just after it has removed the cluster's directory.
    eventually("everything is gone", || Host::look(&sandbox).same_as(&before)).await
}

async fn two_clusters_do_not_disturb_each_other(sandbox: Sandbox) -> Outcome {
    let (a, b) = tokio::join!(launch(sandbox.config("a"), DEADLINE), launch(sandbox.config("b"), DEADLINE));
    let a = a?;
    let b = b?;
    a.stop(DEADLINE).await?;
    Client::new(b.admin_socket()).info().await?;
    Ok(b.stop(DEADLINE).await?)
}

async fn one_of_two_racing_starts_wins(sandbox: Sandbox) -> Outcome {
    let before = Host::look(&sandbox);
    let (a, b) = tokio::join!(launch(sandbox.config("a"), DEADLINE), launch(sandbox.config("a"), DEADLINE));
    let (winner, loser) = match (a, b) {
        (Ok(winner), Err(loser)) | (Err(loser), Ok(winner)) => (winner, loser),
        (Ok(_), Ok(_)) => return Err("both won".into()),
        (Err(a), Err(b)) => return Err(format!("both lost: {a}; {b}").into()),
    };
    if loser != (Error::Running { id: "a".into() }) {
        return Err(format!("the losing launch failed with {loser}").into());
    }
    Client::new(winner.admin_socket()).info().await?;
    winner.stop(DEADLINE).await?;
    Host::look(&sandbox).same_as(&before)
}

async fn a_running_cluster_is_not_cleaned(sandbox: Sandbox) -> Outcome {
    let cluster = launch(sandbox.config("a"), DEADLINE).await?;
    if clean(&sandbox.state_dir(), "a") != Err(Error::Running { id: "a".into() }) {
        return Err("a running cluster could be cleaned".into());
    }
    let (cleaned, errors) = clean_dead(&sandbox.state_dir());
    if !cleaned.is_empty() || !errors.is_empty() {
        return Err(format!("cleaned {cleaned:?} with {errors:?}").into());
    }
    cluster.stop(DEADLINE).await?;
    match clean(&sandbox.state_dir(), "a") {
        Err(Error::Unknown { .. }) => Ok(()),
        other => Err(format!("a stopped cluster is still known: {other:?}").into()),
    }
}

/// Expects the launch to fail with an error that satisfies `matches` and has a remedy, and to leave nothing behind.
async fn refused(sandbox: &Sandbox, config: Config, matches: fn(&Error) -> bool) -> Outcome {
    let before = Host::look(sandbox);
    match launch(config, DEADLINE).await {
        Err(error) if matches(&error) && error.remedy().is_some() => Host::look(sandbox).same_as(&before),
        Err(error) => Err(format!("refused with {error} (remedy: {:?})", error.remedy()).into()),
        Ok(_) => Err("it was not refused".into()),
    }
}

async fn a_full_disk_is_refused(sandbox: Sandbox) -> Outcome {
    let disk = sandbox.small_disk()?;
    let config = Config { state_dir: disk.path().to_owned(), ..sandbox.config("a") };
    refused(&sandbox, config, |error| matches!(error, Error::DiskFull { free_mib, .. } if *free_mib < 10)).await
}

async fn an_unusable_state_directory_is_refused(sandbox: Sandbox) -> Outcome {
    let config = Config { state_dir: "/proc/gauntlet".into(), ..sandbox.config("a") };
    refused(&sandbox, config, |error| matches!(error, Error::StateDir { .. })).await
}

async fn a_wrong_configuration_is_refused(sandbox: Sandbox) -> Outcome {
    match launch(sandbox.config("not/an/id"), DEADLINE).await {
        Err(Error::InvalidConfig { what }) if what.contains("not/an/id") => Ok(()),
        Err(other) => Err(format!("refused with {other}").into()),
        Ok(_) => Err("it was not refused".into()),
    }
}

async fn the_control_plane_has_more_cpu_weight_than_pods(sandbox: Sandbox) -> Outcome {
    let first = "/sys/fs/cgroup/cpu";
    let unified = "/sys/fs/cgroup";
    let read = |path: String| std::fs::read_to_string(path).unwrap_or_default();
    let is_unified = read(format!("{unified}/cgroup.controllers")).split_whitespace().any(|name| name == "cpu");
    live_test::require(is_unified || !read(format!("{first}/cpu.shares")).is_empty(), "needs the cpu controller");
    let (mount, file, expected) =
        if is_unified { (unified, "cpu.weight", "800") } else { (first, "cpu.shares", "8192") };
    let cluster = launch(sandbox.config("a"), DEADLINE).await?;
    let [members, weight] = ["cgroup.procs", file].map(|file| read(format!("{mount}/gauntlet/supervisors/{file}")));
    let is_member = members.lines().any(|pid| pid == cluster.info().pid.to_string());
    cluster.stop(DEADLINE).await?;
    if is_member && weight.trim() == expected {
        return Ok(());
    }
    Err(format!("the group has the weight {weight:?} and the processes {members:?}").into())
}

async fn root_in_a_pod_is_unprivileged_on_the_host(sandbox: Sandbox) -> Outcome {
    for (host_access, expected) in [(false, "0 2147483648 2147483647"), (true, "0 0 4294967295")] {
        let cluster = launch(Config { host_access, ..sandbox.config("a") }, DEADLINE).await?;
        let map = pods::finish(cluster.kubeconfig(), "cat /proc/self/uid_map").await?;
        cluster.stop(DEADLINE).await?;
        if map.split_whitespace().collect::<Vec<_>>().join(" ") != expected {
            return Err(format!("with host_access: {host_access} its ids are {map:?}").into());
        }
    }
    Ok(())
}

/// The argument that reruns this program as an ordinary user: it prints a root pod's uid map, then cleans up a killed
/// cluster.
const AS_USER: &str = "as-ordinary-user";

async fn an_ordinary_user_has_clusters_that_own_nothing(sandbox: Sandbox) -> Outcome {
    live_test::require_program("newuidmap");
    // Fetch the programs into root's cache, which the user reads.
    support::kubernetes::programs();
    let user = OrdinaryUser::with_home(&sandbox.state_dir())?;
    let mut command = user.command(&std::env::current_exe()?)?;
    let output = command.arg(AS_USER).env("GAUNTLET_STATE_DIR", user.home().join("state")).output()?;
    let printed = String::from_utf8_lossy(&output.stdout);
    let expected = format!("0 {FIRST_SUBORDINATE} 65536");
    if output.status.success() && printed.split_whitespace().collect::<Vec<_>>().join(" ") == expected {
        return Ok(());
    }
    Err(format!("it printed {printed:?} and {:?}", String::from_utf8_lossy(&output.stderr)).into())
}

async fn as_ordinary_user() -> Outcome {
    let state_dir = gauntlet_embedded::default_state_dir();
    let config =
        Config { state_dir: state_dir.clone(), kubernetes: support::kubernetes::programs(), ..Config::new("a", 1) };
    let cluster = launch(config.clone(), DEADLINE).await?;
    println!("{}", pods::finish(cluster.kubeconfig(), "cat /proc/self/uid_map").await?);
    pods::run(cluster.kubeconfig(), &["redis"]).await?;
    let further = Config { ids: vec![1_000_650_000], id: "b".into(), ..config.clone() };
    let other = launch(further, DEADLINE).await?;
    let script = "touch /tmp/a && chown 1000650000:1000650000 /tmp/a && stat -c %u:%g /tmp/a";
    let owner = pods::finish(other.kubeconfig(), script).await?;
    other.stop(DEADLINE).await?;
    if owner.trim() != "1000650000:1000650000" {
        return Err(format!("a file given to 1000650000 belongs to {owner:?}").into());
    }
    let admin = Client::new(cluster.admin_socket());
    admin.freeze_node("node-1").await?;
    admin.return_node("node-1").await?;
    kill_all(cluster).await?;
    clean(&state_dir, "a")?;
    launch(config, DEADLINE).await?.stop(DEADLINE).await?;
    match list(&state_dir)?.is_empty() {
        true => Ok(()),
        false => Err("something is left".into()),
    }
}
