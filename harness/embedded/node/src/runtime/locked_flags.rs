//! Makes bind mounts keep the flags `nosuid`, `nodev` and `noexec` of their sources. A user namespace may not clear
//! these flags on the machine's mounts (mount_namespaces(7)). Unless they are listed, runc 1.1 tries to clear them when
//! it makes a bind mount read-only.

use std::path::Path;

use nix::sys::statvfs::{FsFlags, statvfs};

const LOCKED: [(FsFlags, &str); 3] =
    [(FsFlags::ST_NOSUID, "nosuid"), (FsFlags::ST_NODEV, "nodev"), (FsFlags::ST_NOEXEC, "noexec")];

/// Adds to each bind mount in an OCI specification the locked flags that the mount's source has.
pub fn keep(spec: &mut serde_json::Value) {
    let mounts = spec["mounts"].as_array_mut().into_iter().flatten();
    for mount in mounts.filter(|mount| mount["type"] == "bind") {
        // Skip a missing source: the runtime will report that error.
        let Ok(source) = statvfs(Path::new(mount["source"].as_str().unwrap_or_default())) else { continue };
        let Some(options) = mount["options"].as_array_mut() else { continue };
        let flags = LOCKED.into_iter().filter(|(flag, _)| source.flags().contains(*flag));
        options.extend(flags.map(|(_, option)| option.into()));
    }
}
