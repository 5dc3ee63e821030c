//! Makes sure that this machine has the programs that a system and its scenarios need.
//! `gauntlet-machine` fetches them.

pub mod programs;

use crate::notice::notice;
use crate::{render, s3};
use gauntlet_findings::{Error, ExitCode};
pub use gauntlet_machine::programs::packages;
pub use gauntlet_machine::programs::source::apt;
use gauntlet_machine::programs::{Finder, Release, releases};
use gauntlet_model::Contract;
use programs::{Program, Tool};
use serde_json::Value;

/// Ensures that this machine has the programs for a system's contract, for its `objects` and for the `tools` of its
/// scenarios. Missing programs are installed unless `no_install` is set. `real_images` lists the images that are not
/// replaced by a program of this machine, so nothing is installed for them.
///
/// # Errors
/// A program is missing, and installing it is forbidden or has failed. The hint gives the install command.
pub async fn ensure(
    contract: &Contract,
    objects: &[Value],
    tools: &[Tool],
    real_images: &[String],
    no_install: bool,
) -> Result<(), Error> {
    ensure_programs(&programs::needed(contract, objects, tools, real_images), no_install).await?;
    if programs::use_busybox(objects, real_images) {
        ensure_busybox(no_install).await;
    }
    for release in programs::own(contract) {
        try_to_fetch(&release, "a stub takes its place", no_install).await?;
    }
    let has_route = objects.iter().any(|object| object["kind"] == "IngressRoute");
    if has_route && Tool::IngressProxy.is_used(tools, objects) {
        try_to_fetch(&releases::traefik(), "no route through it can be tested", no_install).await?;
    }
    if Tool::S3Server.is_used(tools, objects) && s3::may_be_used_by_cron_job(objects) {
        try_to_fetch(&releases::rclone(), "the server for backups to S3 needs its image", no_install).await?;
    }
    if Tool::Kubectl.is_used(tools, objects) {
        try_to_fetch(&releases::kubectl(), "commands of the document cannot be run", no_install).await?;
    }
    Ok(())
}

/// Fetches those of the programs that users' tests need which Gauntlet has a source for.
///
/// # Errors
/// A source is slow or busy.
pub async fn ensure_for_tests(programs: &[String], no_install: bool) -> Result<(), Error> {
    for release in releases::tools() {
        if programs.iter().any(|program| release.programs.contains(&program.as_str())) {
            try_to_fetch(&release, "a test cannot run", no_install).await?;
        }
    }
    Ok(())
}

/// Returns the required programs that are missing, and that this user can neither install nor fetch. A program counts
/// as required if [`ensure`] would require it with empty `real_images`.
pub fn unobtainable(contract: &Contract, objects: &[Value], tools: &[Tool]) -> Vec<&'static str> {
    if apt::can_install() {
        return vec![];
    }
    let mut needed = programs::needed(contract, objects, tools, &[]);
    // Where apt is available, BusyBox is optional: Debian's own commands suffice for most scripts.
    needed.extend((!has_apt() && programs::use_busybox(objects, &[])).then_some(Program::new("busybox", BUSYBOX)));
    programs::missing(&needed).iter().filter(|program| program.newer().is_none()).map(|program| program.name).collect()
}

fn has_apt() -> bool {
    packages::Manager::of_this_machine() == Some(packages::Manager::Apt)
}

/// Installs any missing programs that the current user needs to start an embedded cluster.
pub async fn ensure_cluster(no_install: bool) -> Result<(), Error> {
    ensure_programs(&programs::cluster_programs(), no_install).await
}

/// Tries to install BusyBox, so that containers of the `busybox` image have all BusyBox commands. A failure is only a
/// notice, because most scripts also run with this machine's own commands.
pub async fn ensure_busybox(no_install: bool) {
    if programs::find("busybox").is_some() || no_install || !apt::can_install() {
        return;
    }
    announce(BUSYBOX);
    if let Err(error) = apt::install(&[BUSYBOX]).await {
        notice(format!("{error}\ncontainers of the image busybox have only the commands of this machine"));
    }
}

