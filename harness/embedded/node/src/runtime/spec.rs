//! The OCI runtime specification of a container: a pure function of its configuration.
//!
//! Defaults (capabilities, masked paths, devices' rules, mounts) are those that containerd gives to containers.

use std::collections::BTreeMap;
use std::path::Path;

use nix::libc::O_DSYNC;
use rustix::thread::CapabilitySet;
use serde_json::{Value, json};

use super::config::{Capabilities, ContainerConfig, Limits, Mount, MountKind, Processes, Root};

/// containerd's default set.
const DEFAULT_CAPABILITIES: [&str; 14] = [
    "AUDIT_WRITE",
    "CHOWN",
    "DAC_OVERRIDE",
    "FOWNER",
    "FSETID",
    "KILL",
    "MKNOD",
    "NET_BIND_SERVICE",
    "NET_RAW",
    "SETFCAP",
    "SETGID",
    "SETPCAP",
    "SETUID",
    "SYS_CHROOT",
];

/// The capabilities that `ALL` adds to the default set. Together, the two lists have every capability of Linux 5.9 and
/// later.
const FURTHER_CAPABILITIES: [&str; 27] = [
    "AUDIT_CONTROL",
    "AUDIT_READ",
    "BLOCK_SUSPEND",
    "BPF",
    "CHECKPOINT_RESTORE",
    "DAC_READ_SEARCH",
    "IPC_LOCK",
    "IPC_OWNER",
    "LEASE",
    "LINUX_IMMUTABLE",
    "MAC_ADMIN",
    "MAC_OVERRIDE",
    "NET_ADMIN",
    "NET_BROADCAST",
    "PERFMON",
    "SYS_ADMIN",
    "SYS_BOOT",
    "SYS_MODULE",
    "SYS_NICE",
    "SYS_PACCT",
    "SYS_PTRACE",
    "SYS_RAWIO",
    "SYS_RESOURCE",
    "SYS_TIME",
    "SYS_TTY_CONFIG",
    "SYSLOG",
    "WAKE_ALARM",
];

/// The capabilities with which a container could mount the machine's disks, or reach its kernel, clock or logs.
/// Containers get them only if host access is allowed.
const HOST_CAPABILITIES: [&str; 15] = [
    "AUDIT_CONTROL",
    "BLOCK_SUSPEND",
    "BPF",
    "DAC_READ_SEARCH",
    "MAC_ADMIN",
    "MAC_OVERRIDE",
    "PERFMON",
    "SYS_ADMIN",
    "SYS_BOOT",
    "SYS_MODULE",
    "SYS_PACCT",
    "SYS_RAWIO",
    "SYS_TIME",
    "SYSLOG",
    "WAKE_ALARM",
];

const MASKED: [&str; 10] = [
    "/proc/acpi",
    "/proc/asound",
    "/proc/interrupts",
    "/proc/kcore",
    "/proc/keys",
    "/proc/latency_stats",
    "/proc/sched_debug",
    "/proc/timer_list",
    "/proc/timer_stats",
    "/sys/firmware",
];

const READ_ONLY: [&str; 5] = ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"];

/// The system calls that are intercepted to observe syncs. `sync_file_range` is left out, because it does not guarantee
/// that data survives a power loss.
pub const SYNC_CALLS: [&str; 8] = ["fdatasync", "fsync", "msync", "rename", "renameat", "renameat2", "sync", "syncfs"];

/// The system calls that the default seccomp profile denies to containers without `CAP_SYS_ADMIN`. They load code into
/// the kernel, change mounts, namespaces, clocks or swap, or read other processes' keys. containerd's profile lists the
/// allowed calls instead, but such a list would need updates for new kernels.
const REFUSED_SYSTEM_CALLS: [&str; 29] = [
    "acct",
    "add_key",
    "bpf",
    "clock_adjtime",
    "clock_settime",
    "delete_module",
    "finit_module",
    "fsconfig",
    "fsmount",
    "fsopen",
    "init_module",
    "kexec_file_load",
    "kexec_load",
    "keyctl",
    "mount",
    "mount_setattr",
    "move_mount",
    "open_by_handle_at",
    "open_tree",
    "perf_event_open",
    "pivot_root",
    "reboot",
    "request_key",
    "setns",
    "settimeofday",
    "swapoff",
    "swapon",
    "umount2",
    "unshare",
];

