//! `gauntlet agent-image`: builds the image for Gauntlet's own pods, which contains the running executable.

use crate::cli::AgentImageArgs;
use crate::console::print_line;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_provider_kind::load;
use std::path::Path;

/// # Errors
/// Docker is missing, or the build failed.
pub async fn build(arguments: &AgentImageArgs) -> Result<ExitCode, Error> {
    let program = std::env::current_exe().with_context(|| "cannot find this program")?;
    let directory = tempfile::tempdir().with_context(|| "cannot create a directory for the build")?;
    let name = &arguments.name;
    load::build(Path::new("docker"), &directory.path().join("context"), &program, name, "none").await?;
    print_line(format!("built {name}; push it with `docker push {name}`"));
    Ok(ExitCode::Passed)
}
