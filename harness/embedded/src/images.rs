//! The image cache in the state directory, and the processes that fill it. *Workers* unpack and remove layers, with the
//! user ids of the clusters. Each cluster has a *service*, which pulls images on demand with the rights of the
//! launching user.

use std::fs::{self, Permissions};
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::os::unix::fs::{PermissionsExt, chown};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};

use embedded_images::cache::{self, Cache, worker};
pub use embedded_images::{Decompressed, Failure, Image, Mirror, Origin, Policy, Puller, Settings, decompressed};
use nix::sys::socket::{MsgFlags, recv};
use serde::{Deserialize, Serialize};

use crate::config::Config;
use crate::error::{Doing, Error, Result};
use crate::protocol::{LAYERS, PULL, SUBCOMMAND};
use crate::{rootless, user_namespace};

/// The directory names of the two caches: the first for clusters in a user namespace, the second for clusters that use
/// the machine's ids. The owners of the files differ between the two.
const DIRECTORIES: [&str; 2] = ["images", "host-images"];

/// The argument that tells a worker to enter a user namespace with the same ids as the clusters that root starts.
const MAPPED: &str = "mapped";

/// Returns the cache directory for this user's clusters. For root, the directory depends on `host_access`.
pub(crate) fn directory(state_dir: &Path, host_access: bool) -> Result<PathBuf> {
    let has_own_ids = rootless::is_needed() || user_namespace::is_wanted(host_access);
    fs::create_dir_all(state_dir)
        .map_err(|error| Error::StateDir { path: state_dir.into(), reason: error.to_string() })?;
    Ok(fs::canonicalize(state_dir).doing(|| "find the state directory")?.join(DIRECTORIES[usize::from(!has_own_ids)]))
}

/// Opens the cache, and creates it if there is none.
pub fn cache(state_dir: &Path, host_access: bool) -> Result<Cache> {
    let directory = directory(state_dir, host_access)?;
    let layers = cache::layers_in(&directory);
    let doing = || format!("create the cache of images in {}", state_dir.display());
    let is_rootless = rootless::is_needed();
    let program = match is_rootless {
        true => rootless::prepare(state_dir)?,
        false => std::env::current_exe().doing(|| "find this program")?,
    };
    fs::create_dir_all(&directory)
        .and_then(|()| fs::set_permissions(&directory, Permissions::from_mode(0o711)))
        .doing(doing)?;
    let is_mapped = user_namespace::is_wanted(host_access);
    if is_rootless {
        rootless::give(&layers)?;
    } else {
        let owner = is_mapped.then_some(user_namespace::FIRST);
        fs::create_dir_all(&layers)
            .and_then(|()| fs::set_permissions(&layers, Permissions::from_mode(0o700)))
            .doing(doing)?;
        chown(&layers, owner, owner).doing(doing)?;
    }
    let worker = move || {
        let mut command = if is_rootless { rootless::within(&program) } else { Command::new(&program) };
        command.args([SUBCOMMAND, LAYERS, if is_mapped { MAPPED } else { "" }]).arg(&layers);
        command
    };
    Cache::open(directory, Box::new(worker)).doing(doing)
}

/// Removes the layers that no cluster or run uses. Returns the number of bytes removed, and the number of bytes that
/// remain.
pub fn clean(state_dir: &Path) -> Result<(u64, u64)> {
    let mut sums = (0, 0);
    for (name, host_access) in DIRECTORIES.into_iter().zip([false, true]) {
        if state_dir.join(name).exists() {
            let (removed, left) = cache(state_dir, host_access)?.shrink(0).doing(|| "empty the cache of images")?;
            sums = (sums.0 + removed, sums.1 + left);
        }
    }
    Ok(sums)
}

/// Runs this process as a worker of the cache.
pub(crate) fn work(mut arguments: impl Iterator<Item = String>) -> ExitCode {
    let ids = arguments.next().unwrap_or_default();
    let layers = arguments.next().unwrap_or_default();
    let entered = std::env::set_current_dir(&layers).doing(|| format!("enter {layers}"));
    match entered.and_then(|()| if ids == MAPPED { user_namespace::become_cluster_root() } else { Ok(()) }) {
        Ok(()) => worker::main(arguments),
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

/// The settings of the pull service, which it gets as a JSON argument.
#[derive(Serialize, Deserialize)]
struct Service {
    state_dir: PathBuf,
    host_access: bool,
    settings: Settings,
    /// The layers of the images that were pulled beforehand. They stay in the cache while the cluster runs.
    layers: Vec<String>,
}

/// Starts the pull service for a cluster that is ready, unless the cluster pulls no images. The service exits when the
/// cluster ends, or when a later run starts another service for the same cluster.
pub fn start_service(config: &Config) -> Result<()> {
    let Some(settings) = config.pulls.clone() else { return Ok(()) };
    let doing = || "start the process that pulls images";
    let layers = config.pulled.values().flatten().flat_map(|image| image.layers.clone()).collect();
    let service = Service { state_dir: config.state_dir.clone(), host_access: config.host_access, settings, layers };
    let cluster = OwnedFd::from(UnixStream::connect(config.paths().pull_socket()).doing(doing)?);
    let mut command = tokio::process::Command::new(std::env::current_exe().doing(doing)?);
    command.args([SUBCOMMAND, PULL, &serde_json::to_string(&service).doing(doing)?]);
    command.stdin(cluster).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0).spawn().map(drop).doing(doing)
}

/// Runs this process as the pull service. Its standard input is the connection to the cluster, and closes when the
/// cluster ends.
pub(crate) fn serve(argument: &str) -> Result<()> {
    let doing = || "pull images for a cluster";
    let service: Service = serde_json::from_str(argument).doing(doing)?;
    let cluster = UnixStream::from(std::io::stdin().as_fd().try_clone_to_owned().doing(doing)?);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().doing(doing)?;
    let cache = cache(&service.state_dir, service.host_access)?;
    let _leases = runtime.block_on(cache.lease(&service.layers)).doing(doing)?;
    // Wait for the first request before creating the puller: most clusters send none, and creating the puller may have
    // to open a large image archive.
    if recv(cluster.as_raw_fd(), &mut [0], MsgFlags::MSG_PEEK).doing(doing)? == 0 {
        return Ok(());
    }
    let served = runtime.block_on(async {
        let puller = Puller::new(service.settings, cache, &[]).await.doing(doing)?;
        let cluster = cluster.set_nonblocking(true).and_then(|()| tokio::net::UnixStream::from_std(cluster));
        embedded_images::service::serve(&puller, cluster.doing(doing)?).await.doing(doing)
    });
    // Do not wait for the runtime's threads: one of them may be blocked on a lock.
    runtime.shutdown_background();
    served
}