/// Tries to fetch an optional program. If that is not possible, prints a notice that ends with `consequence`, which
/// says what happens without the program.
///
/// # Errors
/// The download source is slow or busy. This is an error and not a notice, because otherwise a temporary outage would
/// change which program the run tests.
async fn try_to_fetch(release: &Release, consequence: &str, no_install: bool) -> Result<(), Error> {
    match Finder::default().ensure(release, no_install).await {
        Err(error) if error.exit_code() != ExitCode::BadInput => return Err(error),
        Err(error) if !no_install => notice(format!("{error}\nwithout it {consequence}")),
        _ => {}
    }
    Ok(())
}

/// The Debian package of BusyBox. It provides commands such as `nslookup` and `nc`, which scripts for the `busybox`
/// image use, and which Debian ships in separate packages.
const BUSYBOX: &str = "busybox-static";

const WRAPPERS_HINT: &str = "a snap, or the shim of a version manager, does not count: it does not run confined";

/// Ensures that a kustomize renderer is installed. Debian has none that is recent enough.
///
/// # Errors
/// No renderer is installed, and fetching one is forbidden or has failed.
pub async fn ensure_renderer(no_install: bool) -> Result<(), Error> {
    if render::find_renderer().await.is_ok() {
        return Ok(());
    }
    let found = Finder::default().without_machine().ensure(&releases::kubectl(), no_install).await;
    found.map(drop).map_err(|error| error.doing("cannot render kustomizations").hint(WRAPPERS_HINT))
}

/// Ensures that Helm is installed.
pub async fn ensure_helm(no_install: bool) -> Result<(), Error> {
    if render::find_helm().await.is_ok() {
        return Ok(());
    }
    let found = Finder::default().without_machine().ensure(&releases::helm(), no_install).await;
    found.map(drop).map_err(|error| error.doing("cannot render charts").hint(WRAPPERS_HINT))
}

/// Like [`ensure`], for a given list of programs.
pub async fn ensure_programs(needed: &[Program], no_install: bool) -> Result<(), Error> {
    for release in needed.iter().filter_map(Program::newer) {
        try_to_fetch(&release, "the distribution's release takes its place", no_install).await?;
    }
    let missing = programs::missing(needed);
    if missing.is_empty() {
        return Ok(());
    }
    if let Some(refusal) = refusal(&missing, no_install || !has_apt(), nix::unistd::geteuid().is_root()) {
        return Err(refusal);
    }
    let packages = programs::packages(&missing);
    for package in &packages {
        announce(package);
    }
    apt::install(&packages).await.map_err(|error| error.hint(install_command(&missing)))
}

/// Reports an installation. Each package has a line of its own, so that no line of a CI log is too long.
fn announce(package: &str) {
    notice(format!("installing the missing package {package} with apt; --no-install turns this off"));
}

fn missing_message(missing: &[Program]) -> String {
    let names: Vec<&str> = missing.iter().map(|program| program.name).collect();
    format!("this machine lacks {}", names.join(", "))
}

/// One command that installs all of these.
pub fn install_command(missing: &[Program]) -> String {
    packages::install_command(&programs::packages(missing))
}

/// Returns an error if installing the missing programs is not allowed, because `no_install` is set or the user is not
/// root.
fn refusal(missing: &[Program], no_install: bool, is_root: bool) -> Option<Error> {
    match (no_install, is_root) {
        (true, _) => Some(Error::input(missing_message(missing)).hint(install_command(missing))),
        (false, false) => Some(
            Error::input(format!("{}, and only root can install it", missing_message(missing)))
                .hint("run it as root, for example with sudo")
                .hint(install_command(missing)),
        ),
        (false, true) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MISSING: [Program; 2] = [Program::new("redis-cli", "redis-tools"), Program::new("runc", "runc")];

    #[test]
    fn install_command_is_suggested_when_installing_is_not_allowed() {
        for (no_install, is_root) in [(true, true), (true, false), (false, false)] {
            let refusal = refusal(&MISSING, no_install, is_root).unwrap();
            assert_eq!(refusal.exit_code(), gauntlet_findings::ExitCode::BadInput);
            assert!(refusal.message.contains("redis-cli, runc"), "{refusal}");
            let command = packages::install_command(&["redis-tools", "runc"]);
            assert!(refusal.hints.contains(&command), "{:?}", refusal.hints);
        }
    }

    #[test]
    fn root_may_install() {
        assert_eq!(refusal(&MISSING, false, true), None);
    }
}