const EPERM: i32 = 1;

/// Builds the OCI specification. `system_mounts` complete the root file system, for example with the host's programs.
/// `cgroup` is the absolute path of the container's cgroup. It is `None` if the host's cgroups cannot be written, and
/// the container then has no limits.
pub fn render(config: &ContainerConfig, system_mounts: &[Mount], cgroup: Option<&str>) -> Value {
    let unconfined = config.privileged && config.host_access;
    let mut mounts = standard_mounts(unconfined);
    // Mount the cgroup, because runtimes such as the JVM read their limits from it to size their heaps and pools.
    let sees_cgroup = cgroup.is_some() && matches!(config.root, Root::Layers { .. });
    if sees_cgroup {
        mounts.push(file_system("/sys/fs/cgroup", "cgroup", "cgroup", &["nosuid", "noexec", "nodev", "ro"]));
    }
    mounts.extend(system_mounts.iter().chain(&config.mounts).map(mount));
    let mut linux = json!({
        "namespaces": namespaces(config, sees_cgroup),
        "maskedPaths": if unconfined { json!([]) } else { json!(MASKED) },
        "readonlyPaths": if unconfined { json!([]) } else { json!(READ_ONLY) },
    });
    if let Some(path) = cgroup {
        linux["cgroupsPath"] = path.into();
        linux["resources"] = resources(&config.limits, unconfined);
    }
    if !config.sysctls.is_empty() {
        linux["sysctl"] = config.sysctls.iter().cloned().collect::<BTreeMap<_, _>>().into_iter().collect();
    }
    let administers = config.privileged || capabilities(config).iter().any(|name| name == "CAP_SYS_ADMIN");
    if config.seccomp && !administers {
        linux["seccomp"] = json!({
            "defaultAction": "SCMP_ACT_ALLOW",
            "syscalls": [{"names": REFUSED_SYSTEM_CALLS, "action": "SCMP_ACT_ERRNO", "errnoRet": EPERM}],
        });
    }
    json!({
        "ociVersion": "1.0.2",
        "process": process(config),
        "root": {"path": "rootfs", "readonly": config.read_only_root},
        "hostname": config.hostname,
        "mounts": mounts,
        "linux": linux,
    })
}

/// Makes a container use its pod's IPC namespace, and the directory `shm` as `/dev/shm`.
pub fn share_memory(spec: &mut Value, ipc: &Path, shm: &Path) {
    let namespaces = spec["linux"]["namespaces"].as_array_mut().into_iter().flatten();
    namespaces.filter(|namespace| namespace["type"] == "ipc").for_each(|namespace| namespace["path"] = json!(ipc));
    let mut mounts = spec["mounts"].as_array_mut().into_iter().flatten();
    if let Some(own) = mounts.find(|mount| mount["destination"] == "/dev/shm") {
        let options = ["rbind", "rprivate", "nosuid", "noexec", "nodev", "rw"];
        *own = json!({"destination": "/dev/shm", "type": "bind", "source": shm, "options": options});
    }
}

/// The settings for `runc update`. A limit that a container has cannot be removed.
pub fn resized(limits: &Limits) -> Value {
    let mut resources = resources(limits, false);
    resources.as_object_mut().map(|resources| resources.shift_remove("devices"));
    resources
}

/// Enables seccomp notifications for the container's syncs through the socket at `listener`. Denied calls stay denied.
pub fn notify_syncs(spec: &mut Value, listener: &Path) {
    let seccomp = &mut spec["linux"]["seccomp"];
    if seccomp.is_null() {
        *seccomp = json!({"defaultAction": "SCMP_ACT_ALLOW", "syscalls": []});
    }
    seccomp["listenerPath"] = json!(listener);
    if let Some(rules) = seccomp["syscalls"].as_array_mut() {
        rules.push(json!({"names": SYNC_CALLS, "action": "SCMP_ACT_NOTIFY"}));
        // `O_SYNC` includes the bit of `O_DSYNC`.
        for (call, flags) in [("open", 1), ("openat", 2)] {
            let has_bit = json!({"index": flags, "op": "SCMP_CMP_MASKED_EQ", "value": O_DSYNC, "valueTwo": O_DSYNC});
            rules.push(json!({"names": [call], "action": "SCMP_ACT_NOTIFY", "args": [has_bit]}));
        }
    }
}

