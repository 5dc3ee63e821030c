//! Confines a program and its children: Landlock for files and TCP ports, and seccomp for other sockets. Neither needs
//! root or a user namespace. See <https://docs.kernel.org/userspace-api/landlock.html>.
//!
//! A confined program can still ask whether a path exists, and for its size, owner and times.
//!
//! [`connections`] additionally restricts the addresses that a program connects to.

pub mod connections;

use landlock::{
    ABI, Access, AccessFs, AccessNet, BitFlags, CompatLevel, Compatible, NetPort, Ruleset, RulesetAttr, RulesetCreated,
    RulesetCreatedAttr, RulesetError, path_beneath_rules,
};
use nix::libc;
use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter, SeccompRule,
};
use std::io;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;

/// The paths from which dynamically linked programs load their libraries. A machine has only some of these paths.
pub const LIBRARIES: [&str; 6] = ["/lib", "/lib64", "/usr/lib", "/usr/lib64", "/etc/ld.so.cache", "/nix/store"];

/// The Landlock ABI version whose file access rights the sandbox restricts. It is the first that covers `truncate`.
const FILE_RIGHTS: ABI = ABI::V3;

/// What a program may use, besides [`LIBRARIES`] and `/dev/null`.
///
/// A directory includes everything below it. Links are resolved, and paths that do not exist are ignored.
#[derive(Debug, Clone, Default)]
pub struct Sandbox {
    pub readable: Vec<PathBuf>,
    /// Directories whose entries the program may list, without reading the files.
    pub listable: Vec<PathBuf>,
    /// Paths that the program may read and execute.
    pub executable: Vec<PathBuf>,
    /// Paths that the program may read and write, but not execute.
    pub writable: Vec<PathBuf>,
    pub network: Network,
}

/// Which connections a program may open.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Network {
    /// The program cannot create a socket.
    #[default]
    None,
    /// The program can connect to this TCP port and to Unix sockets, and cannot use UDP.
    Port(u16),
    Any,
}

/// Describes the part of a sandbox with this `network` that the kernel cannot enforce, or returns `None` if it enforces
/// everything. The text continues a sentence about the kernel, as in "has no Landlock".
pub fn lacking(network: Network) -> Option<&'static str> {
    let strict = || Ruleset::default().set_compatibility(CompatLevel::HardRequirement);
    if strict().handle_access(AccessFs::ReadFile).and_then(Ruleset::create).is_err() {
        return Some("has no Landlock (Linux 5.13), so it cannot keep programs from this machine's files");
    }
    let has_ports = strict().handle_access(AccessNet::ConnectTcp).is_ok();
    (matches!(network, Network::Port(_)) && !has_ports)
        .then_some("has no Landlock for TCP (Linux 6.7), so it cannot keep programs from other servers than the API")
}

impl Sandbox {
    /// Confines the next process that `command` starts. Restrictions that the kernel is [`lacking`] are left out.
    ///
    /// # Errors
    /// The kernel refuses a rule.
    #[allow(unsafe_code)]
    pub fn confine(&self, command: &mut Command) -> io::Result<()> {
        let mut ruleset = Some(self.ruleset().map_err(io::Error::other)?);
        let filter = socket_filter(self.network).map_err(io::Error::other)?;
        // If Landlock is missing, this may be an emulator that lacks seccomp too, so the filter is allowed to fail.
        let is_filter_optional = lacking(Network::None).is_some();
        let enter = move || {
            if let Some(filter) = &filter
                && seccompiler::apply_filter(filter).is_err()
                && !is_filter_optional
            {
                return Err(io::Error::last_os_error());
            }
            let ruleset = ruleset.take().ok_or(io::ErrorKind::InvalidInput)?;
            ruleset.restrict_self().map(drop).map_err(|_| io::Error::last_os_error())
        };
        // SAFETY: between fork and exec the closure only makes system calls, and neither allocates nor locks.
        unsafe { command.pre_exec(enter) };
        Ok(())
    }

