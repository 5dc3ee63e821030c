//! Builds the command with which a user installs packages on this machine's distribution. Callers pass Debian's package
//! names, which are translated.

use crate::programs::machine::installed;

/// A package manager.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Manager {
    Dnf,
    Zypper,
    Pacman,
    Apk,
    Apt,
}

/// The Debian packages that have other names on other distributions, each with its names for dnf, zypper, pacman and
/// apk. A name is empty if no such package is known.
const PACKAGE_NAMES: [(&str, [&str; 4]); 16] = [
    ("awscli", ["awscli2", "aws-cli", "aws-cli", "aws-cli"]),
    ("busybox-static", ["busybox", "busybox-static", "busybox", "busybox-static"]),
    ("docker.io", ["moby-engine", "docker", "docker", "docker"]),
    ("etcd-client", ["etcd", "etcdctl", "", "etcd-ctl"]),
    ("etcd-server", ["etcd", "etcd", "", "etcd"]),
    ("iproute2", ["iproute", "iproute2", "iproute2", "iproute2"]),
    ("mariadb-client", ["mariadb", "mariadb-client", "mariadb-clients", "mariadb-client"]),
    ("mariadb-server-core", ["mariadb-server", "mariadb", "mariadb", "mariadb"]),
    ("nats-server", ["nats-server", "", "nats-server", "nats-server"]),
    ("prometheus", ["prometheus", "golang-github-prometheus-prometheus", "prometheus", "prometheus"]),
    ("redis-server", ["redis"; 4]),
    ("redis-tools", ["redis"; 4]),
    ("uidmap", ["shadow-utils", "shadow", "shadow", "shadow-subids"]),
    // The following packages have no counterparts, because Gauntlet relies on program names and paths that only
    // Debian's packages have.
    ("postgresql", [""; 4]),
    ("prometheus-alertmanager", [""; 4]),
    ("prometheus-redis-exporter", [""; 4]),
];

impl Manager {
    pub fn of_this_machine() -> Option<Self> {
        Self::detect(|program| installed(program).is_some())
    }

    /// Detects the package manager. `has` says whether a program is installed. Apt counts only if `dpkg` is installed
    /// too, because openSUSE may have an `apt-get` that only calls zypper.
    pub fn detect(has: impl Fn(&str) -> bool) -> Option<Self> {
        let all = [Self::Apt, Self::Zypper, Self::Dnf, Self::Pacman, Self::Apk];
        all.into_iter().find(|manager| has(manager.install_invocation().0) && (*manager != Self::Apt || has("dpkg")))
    }

    /// The manager's program, and its arguments for installing packages.
    fn install_invocation(self) -> (&'static str, &'static str) {
        match self {
            Self::Apt => ("apt-get", "install --no-install-recommends"),
            Self::Dnf => ("dnf", "install"),
            Self::Zypper => ("zypper", "install"),
            Self::Pacman => ("pacman", "-S --needed"),
            Self::Apk => ("apk", "add"),
        }
    }

    /// This manager's name for a Debian package; `None` if it has no suitable package.
    pub fn package(self, debian: &str) -> Option<&str> {
        // The variants of `Manager` are in the order of the columns of `PACKAGE_NAMES`. `Apt` comes last and has no
        // column, so it keeps Debian's name.
        let other =
            PACKAGE_NAMES.iter().find(|(name, _)| *name == debian).and_then(|(_, names)| names.get(self as usize));
        Some(other.copied().unwrap_or(debian)).filter(|name| !name.is_empty())
    }

    /// Returns the command that installs the counterparts of these Debian packages. A trailing shell comment lists the
    /// packages that have no counterpart.
    pub fn command(self, debian: &[&str]) -> String {
        let (program, arguments) = self.install_invocation();
        let mut known: Vec<&str> = debian.iter().filter_map(|name| self.package(name)).collect();
        known.dedup();
        let unknown: Vec<&str> = debian.iter().copied().filter(|name| self.package(name).is_none()).collect();
        let command = (!known.is_empty()).then(|| format!("{program} {arguments} {}", known.join(" ")));
        let comment =
            (!unknown.is_empty()).then(|| format!("{program} cannot replace Debian's {}", unknown.join(", ")));
        command.into_iter().chain(comment).collect::<Vec<_>>().join("  # ")
    }
}

/// The hint that says how to install these packages of Debian on this machine.
pub fn install_command(debian: &[&str]) -> String {
    let generic_hint = || format!("install what Debian has in these packages: {}", debian.join(", "));
    Manager::of_this_machine().map_or_else(generic_hint, |manager| manager.command(debian))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_distribution_gets_its_own_command_and_names() {
        for (programs, expected) in [
            (&["apt-get", "dpkg", "dnf"][..], Some("apt-get install --no-install-recommends runc uidmap")),
            (&["dnf"], Some("dnf install runc shadow-utils")),
            (&["apt-get", "zypper"], Some("zypper install runc shadow")),
            (&["pacman"], Some("pacman -S --needed runc shadow")),
            (&["apk"], Some("apk add runc shadow-subids")),
            (&[], None),
        ] {
            let manager = Manager::detect(|program| programs.contains(&program));
            assert_eq!(manager.map(|manager| manager.command(&["runc", "uidmap"])).as_deref(), expected);
        }
    }

    #[test]
    fn a_package_without_a_counterpart_is_named_beside_the_command() {
        let command = Manager::Dnf.command(&["postgresql", "redis-server", "redis-tools"]);
        assert_eq!(command, "dnf install redis  # dnf cannot replace Debian's postgresql");
    }
}
