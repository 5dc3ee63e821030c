//! Where a release can be fetched.

pub mod apt;
pub mod conda;
pub mod pypi;
pub mod upstream;

use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use std::path::Path;
use tokio::process::Command;

/// Runs a package manager's command to completion. If it fails, the error has the last lines of its output.
async fn run(command: &mut Command) -> Result<(), Error> {
    let program = command.as_std().get_program().display().to_string();
    let output = command.stdin(std::process::Stdio::null()).kill_on_drop(true).output().await;
    let output = output.with_context(|| format!("cannot run {program}"))?;
    if output.status.success() {
        return Ok(());
    }
    let printed = if output.stderr.trim_ascii().is_empty() { output.stdout } else { output.stderr };
    let printed = String::from_utf8_lossy(&printed);
    Err(Error::harness(format!("{program} failed: {}", last_lines(&printed, 3).join(" "))))
}

fn last_lines(text: &str, count: usize) -> Vec<&str> {
    let lines: Vec<&str> = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    lines[lines.len().saturating_sub(count)..].to_vec()
}

/// Copies a program from an installed package into `directory`.
fn take(program: &Path, directory: &Path) -> Result<(), Error> {
    let to = directory.join(program.file_name().unwrap_or_default());
    // Copy the file instead of moving it, since it may be a link into the package manager's own cache.
    std::fs::copy(program, to).map(drop).with_context(|| format!("cannot copy {}", program.display()))
}
