//! Rules for what the servers of stores need from their manifests. Each kind of store declares its needs, so these
//! rules are generic. Their tests are in `harness/stores/src/stores/needs_tests.rs`.

pub(super) mod directories;
pub(super) mod peers;
pub(super) mod shutdown;

use gauntlet_manifests::Manifests;
use gauntlet_manifests::container::Container;
use gauntlet_manifests::workload::Workload;
use std::time::Duration;

/// A function that returns the needs of a container, or `None` if the container is not the server of a store.
pub type NeedsOf = fn(&Container<'_>) -> Option<Needs>;

/// What one server needs, as far as the manifests show it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Needs {
    /// The name of the program, for messages.
    pub program: &'static str,
    /// The TCP ports on which other members call the server.
    pub peer_ports: Vec<u16>,
    pub siblings: Siblings,
    /// The host and the port of another server that this server replicates from or monitors.
    pub follows: Option<(String, u16)>,
    /// The longest time that a graceful shutdown may take, and the name of the setting that determines it.
    pub shutdown: Option<(Duration, &'static str)>,
    /// The directory that the server must never share with a second server.
    pub directory: Option<String>,
    pub former_directory: Option<FormerDirectory>,
}

/// Where earlier releases of a server's image kept their data. The image refuses to start with a volume there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FormerDirectory {
    pub path: &'static str,
    /// Where the volume belongs now.
    pub mount: &'static str,
    /// False if a command or a variable that the manifests do not show may keep the image from refusing.
    pub is_certain: bool,
}

/// How the servers of one workload relate to each other.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Siblings {
    #[default]
    Unrelated,
    /// The servers call each other.
    Connected,
    /// The servers call each other, and need a majority.
    Voting,
}

pub(super) struct Server<'m> {
    pub container: Container<'m>,
    pub needs: Needs,
}

impl<'m> Server<'m> {
    pub fn all(manifests: &'m Manifests<'m>, needs_of: NeedsOf) -> Vec<Self> {
        let running =
            manifests.workloads.iter().filter(|workload| workload.is_serving() && workload.initial_replicas() > 0);
        let containers = running.flat_map(|workload| Container::all(manifests, workload));
        containers.filter_map(|container| Some(Self { container, needs: needs_of(&container)? })).collect()
    }

    pub fn runs_in(&self, workload: &Workload<'_>) -> bool {
        std::ptr::eq(self.container.workload.manifest, workload.manifest)
    }
}
