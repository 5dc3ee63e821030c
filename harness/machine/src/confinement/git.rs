//! Runs git on the user's checkout, which it only reads.

use std::path::Path;
use std::process::{Command, Stdio};

/// Git settings that override the repository's own, so that git neither runs programs from the repository, nor writes
/// to it, nor leaves files out of the checkout.
const SWITCHED_OFF: [&str; 6] = [
    "safe.bareRepository=explicit",
    "core.hooksPath=/dev/null",
    "core.fsmonitor=false",
    "core.splitIndex=false",
    "core.sparseCheckout=false",
    "submodule.recurse=false",
];

/// A git command without a subcommand, which runs in `directory`.
pub fn command(directory: &Path) -> Command {
    let mut command = Command::new("git");
    command.current_dir(directory).args(SWITCHED_OFF.iter().flat_map(|setting| ["-c", *setting])).stdin(Stdio::null());
    // Gauntlet may be started from a git hook. These variables are then set, and would override `directory`.
    for variable in ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"] {
        command.env_remove(variable);
    }
    command.env("GIT_LFS_SKIP_SMUDGE", "1").env("GIT_NO_LAZY_FETCH", "1");
    command
}
