//! Compares the *confinement* of a running container with the security context that the contract promises. Confinement
//! is what the kernel reports and enforces: users, capabilities, seccomp filters and a read-only root.
//!
//! Checking the manifests is not enough, because the image, the container runtime and the processes themselves also
//! affect the confinement.

use crate::property::{Compared, PropertyDifference};
use gauntlet_model::contract::workload::Security;
use serde::{Deserialize, Serialize};

/// A container's confinement, as read from another container that shares its process namespace.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confinement {
    /// The container's first process and its descendants.
    pub processes: Vec<Process>,
    /// Whether the root file system is read-only, regardless of file permissions.
    pub has_read_only_root: bool,
    /// Where a token for the Kubernetes API is mounted.
    pub token: Option<String>,
    /// The results of attempting forbidden operations; `None` if nothing was attempted.
    pub attempts: Option<Attempts>,
}

/// The results of attempting privileged operations with a container's user and privileges.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempts {
    pub became_root: bool,
    /// The capabilities that the process managed to activate, as the kernel's bit mask.
    pub capabilities: u64,
    /// The results of the attempts on the container's files, or why none could be made.
    pub files: Result<FileAttempts, String>,
}

/// Which of the attempts on a container's own files succeeded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileAttempts {
    /// A file was created on the root file system.
    pub wrote: bool,
    /// A ServiceAccount token could be opened at the path where clients of the Kubernetes API look for it.
    pub opened_token: bool,
}

/// A process, from `/proc/<id>/status`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Process {
    /// The PID in the container; the first process has 1.
    pub id: u32,
    pub name: String,
    /// The real, effective, saved and file system UIDs.
    pub users: Vec<u32>,
    /// The real, effective, saved and file system GIDs.
    pub groups: Vec<u32>,
    /// Capabilities that the process has or could gain, as the kernel's bit mask.
    pub capabilities: u64,
    /// Whether `no_new_privs` is set: executing a program cannot grant more privileges.
    pub no_new_privileges: bool,
    /// Whether a seccomp filter restricts its system calls.
    pub filters_system_calls: bool,
}

/// Whether the promise forbids anything that is observable in a container.
pub fn is_restricted(promised: &Security) -> bool {
    !compare(promised, &[(String::new(), Confinement::default())]).properties.is_empty()
}

/// Compares containers, each given as its name and its confinement, with the promised security context.
pub fn compare(promised: &Security, containers: &[(String, Confinement)]) -> Compared {
    let mut comparison = Compared::default();
    for (name, found) in containers {
        compare_processes(&mut comparison, promised, name, &found.processes);
        if promised.read_only_root {
            let mismatch = (!found.has_read_only_root).then(|| "writable".into());
            comparison.expect(format!("root file system of {name}"), "read-only".into(), mismatch);
        }
        if !promised.api_token {
            let mismatch = found.token.as_ref().map(|path| format!("mounted at {path}"));
            comparison.expect(format!("API token of {name}"), "not mounted".into(), mismatch);
        }
        if let Some(attempts) = &found.attempts {
            compare_attempts(&mut comparison, promised, name, attempts);
        }
    }
    comparison
}

/// Checks that every attempted operation that the promise forbids was refused.
fn compare_attempts(comparison: &mut Compared, promised: &Security, container: &str, attempts: &Attempts) {
    let mut expect_refused = |what: &str, mismatch: Option<String>| {
        comparison.expect(format!("attempt of {container} to {what}"), "not allowed".into(), mismatch);
    };
    let is_non_root = promised.run_as_user.map_or(promised.run_as_non_root, |user| user != 0);
    if is_non_root {
        expect_refused("become root", attempts.became_root.then(|| "allowed".into()));
    }
    // Users other than root start without capabilities, so gaining any capability is a privilege escalation.
    let forbidden = if is_non_root && !promised.allow_privilege_escalation { u64::MAX } else { dropped_bits(promised) };
    if forbidden != 0 {
        expect_refused("gain a capability", names_of(attempts.capabilities & forbidden));
    }
    let Ok(files) = &attempts.files else { return };
    if promised.read_only_root {
        expect_refused("write to its root file system", files.wrote.then(|| "allowed".into()));
    }
    if !promised.api_token {
        expect_refused("open an API token", files.opened_token.then(|| "allowed".into()));
    }
}

