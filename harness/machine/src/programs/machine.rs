//! The programs that are installed on this machine.

use std::path::PathBuf;

/// Directories that are searched even if `PATH` omits them. Under cron, for example, `PATH` is only `/usr/bin:/bin`.
const SYSTEM_DIRECTORIES: [&str; 4] = ["/usr/local/bin", "/usr/local/sbin", "/usr/sbin", "/sbin"];

/// The directories with this machine's programs, in order. An embedded cluster uses the same ones.
pub fn search_path() -> Vec<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).chain(SYSTEM_DIRECTORIES.map(PathBuf::from)).collect()
}

/// The path of an installed program.
pub(crate) fn installed(name: &str) -> Option<PathBuf> {
    search_path().into_iter().map(|directory| directory.join(name)).find(|program| program.is_file())
}
