//! The flags that a bind mount must keep. A user namespace may not clear those of the machine's mounts
//! (mount_namespaces(7)), and runc 1.1 tries that when it makes a bind mount read-only.

use std::path::Path;

use nix::sys::statvfs::{FsFlags, statvfs};

const LOCKED: [(FsFlags, &str); 3] =
    [(FsFlags::ST_NOSUID, "nosuid"), (FsFlags::ST_NODEV, "nodev"), (FsFlags::ST_NOEXEC, "noexec")];

/// Adds the flags of its source to each bind mount of a runtime specification.
pub fn keep(spec: &mut serde_json::Value) {
    let mounts = spec["mounts"].as_array_mut().into_iter().flatten();
    for mount in mounts.filter(|mount| mount["type"] == "bind") {
        // The runtime reports a source that is missing.
        let Ok(source) = statvfs(Path::new(mount["source"].as_str().unwrap_or_default())) else { continue };
        let Some(options) = mount["options"].as_array_mut() else { continue };
        let flags = LOCKED.into_iter().filter(|(flag, _)| source.flags().contains(*flag));
        options.extend(flags.map(|(_, option)| option.into()));
    }
}