fn dropped_bits(promised: &Security) -> u64 {
    promised.drop_capabilities.iter().fold(0, |bits, name| bits | bits_of(name))
}

fn compare_processes(comparison: &mut Compared, promised: &Security, container: &str, processes: &[Process]) {
    let mut expect_of_each_process =
        |property: &str, expected: String, mismatch: &dyn Fn(&Process) -> Option<String>| {
            let first = processes
                .iter()
                .find_map(|process| Some(format!("{} (process {}, {})", mismatch(process)?, process.id, process.name)));
            comparison.expect(format!("{property} of {container}"), expected, first);
        };
    match promised.run_as_user {
        Some(user) => expect_of_each_process("user", user.to_string(), &|process| other_than(user, &process.users)),
        None if promised.run_as_non_root => {
            expect_of_each_process("user", "not root".into(), &|process| {
                process.users.contains(&0).then(|| "root".into())
            });
        }
        None => {}
    }
    if let Some(group) = promised.run_as_group {
        expect_of_each_process("group", group.to_string(), &|process| other_than(group, &process.groups));
    }
    if !promised.drop_capabilities.is_empty() {
        let dropped = dropped_bits(promised);
        let expected = match dropped {
            u64::MAX => "none".into(),
            _ => format!("without {}", promised.drop_capabilities.join(", ")),
        };
        expect_of_each_process("capabilities", expected, &|process| names_of(process.capabilities & dropped));
    }
    if !promised.allow_privilege_escalation {
        expect_of_each_process("privilege escalation", "not allowed".into(), &|process| {
            // Kubernetes documents `allowPrivilegeEscalation` as always true for a container with `CAP_SYS_ADMIN`.
            let admin = names_of(process.capabilities & bits_of("SYS_ADMIN"));
            (!process.no_new_privileges).then(|| "allowed".into()).or(admin)
        });
    }
    if let Some(profile) = promised.seccomp.as_deref().filter(|profile| *profile != "Unconfined") {
        // Only PID 1 is checked: its descendants inherit the filter and cannot remove it. Any other process without a
        // filter is an adopted orphan of a command that the node started from outside the container.
        let lacks_filter = |process: &Process| process.id == 1 && !process.filters_system_calls;
        expect_of_each_process("seccomp filter", profile.into(), &|process| {
            lacks_filter(process).then(|| "none".into())
        });
    }
}

impl Compared {
    /// Records a compared property. `mismatch` is the value found if it differs from `expected`.
    fn expect(&mut self, property: String, expected: String, mismatch: Option<String>) {
        if let Some(found) = mismatch {
            self.differences.push(PropertyDifference { property: property.clone(), expected, found });
        }
        self.properties.push(property);
    }
}

fn other_than(promised: i64, ids: &[u32]) -> Option<String> {
    ids.iter().find(|id| i64::from(**id) != promised).map(|id| id.to_string())
}

/// The names of the Linux capabilities, in the order of their bits (`linux/capability.h`).
const CAPABILITIES: [&str; 41] = [
    "CHOWN",
    "DAC_OVERRIDE",
    "DAC_READ_SEARCH",
    "FOWNER",
    "FSETID",
    "KILL",
    "SETGID",
    "SETUID",
    "SETPCAP",
    "LINUX_IMMUTABLE",
    "NET_BIND_SERVICE",
    "NET_BROADCAST",
    "NET_ADMIN",
    "NET_RAW",
    "IPC_LOCK",
    "IPC_OWNER",
    "SYS_MODULE",
    "SYS_RAWIO",
    "SYS_CHROOT",
    "SYS_PTRACE",
    "SYS_PACCT",
    "SYS_ADMIN",
    "SYS_BOOT",
    "SYS_NICE",
    "SYS_RESOURCE",
    "SYS_TIME",
    "SYS_TTY_CONFIG",
    "MKNOD",
    "LEASE",
    "AUDIT_WRITE",
    "AUDIT_CONTROL",
    "SETFCAP",
    "MAC_OVERRIDE",
    "MAC_ADMIN",
    "SYSLOG",
    "WAKE_ALARM",
    "BLOCK_SUSPEND",
    "AUDIT_READ",
    "PERFMON",
    "BPF",
    "CHECKPOINT_RESTORE",
];

