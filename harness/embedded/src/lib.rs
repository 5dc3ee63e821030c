//! Launches, lists, stops and cleans up embedded Kubernetes clusters.
//!
//! ```text
//! launcher ── launch() ──▶ supervisor ──▶ server: nodes, network ──▶ etcd, API server, controllers, scheduler
//!    │                        │              (first process of a PID namespace, own mounts, own network)
//!    └──── lifeline ──────────┴── lifeline ──▶ ends with its supervisor, which ends with the launcher
//! ```
//!
//! - [`config`]: the configuration; [`preflight`]: whether this machine can run it
//! - [`mod@launch`]: the launcher's side; [`mod@clean`]: ending other processes' clusters, removing dead ones
//! - [`admin`]: the socket for faults of nodes, of the API server and, in [`network_faults`], of the network
//! - [`state`]: the state directory; [`images`]: the cache of images in it; `disk`: its free space
//! - `rootless`: clusters of ordinary users; `user_namespace`: those of root; `id_map`: which ids they have; `cgroups`:
//!   their control groups
//! - `supervisor`, `server`: the processes; `protocol`: their reports to the launcher
//! - `compose`: the parts put together; `nodes`: the nodes among them; `power`: stopping and freezing them;
//!   `provisioner`: their volumes; `bootstrap`: the objects every cluster has; `readiness`: when it can be used;
//!   `head_start`: shortens the start
//! - `control_plane`: Kubernetes' own programs, also as a [`LoneApiServer`]; `reach`: the cluster's access to programs
//! - `load_balancers`: the addresses of Services of that type
//! - `audit_log`: the requests of pods that the API server denied
//! - [`sweep`]: finding and removing a cluster's leftovers
//! - `inheritance`: limits, signals and variables of the caller; `termination`: the signals that end a process
//!
//! A *lifeline* is a pipe to a child's standard input: the child exits when the pipe closes. Nothing here depends on
//! the harness: a cluster is reached by its kubeconfig and its admin socket.

use std::process::ExitCode;

pub mod admin;
mod audit_log;
mod bootstrap;
mod cgroups;
pub mod clean;
mod compose;
pub mod config;
mod control_plane;
mod disk;
mod error;
mod head_start;
mod id_map;
pub mod images;
mod inheritance;
pub mod launch;
mod load_balancers;
pub mod network_faults;
mod nodes;
mod power;
pub mod preflight;
mod protocol;
mod provisioner;
mod reach;
mod readiness;
mod rootless;
mod separate_volumes;
mod server;
pub mod state;
mod supervisor;
pub mod sweep;
mod termination;
mod user_namespace;

pub use bootstrap::METRICS_API;
pub use clean::{clean, clean_dead, stop};
pub use config::Programs;
pub use control_plane::lone::LoneApiServer;
pub use embedded_apimachinery::delays::{Delay, DelayKind};
pub use embedded_network::egress::AllowedHost;
pub use embedded_node::agent::load::Load;
pub use embedded_node::image::{Catalogue, ImageSpec, RecipeFile};
pub use embedded_node::programs::search_path;
pub use provisioner::pod::provisioner_arguments;
pub use provisioner::{LOCAL_PROVISIONER, PROVISIONER};

pub use config::{Capacity, Config, NodeConfig, default_state_dir};
pub use error::{Error, Result};
pub use inheritance::open_files_limit;
pub use launch::{Handle, launch};
pub use state::{ClusterInfo, ClusterState, ClusterStatus, OutsideHost, list};

/// Runs this process as a cluster's server if it was started as one; returns otherwise.
///
/// Programs that launch clusters call this first thing in `main`, before they start any thread: the server is the same
/// program, started again with a hidden subcommand. It also raises the limit of open files, and unblocks signals.
pub fn dispatch() {
    embedded_node::runtime::dispatch();
    inheritance::reset_for_launcher();
    let mut arguments = std::env::args_os().skip(1).map(|argument| argument.to_string_lossy().into_owned());
    if arguments.next().as_deref() != Some(protocol::SUBCOMMAND) {
        return;
    }
    inheritance::reset_for_cluster();
    let code = match arguments.next().as_deref() {
        Some(protocol::INSIDE) => server::main(),
        Some(protocol::CLEAN) => clean::main(arguments),
        Some(protocol::LONE) => control_plane::lone::main(arguments),
        Some(protocol::PROVISION) => provisioner::pod::main(arguments),
        Some(protocol::LAYERS) => images::work(arguments),
        Some(protocol::PULL) => {
            images::serve(&arguments.next().unwrap_or_default()).map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
        }
        Some(other) => {
            eprintln!("unexpected argument {other:?}");
            ExitCode::from(2)
        }
        None => supervisor::main(),
    };
    // There is nothing to unwind: main has done nothing yet.
    std::process::exit(i32::from(code != ExitCode::SUCCESS))
}
