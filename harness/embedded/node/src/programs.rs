//! The search path for host programs, shared by all callers.

use std::path::PathBuf;

/// Directories that are searched even if `PATH` omits them. Under cron, for example, `PATH` is only `/usr/bin:/bin`.
const SYSTEM_DIRECTORIES: [&str; 4] = ["/usr/local/bin", "/usr/local/sbin", "/usr/sbin", "/sbin"];

/// The program's path.
pub fn find_program(name: &str) -> Option<PathBuf> {
    search_path().into_iter().map(|directory| directory.join(name)).find(|program| program.is_file())
}

/// The directories to search for programs, in order.
pub fn search_path() -> Vec<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).chain(SYSTEM_DIRECTORIES.map(PathBuf::from)).collect()
}

/// Whether a program is available to containers that run from a recipe. This ignores `PATH`, because such containers
/// see only this machine's `/usr`.
pub(crate) fn is_installed(program: &str) -> bool {
    ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin"]
        .iter()
        .any(|directory| PathBuf::from(directory).join(program).is_file())
}
