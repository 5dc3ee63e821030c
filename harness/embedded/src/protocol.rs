//! Reports from the server's processes to their launcher: JSON lines on standard output.

use std::io::{self, Write};

use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::state::ClusterInfo;

/// The hidden subcommand that starts the supervisor: its configuration is the first line of its standard input, and
/// the end of that input ends the cluster, unless it is detached.
pub(crate) const SUBCOMMAND: &str = "embedded-serve";

/// The argument that makes this program the server itself, inside the namespaces the supervisor made.
pub(crate) const INSIDE: &str = "--inside";

/// The argument that makes this program remove what a dead cluster left; an id and the state directory follow.
pub(crate) const CLEAN: &str = "--clean";

/// The argument that makes this program a worker of the cache of images.
pub(crate) const LAYERS: &str = "--layers";

/// The argument that makes this program pull images for a cluster.
pub(crate) const PULL: &str = "--pull";

/// The argument that makes this program the volume provisioner of a cluster that is not embedded. A directory and the
/// provisioner names to serve follow.
pub(crate) const PROVISION: &str = "--provision";

/// The argument that makes this program run an API server without a cluster, see [`crate::LoneApiServer`].
pub(crate) const LONE: &str = "--lone";

/// A line from the server or its supervisor.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Report {
    /// Clients may connect.
    Ready(ClusterInfo),
    /// The cluster failed to start or has failed.
    Failed(Error),
    /// The cluster ended and nothing of it is left, except for what an earlier `Failed` named.
    Ended,
}

impl Report {
    /// Writes the line. Errors are ignored: the launcher may be gone.
    pub fn send(&self) {
        if let Ok(mut line) = serde_json::to_string(self) {
            line.push('\n');
            let mut out = io::stdout().lock();
            let _ = out.write_all(line.as_bytes()).and_then(|()| out.flush());
        }
    }
}