fn process(config: &ContainerConfig) -> Value {
    let mut env: Vec<(&str, &str)> = Vec::new();
    for (key, value) in &config.env {
        env.retain(|(k, _)| k != key);
        env.push((key, value));
    }
    let env: Vec<String> = env.into_iter().map(|(key, value)| format!("{key}={value}")).collect();
    let bounding = capabilities(config);
    // Only root starts with its capabilities in effect; the kernel clears them for others on exec.
    let effective = if config.user.uid == 0 { bounding.clone() } else { Vec::new() };
    json!({
        "terminal": config.interaction.tty,
        "user": {
            "uid": config.user.uid,
            "gid": config.user.gid,
            "additionalGids": config.user.additional_gids,
        },
        "args": config.args,
        "env": env,
        "cwd": config.working_dir,
        "capabilities": {
            "bounding": bounding, "effective": effective, "permitted": effective, "inheritable": [], "ambient": [],
        },
        "noNewPrivileges": config.no_new_privileges && !config.privileged,
    })
}

/// The bounding set of a container, sorted, with the `CAP_` prefix.
pub fn capabilities(config: &ContainerConfig) -> Vec<String> {
    let permitted_set = rustix::thread::capabilities(None).map(|sets| sets.permitted);
    let held = |name: &str| match (&permitted_set, CapabilitySet::from_name(name)) {
        (Ok(permitted_set), Some(one)) => permitted_set.contains(one),
        _ => true,
    };
    let mut set = bounding_set(&config.capabilities, config.privileged, held);
    set.retain(|name| config.host_access || !HOST_CAPABILITIES.contains(&name.trim_start_matches("CAP_")));
    set
}

/// The bounding set. As with containerd, `ALL` means all capabilities that this process holds.
fn bounding_set(wanted: &Capabilities, privileged: bool, held: impl Fn(&str) -> bool) -> Vec<String> {
    let all = || DEFAULT_CAPABILITIES.into_iter().chain(FURTHER_CAPABILITIES).map(str::to_owned);
    let plain = |name: &String| name.to_uppercase().trim_start_matches("CAP_").to_owned();
    let mut set: Vec<String> = if privileged || wanted.add.iter().any(|name| plain(name) == "ALL") {
        all().filter(|name| held(name)).collect()
    } else {
        DEFAULT_CAPABILITIES.into_iter().map(str::to_owned).collect()
    };
    if wanted.drop.iter().any(|name| plain(name) == "ALL") {
        set.clear();
    }
    set.retain(|name| !wanted.drop.iter().any(|dropped| plain(dropped) == *name));
    set.extend(wanted.add.iter().map(plain).filter(|name| all().any(|known| known == *name)));
    set.sort();
    set.dedup();
    set.into_iter().map(|name| format!("CAP_{name}")).collect()
}

fn namespaces(config: &ContainerConfig, with_cgroup: bool) -> Value {
    let pid = match config.processes {
        Processes::Of(pid) => Some(json!({"type": "pid", "path": format!("/proc/{pid}/ns/pid")})),
        Processes::Own => Some(json!({"type": "pid"})),
        Processes::Host => None,
    };
    let network = json!({"type": "network", "path": config.netns});
    let others =
        ["ipc", "uts", "mount"].into_iter().chain(with_cgroup.then_some("cgroup")).map(|kind| json!({"type": kind}));
    pid.into_iter().chain([network]).chain(others).collect()
}

fn standard_mounts(unconfined: bool) -> Vec<Value> {
    let sys = if unconfined { "rw" } else { "ro" };
    let terminals = ["nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"];
    vec![
        file_system("/proc", "proc", "proc", &["nosuid", "noexec", "nodev"]),
        file_system("/dev", "tmpfs", "tmpfs", &["nosuid", "strictatime", "mode=755", "size=65536k"]),
        file_system("/dev/pts", "devpts", "devpts", &terminals),
        file_system("/dev/shm", "tmpfs", "shm", &["nosuid", "noexec", "nodev", "mode=1777", "size=65536k"]),
        file_system("/dev/mqueue", "mqueue", "mqueue", &["nosuid", "noexec", "nodev"]),
        file_system("/sys", "sysfs", "sysfs", &["nosuid", "noexec", "nodev", sys]),
    ]
}

