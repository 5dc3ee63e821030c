//! The programs that are installed on this machine.

use std::path::PathBuf;

/// Folders that are searched even if `PATH` omits them: cron's is `/usr/bin:/bin`.
const SYSTEM_FOLDERS: [&str; 4] = ["/usr/local/bin", "/usr/local/sbin", "/usr/sbin", "/sbin"];

/// The folders with this machine's programs, in order. An embedded cluster uses the same ones.
pub fn search_path() -> Vec<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).chain(SYSTEM_FOLDERS.map(PathBuf::from)).collect()
}

/// The path of an installed program.
pub(crate) fn installed(name: &str) -> Option<PathBuf> {
    search_path().into_iter().map(|folder| folder.join(name)).find(|program| program.is_file())
}