    fn ruleset(&self) -> Result<RulesetCreated, RulesetError> {
        let all = AccessFs::from_all(FILE_RIGHTS);
        let read = AccessFs::ReadFile | AccessFs::ReadDir;
        let mut ruleset = Ruleset::default().handle_access(all)?;
        if let Network::Port(_) = self.network {
            ruleset = ruleset.handle_access(AccessNet::ConnectTcp)?;
        }
        let mut ruleset = ruleset
            .create()?
            .add_rules(path_beneath_rules(LIBRARIES, read | AccessFs::Execute))?
            .add_rules(path_beneath_rules(["/dev/null"], read | AccessFs::WriteFile))?
            .add_rules(path_beneath_rules(&self.readable, read))?
            .add_rules(path_beneath_rules(&self.listable, BitFlags::from(AccessFs::ReadDir)))?
            .add_rules(path_beneath_rules(&self.executable, read | AccessFs::Execute))?
            .add_rules(path_beneath_rules(&self.writable, all & !AccessFs::Execute))?;
        if let Network::Port(port) = self.network {
            ruleset = ruleset.add_rule(NetPort::new(port, AccessNet::ConnectTcp))?;
        }
        Ok(ruleset)
    }
}

/// Builds a seccomp filter that makes `socket()` fail for the kinds of sockets that `network` forbids. Returns `None`
/// if all sockets are allowed.
fn socket_filter(network: Network) -> Result<Option<BpfProgram>, seccompiler::BackendError> {
    /// The bits of the second argument of `socket()` that hold the socket type. The higher bits are flags.
    const TYPE: u64 = 0xf;
    let is_datagram =
        SeccompCondition::new(1, SeccompCmpArgLen::Dword, SeccompCmpOp::MaskedEq(TYPE), libc::SOCK_DGRAM as u64)?;
    let conditions = match network {
        Network::None => vec![],
        Network::Port(_) => vec![SeccompRule::new(vec![is_datagram])?],
        Network::Any => return Ok(None),
    };
    let deny_action = SeccompAction::Errno(libc::ENETUNREACH as u32);
    let rules = [(libc::SYS_socket, conditions)].into();
    let filter = SeccompFilter::new(rules, SeccompAction::Allow, deny_action, std::env::consts::ARCH.try_into()?)?;
    filter.try_into().map(Some)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::net::TcpListener;

    fn succeeds(sandbox: &Sandbox, script: &str) -> bool {
        let mut sandbox = sandbox.clone();
        sandbox.executable.extend(["/bin".into(), "/usr/bin".into()]);
        let mut command = Command::new("/bin/bash");
        sandbox.confine(command.args(["-c", script])).unwrap();
        command.output().unwrap().status.success()
    }

    #[test]
    fn a_program_reads_writes_and_executes_only_what_it_is_given() {
        let place = tempfile::tempdir().unwrap();
        for directory in ["input", "output", "private"] {
            fs::create_dir(place.path().join(directory)).unwrap();
            fs::copy("/bin/true", place.path().join(directory).join("true")).unwrap();
        }
        std::os::unix::fs::symlink("../private/true", place.path().join("input/link")).unwrap();
        let readable = vec![place.path().join("input")];
        let sandbox = Sandbox { readable, writable: vec![place.path().join("output")], ..Sandbox::default() };
        for (script, expected) in [
            ("cat input/true", true),
            ("cp input/true output/copy", true),
            ("cat private/true", false),
            ("cat input/link", false),
            ("cat /proc/self/environ", false),
            ("ls private", false),
            ("touch input/new", false),
            ("rm private/true", false),
            ("input/true", false),
            ("output/true", false),
        ] {
            assert_eq!(succeeds(&sandbox, &format!("cd {} && {script}", place.path().display())), expected, "{script}");
        }
    }

    #[test]
    fn a_program_connects_only_where_its_network_allows() {
        let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let [own, other] = listeners.each_ref().map(|listener| listener.local_addr().unwrap().port());
        for (network, protocol, port, expected) in [
            (Network::Any, "tcp", other, true),
            (Network::Any, "udp", other, true),
            (Network::Port(own), "tcp", own, true),
            (Network::Port(own), "tcp", other, lacking(Network::Port(own)).is_some()),
            (Network::Port(own), "udp", own, false),
            (Network::None, "tcp", own, false),
            (Network::None, "udp", own, false),
        ] {
            let script = format!("exec 3<>/dev/{protocol}/127.0.0.1/{port}");
            assert_eq!(succeeds(&Sandbox { network, ..Sandbox::default() }, &script), expected, "{network:?} {script}");
        }
    }
}