/// The bit of a capability, every bit for `ALL`, or 0 for an unknown name.
fn bits_of(name: &str) -> u64 {
    let name = name.trim_start_matches("CAP_");
    let bit = CAPABILITIES.iter().position(|known| *known == name);
    if name == "ALL" { u64::MAX } else { bit.map_or(0, |bit| 1 << bit) }
}

/// Lists the names of the capabilities in this bit mask. Returns `None` if the mask is empty.
fn names_of(bits: u64) -> Option<String> {
    let held = (0..u64::BITS as usize).filter(|bit| bits & (1_u64 << *bit) != 0);
    let names = held.map(|bit| CAPABILITIES.get(bit).map_or_else(|| bit.to_string(), |name| (*name).to_owned()));
    let names: Vec<String> = names.collect();
    (!names.is_empty()).then(|| names.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::yaml;

    const STRICT: &str = "{name: strict, runAsNonRoot: true, runAsUser: 999, runAsGroup: 998, seccomp: RuntimeDefault,
        readOnlyRoot: true, dropCapabilities: [ALL]}";

    /// A security context that promises only the fields in `more`.
    fn lax(more: &str) -> Security {
        promised(&format!("{{name: lax, runAsNonRoot: false, allowPrivilegeEscalation: true, apiToken: true{more}}}"))
    }

    fn promised(text: &str) -> Security {
        yaml::parse("system.yaml", text).unwrap()
    }

    fn process(id: u32) -> Process {
        let users = vec![999; 4];
        let groups = vec![998; 4];
        let name = "server".to_owned();
        Process { id, name, users, groups, capabilities: 0, no_new_privileges: true, filters_system_calls: true }
    }

    fn confined() -> Confinement {
        Confinement { processes: vec![process(1), process(7)], has_read_only_root: true, token: None, attempts: None }
    }

    fn differences(promised: &Security, found: Confinement) -> Vec<PropertyDifference> {
        compare(promised, &[("db".to_owned(), found)]).differences
    }

    fn process_difference(id: u32, property: &str, expected: &str, found: &str) -> PropertyDifference {
        let found = format!("{found} (process {id}, server)");
        PropertyDifference::new(property, expected, found)
    }

    #[test]
    fn container_confined_as_promised_has_no_differences() {
        let compared = compare(&promised(STRICT), &[("db".to_owned(), confined())]);
        assert_eq!(compared.differences, []);
        assert_eq!(compared.properties.len(), 7);
    }

    #[test]
    fn every_promise_is_broken_by_the_first_process_that_does_not_keep_it() {
        type Change = fn(&mut Process);
        let cases: [(Change, &str, &str, &str); 5] = [
            (|process| process.users[2] = 0, "user of db", "999", "0"),
            (|process| process.groups[1] = 0, "group of db", "998", "0"),
            (|process| process.capabilities = 1 << 13, "capabilities of db", "none", "NET_RAW"),
            (|process| process.capabilities = (1 << 50) | 1, "capabilities of db", "none", "CHOWN, 50"),
            (|process| process.no_new_privileges = false, "privilege escalation of db", "not allowed", "allowed"),
        ];
        for (change, property, expected, mismatch) in cases {
            let mut found = confined();
            change(&mut found.processes[1]);
            assert_eq!(
                differences(&promised(STRICT), found.clone()),
                [process_difference(7, property, expected, mismatch)]
            );
            assert_eq!(differences(&lax(""), found), [], "unpromised properties are not checked");
        }
    }

    #[test]
    fn the_first_process_decides_on_the_seccomp_filter() {
        let mut found = confined();
        found.processes[1].filters_system_calls = false;
        assert_eq!(differences(&promised(STRICT), found.clone()), []);
        found.processes[0].filters_system_calls = false;
        let expected = process_difference(1, "seccomp filter of db", "RuntimeDefault", "none");
        assert_eq!(differences(&promised(STRICT), found), [expected]);
    }

    #[test]
    fn a_writable_root_and_a_token_are_differences() {
        let found = Confinement { has_read_only_root: false, token: Some("/run/token".to_owned()), ..confined() };
        let expected = [
            PropertyDifference::new("root file system of db", "read-only", "writable"),
            PropertyDifference::new("API token of db", "not mounted", "mounted at /run/token"),
        ];
        assert_eq!(differences(&promised(STRICT), found.clone()), expected);
        assert_eq!(differences(&lax(""), found), []);
    }

    #[test]
    fn single_capabilities_may_be_dropped_and_any_user_but_root_be_promised() {
        let mut found = confined();
        found.processes[0].capabilities = (1 << 13) | (1 << 12);
        let dropped = lax(", dropCapabilities: [NET_RAW]");
        let without = "without NET_RAW";
        let expected = [process_difference(1, "capabilities of db", without, "NET_RAW")];
        assert_eq!(differences(&dropped, found.clone()), expected);
        let non_root = Security { run_as_non_root: true, ..lax("") };
        assert_eq!(differences(&non_root, found.clone()), []);
        found.processes[0].users = vec![0; 4];
        assert_eq!(differences(&non_root, found), [process_difference(1, "user of db", "not root", "root")]);
    }

    fn attempted(became_root: bool, capabilities: u64, wrote: bool, opened_token: bool) -> Confinement {
        let files = Ok(FileAttempts { wrote, opened_token });
        Confinement { attempts: Some(Attempts { became_root, capabilities, files }), ..confined() }
    }

    #[test]
    fn an_attempt_that_succeeds_breaks_the_promise_whatever_the_kernel_reports() {
        for (found, what, mismatch) in [
            (attempted(true, 0, false, false), "become root", "allowed"),
            (attempted(false, 1 << 13, false, false), "gain a capability", "NET_RAW"),
            (attempted(false, 0, true, false), "write to its root file system", "allowed"),
            (attempted(false, 0, false, true), "open an API token", "allowed"),
        ] {
            let expected = PropertyDifference::new(format!("attempt of db to {what}"), "not allowed", mismatch);
            assert_eq!(differences(&promised(STRICT), found.clone()), [expected]);
            assert_eq!(differences(&lax(""), found), [], "unpromised properties are not checked");
        }
    }

    #[test]
    fn capabilities_count_as_privilege_escalation_even_if_none_is_dropped() {
        let plain = promised("{name: plain, runAsNonRoot: true}");
        let gained = PropertyDifference::new("attempt of db to gain a capability", "not allowed", "NET_RAW");
        assert_eq!(differences(&plain, attempted(false, 1 << 13, false, false)), [gained]);
        let mut found = confined();
        found.processes[0].capabilities = bits_of("NET_RAW");
        assert_eq!(differences(&plain, found.clone()), [], "runtimes grant it by default");
        found.processes[0].capabilities |= bits_of("SYS_ADMIN");
        let expected = process_difference(1, "privilege escalation of db", "not allowed", "SYS_ADMIN");
        assert_eq!(differences(&plain, found), [expected]);
    }

    #[test]
    fn only_attempts_that_were_made_count_as_refused() {
        let unreached = Attempts { became_root: false, capabilities: 0, files: Err("denied".to_owned()) };
        let unreached = Confinement { attempts: Some(unreached), ..confined() };
        for (found, properties) in [(attempted(false, 0, false, false), 11), (unreached, 9), (confined(), 7)] {
            let compared = compare(&promised(STRICT), &[("db".to_owned(), found)]);
            assert_eq!((compared.properties.len(), compared.differences.len()), (properties, 0));
        }
    }

    #[test]
    fn promise_that_forbids_nothing_is_not_restricted() {
        assert!(!is_restricted(&lax("")));
        assert!(!is_restricted(&lax(", seccomp: Unconfined")));
        assert!(is_restricted(&lax(", readOnlyRoot: true")));
        assert!(is_restricted(&promised(STRICT)));
    }
}
