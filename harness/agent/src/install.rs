//! Copies this program to a volume, together with its shared libraries and the dynamic loader. The copy runs in any
//! image, even one with another C library or with none.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::Args;

#[derive(Args)]
pub struct InstallArgs {
    /// The target directory. It receives `gauntlet`, the libraries, and `loader`, which starts the program.
    directory: PathBuf,
}

/// # Errors
/// The program is linked statically, or a file cannot be copied.
pub fn run(InstallArgs { directory }: &InstallArgs) -> Result<()> {
    let program = std::env::current_exe().context("the path of this program is not known")?;
    // This variable makes the dynamic loader list the libraries instead of running the program. `ldd` works the same
    // way.
    let listed = Command::new(&program).env("LD_TRACE_LOADED_OBJECTS", "1").output();
    let listed = String::from_utf8(listed.context("the libraries cannot be listed")?.stdout)?;
    let libraries: Vec<(&str, &Path)> = listed.lines().filter_map(library).collect();
    ensure!(!libraries.is_empty(), "your own clients need a build of Gauntlet that is linked with glibc dynamically");
    for (name, path) in libraries.into_iter().chain([("gauntlet", program.as_path())]) {
        std::fs::copy(path, directory.join(name)).with_context(|| format!("{} cannot be copied", path.display()))?;
    }
    Ok(())
}

/// Parses a line such as `libc.so.6 => /lib/libc.so.6 (0x7f…)` into the file name for the copy and the path of the
/// library. The copy of the dynamic loader itself is named `loader`.
fn library(line: &str) -> Option<(&str, &Path)> {
    match line.split_whitespace().collect::<Vec<_>>()[..] {
        [name, "=>", path, _] if !name.starts_with('/') => Some((name, Path::new(path))),
        [path, ..] if path.starts_with('/') => Some(("loader", Path::new(path))),
        _ => None,
    }
}