fn file_system(destination: &str, kind: &str, source: &str, options: &[&str]) -> Value {
    json!({"destination": destination, "type": kind, "source": source, "options": options})
}

fn mount(mount: &Mount) -> Value {
    let access = if mount.read_only { "ro" } else { "rw" };
    match &mount.kind {
        MountKind::Bind { source } => json!({"destination": mount.target, "type": "bind", "source": source,
            "options": ["rbind", "rprivate", access]}),
        MountKind::Tmpfs { size_bytes, mode } => {
            let mut options = vec!["nosuid".to_owned(), "nodev".into(), access.into(), format!("mode={mode:o}")];
            options.extend(size_bytes.map(|bytes| format!("size={bytes}")));
            json!({"destination": mount.target, "type": "tmpfs", "source": "tmpfs", "options": options})
        }
    }
}

/// Builds the cgroup settings of the OCI specification. CPU shares and quota are computed as in the kubelet
/// (pkg/kubelet/cm/helpers_linux.go): with a period of 100 ms, at least 2 shares, and a quota of at least 1 ms.
fn resources(limits: &Limits, all_devices: bool) -> Value {
    let mut resources = json!({"devices": [{"allow": all_devices, "access": "rwm"}]});
    if let Some(bytes) = limits.memory_bytes {
        resources["memory"] = json!({"limit": bytes, "swap": bytes});
    }
    let shares = limits.cpu_request_milli.or(limits.cpu_milli).map_or(2, |milli| (milli * 1024 / 1000).max(2));
    resources["cpu"] = json!({"shares": shares});
    if let Some(milli) = limits.cpu_milli {
        resources["cpu"]["period"] = 100_000.into();
        resources["cpu"]["quota"] = (milli * 100).max(1000).into();
    }
    resources
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::runtime::config::{Interaction, User};

    pub(crate) fn config() -> ContainerConfig {
        ContainerConfig {
            root: Root::Machine { volumes: vec![] },
            id: "c".into(),
            pod: "pod".into(),
            cgroup: "pod/c".into(),
            args: vec!["sleep".into(), "1".into()],
            env: vec![("PATH".into(), "/usr/bin:/bin".into())],
            working_dir: "/".into(),
            user: User { uid: 999, gid: 999, additional_gids: vec![5] },
            hostname: "pod".into(),
            netns: "/proc/self/ns/net".into(),
            processes: Processes::Own,
            mounts: Vec::new(),
            read_only_root: true,
            no_new_privileges: true,
            privileged: false,
            host_access: true,
            capabilities: Capabilities::default(),
            seccomp: false,
            sysctls: Vec::new(),
            interaction: Interaction::default(),
            limits: Limits::default(),
            log_path: "/dev/null".into(),
            syncs: None,
        }
    }

    fn bounding(add: &[&str], drop: &[&str]) -> Vec<String> {
        let names = |list: &[&str]| list.iter().map(|s| (*s).to_owned()).collect();
        bounding_set(&Capabilities { add: names(add), drop: names(drop) }, false, |_| true)
    }

    #[test]
    fn dropping_all_leaves_only_what_is_added() {
        assert!(bounding(&[], &["ALL"]).is_empty());
        assert_eq!(bounding(&["NET_BIND_SERVICE"], &["ALL"]), ["CAP_NET_BIND_SERVICE"]);
        assert_eq!(bounding(&[], &[]).len(), 14);
        assert_eq!(bounding(&["ALL"], &[]).len(), 41);
        assert!(!bounding(&[], &["net_raw"]).contains(&"CAP_NET_RAW".to_owned()));
    }

    #[test]
    fn a_container_sees_its_own_processes_or_anothers_or_all() {
        let namespaces_with = |processes| namespaces(&ContainerConfig { processes, ..config() }, false);
        assert_eq!(namespaces_with(Processes::Own)[0], json!({"type": "pid"}));
        assert_eq!(namespaces_with(Processes::Of(7))[0], json!({"type": "pid", "path": "/proc/7/ns/pid"}));
        let of_all = namespaces_with(Processes::Host);
        assert!(of_all.as_array().unwrap().iter().all(|namespace| namespace["type"] != "pid"), "{of_all}");
    }

    #[test]
    fn privileged_containers_get_all_held_capabilities() {
        let set = bounding_set(&Capabilities::default(), true, |name| name != "SYS_RESOURCE");
        assert_eq!(set.len(), 40);
        assert!(!set.contains(&"CAP_SYS_RESOURCE".to_owned()));
    }

    #[test]
    fn users_other_than_root_start_without_effective_capabilities() {
        let process = process(&config());
        assert_eq!(process["capabilities"]["effective"], json!([]));
        assert_eq!(process["noNewPrivileges"], true);
    }

    #[test]
    fn seccomp_applies_only_to_unprivileged_containers() {
        let render = |seccomp, privileged| {
            render(&ContainerConfig { seccomp, privileged, ..config() }, &[], None)["linux"].get("seccomp").is_some()
        };
        assert_eq!([render(true, false), render(false, false), render(true, true)], [true, false, false]);
    }

    #[test]
    fn sync_notifications_keep_the_deny_rules() {
        for (seccomp, expected) in [(true, &["SCMP_ACT_ERRNO", "SCMP_ACT_NOTIFY"][..]), (false, &["SCMP_ACT_NOTIFY"])] {
            let mut spec = render(&ContainerConfig { seccomp, ..config() }, &[], None);
            notify_syncs(&mut spec, Path::new("/socket"));
            let filter = &spec["linux"]["seccomp"];
            let actions = filter["syscalls"].as_array().unwrap().iter().map(|rule| rule["action"].as_str().unwrap());
            let mut actions: Vec<&str> = actions.collect();
            actions.dedup();
            assert_eq!(actions, expected);
            assert_eq!(
                (&filter["defaultAction"], &filter["listenerPath"]),
                (&json!("SCMP_ACT_ALLOW"), &json!("/socket"))
            );
        }
    }

    #[test]
    fn privileges_end_at_the_container_without_host_access() {
        let mut config = ContainerConfig { privileged: true, host_access: false, ..config() };
        config.capabilities.add = vec!["SYS_ADMIN".into(), "SYS_PTRACE".into()];
        assert!(!capabilities(&config).contains(&"CAP_SYS_ADMIN".to_owned()));
        assert!(capabilities(&config).contains(&"CAP_SYS_PTRACE".to_owned()));
        let linux = &render(&config, &[], Some("/pod/c"))["linux"];
        assert_eq!(linux["readonlyPaths"], json!(READ_ONLY));
        assert_eq!(linux["resources"]["devices"][0]["allow"], false);
    }

    #[test]
    fn later_environment_entries_win() {
        let mut config = config();
        config.env = vec![("A".into(), "1".into()), ("B".into(), "2".into()), ("A".into(), "3".into())];
        assert_eq!(process(&config)["env"], json!(["B=2", "A=3"]));
    }

    #[test]
    fn limits_become_quota_and_memory() {
        let limits = Limits {
            memory_bytes: Some(1 << 20),
            cpu_milli: Some(250),
            cpu_request_milli: Some(100),
            ..Limits::default()
        };
        let resources = resources(&limits, false);
        assert_eq!(resources["cpu"], json!({"shares": 102, "period": 100_000, "quota": 25_000}));
        assert_eq!(resources["memory"], json!({"limit": 1 << 20, "swap": 1 << 20}));
    }

    #[test]
    fn mounts_follow_the_systems_in_order() {
        let mut config = config();
        let bind = MountKind::Bind { source: "/data".into() };
        config.mounts = vec![Mount { target: "/data".into(), kind: bind, read_only: false }];
        let system = Mount { target: "/usr".into(), kind: MountKind::Bind { source: "/usr".into() }, read_only: true };
        let spec = render(&config, &[system], None);
        let targets: Vec<_> =
            spec["mounts"].as_array().unwrap().iter().map(|m| m["destination"].as_str().unwrap()).collect();
        assert_eq!(&targets[targets.len() - 2..], ["/usr", "/data"]);
        assert!(spec["linux"].get("cgroupsPath").is_none());
    }
}
