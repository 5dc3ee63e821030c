//! Checks whether this machine can run a cluster, before the cluster is started.

use std::fs;
use std::io::Write;
use std::path::Path;

use embedded_node::programs::find_program;
use nix::sys::statvfs::{FsFlags, statvfs};

use crate::config::{Config, clusters_in};
use crate::disk::{self, NEEDED_MIB};
use crate::error::{Error, Result};
use crate::id_map::{self, Ids};
use crate::{rootless, user_namespace};

/// The required programs. Each entry lists alternatives, one of which must be installed, and the Debian package of the
/// first alternative.
const PROGRAMS: [(&[&str], &str); 2] = [(&["runc", "crun"], "runc"), (&["nft"], "nftables")];

/// The maximum length of a Unix socket's path: the size of `sun_path` minus the final zero byte, see unix(7).
const SOCKET_LIMIT: usize = 107;

/// Checks the required programs and the disk, and creates the state directory. For an ordinary user's cluster, the
/// state directory is checked from within the user namespace, when the cluster starts.
pub fn check(config: &Config) -> Result<()> {
    config.check()?;
    for (programs, package) in PROGRAMS {
        if !programs.iter().any(|program| find_program(program).is_some()) {
            return Err(Error::MissingProgram { program: programs.join(" or "), package: package.into() });
        }
    }
    check_length(&config.paths().admin_socket())?;
    check_executable(&config.state_dir)?;
    if rootless::is_needed() {
        return rootless::check();
    }
    user_namespace::check(config.host_access)?;
    check_state_dir(&config.state_dir)
}

/// Whether containers of the cluster can have all ids that `config` names.
pub fn has_ids(config: &Config) -> bool {
    ids(config) != Ids::Missing
}

/// Decides how the cluster gets the user and group ids that it needs. A cluster that root starts with host access has
/// no user namespace, so it cannot map additional ids.
pub(crate) fn ids(config: &Config) -> Ids {
    match id_map::plan(highest_ids(), &config.wanted_ids()) {
        Ids::Mapped(_) if config.host_access && !config.rootless && !rootless::is_needed() => Ids::Missing,
        ids => ids,
    }
}

/// The highest user id and group id that containers can use in clusters that this process launches. A cluster can have
/// higher ids only if its configuration lists them.
pub fn highest_ids() -> [u64; 2] {
    ["/proc/self/uid_map", "/proc/self/gid_map"].map(|map| {
        let text = if rootless::is_needed() { rootless::read(map) } else { fs::read_to_string(map).ok() };
        text.and_then(|text| highest_id(&text)).unwrap_or(u64::MAX)
    })
}

/// Returns the highest id that a user namespace has. Each line of `map` has the format of user_namespaces(7): first id
/// inside, first id outside, length.
fn highest_id(map: &str) -> Option<u64> {
    let last = |line: &str| {
        let mut numbers = line.split_whitespace().map(str::parse::<u64>);
        let first = numbers.next()?.ok()?;
        let length = numbers.nth(1)?.ok()?;
        (first + length).checked_sub(1)
    };
    map.lines().filter_map(last).max()
}

/// The kernel takes only short paths for sockets.
fn check_length(socket: &Path) -> Result<()> {
    if socket.as_os_str().len() <= SOCKET_LIMIT {
        return Ok(());
    }
    let reason = format!("a socket below it would have a path of more than {SOCKET_LIMIT} bytes");
    Err(Error::StateDir { path: socket.parent().unwrap_or(socket).to_owned(), reason })
}

/// Checks that the state directory's file system allows executing programs. Gauntlet's copy of itself and scripts in
/// volumes run from there.
fn check_executable(state_dir: &Path) -> Result<()> {
    let disk = state_dir.ancestors().find_map(|path| statvfs(path).ok());
    if disk.is_some_and(|disk| disk.flags().contains(FsFlags::ST_NOEXEC)) {
        return Err(Error::StateDir { path: state_dir.into(), reason: "it is mounted with noexec".into() });
    }
    Ok(())
}

fn check_state_dir(path: &Path) -> Result<()> {
    let unusable = |error: std::io::Error| match error.kind() {
        std::io::ErrorKind::StorageFull | std::io::ErrorKind::QuotaExceeded => {
            Error::DiskFull { path: path.into(), free_mib: 0, needed_mib: NEEDED_MIB }
        }
        _ => Error::StateDir { path: path.into(), reason: error.to_string() },
    };
    let clusters = clusters_in(path);
    fs::create_dir_all(&clusters).map_err(unusable)?;
    // Only a write shows that writing works: the directory may be on a read-only or a full disk.
    // The file has no name (`O_TMPFILE`), so a process that is killed here leaves nothing behind.
    tempfile::tempfile_in(&clusters).and_then(|mut file| file.write_all(&[0; 4096])).map_err(unusable)?;
    disk::check(path, NEEDED_MIB)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_end_where_the_last_range_of_the_map_does() {
        for (map, expected) in [
            ("         0          0 4294967295\n", Some(4_294_967_294)),
            ("         0     100000      65536\n", Some(65535)),
            ("0 1000 1\n1 100000 65536\n", Some(65536)),
            ("", None),
        ] {
            assert_eq!(highest_id(map), expected, "{map}");
        }
    }

    #[test]
    fn a_path_too_long_for_a_socket_is_refused() {
        assert_eq!(check_length(Path::new("/state/admin.sock")), Ok(()));
        let error = check_length(&Path::new("/").join("x".repeat(100)).join("admin.sock")).unwrap_err();
        assert!(matches!(error, Error::StateDir { .. }), "{error}");
    }

    #[test]
    fn the_write_test_creates_no_entry_that_a_kill_could_leave() {
        let state = tempfile::tempdir().unwrap();
        let clusters = clusters_in(state.path());
        fs::create_dir(&clusters).unwrap();
        // Creating or removing an entry sets the directory's modification time.
        fs::File::open(&clusters).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
        assert_eq!(check_state_dir(state.path()), Ok(()));
        assert_eq!(fs::metadata(&clusters).unwrap().modified().unwrap(), std::time::UNIX_EPOCH);
    }

    #[test]
    fn a_state_directory_that_cannot_be_made_is_named() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let error = check_state_dir(&file.path().join("below")).unwrap_err();
        assert!(matches!(error, Error::StateDir { .. }), "{error}");
    }
}
