//! `gauntlet doctor`: reports what this machine lacks and how to install it.

use super::providers::{self, Details};
use crate::cli::SystemArgs;
use crate::console::print_line;
use gauntlet_cluster::host;
use gauntlet_cluster::host::programs::{Program, Tool};
use gauntlet_cluster::{Provider, render};
use gauntlet_core::{Error, ExitCode};
use gauntlet_provider_embedded::{ControlPlane, Embedded};
use gauntlet_systems as systems;
use std::path::PathBuf;

/// # Errors
/// The system does not exist.
pub async fn doctor(arguments: &SystemArgs) -> Result<ExitCode, Error> {
    let contract = systems::load(&arguments.system, &scenarios::registry::sections())?.contract;
    let needed = host::programs::needed(&contract, &[], &Tool::ALL, &[]);
    let found: Vec<Found> = needed.iter().map(|program| (*program, host::programs::find(program.name))).collect();
    program_lines(&found).into_iter().for_each(print_line);
    let missing = missing(&found);
    let mut lacking = !missing.is_empty();
    for release in host::programs::outdated(&needed).await {
        print_line(format!(
            "note     {:14} older than {}, which `gauntlet run` installs",
            release.programs.join(", "),
            release.version
        ));
    }
    match render::find_renderer().await {
        Ok(renderer) => print_line(format!("ok       {:14} {renderer}", "renderer")),
        Err(why) => {
            print_line(format!("note     {:14} {why}: bundled systems come rendered, others need one", "renderer"))
        }
    }
    let control_plane = ControlPlane { no_install: true, ..ControlPlane::default() };
    match control_plane.programs(None).await {
        Ok(found) => print_line(format!("ok       {:14} {}", "kubernetes", found.api_server.display())),
        Err(_) => print_line(format!(
            "note     {:14} {} or etcd is missing, which `gauntlet run` fetches",
            "kubernetes", control_plane.version
        )),
    }
    match Embedded::default().check().await {
        Ok(()) => print_line(format!("ok       {:14} this machine can run embedded clusters", "cluster")),
        Err(error) => {
            lacking = true;
            print_line(format!("missing  {:14} {error}", "cluster"));
            further(&error.hints, &missing).for_each(|hint| print_line(format!("hint: {hint}")));
        }
    }
    match providers::kind(&Details::default())?.check().await {
        Ok(()) => print_line(format!("ok       {:14} this machine can run kind clusters", "kind")),
        Err(error) => print_line(format!("note     {:14} {error}", "kind")),
    }
    Ok(if lacking { ExitCode::Inconclusive } else { ExitCode::Passed })
}

/// A required program and its path, if it is installed.
type Found = (Program, Option<PathBuf>);

fn missing(found: &[Found]) -> Vec<Program> {
    found.iter().filter(|(_, path)| path.is_none()).map(|(program, _)| *program).collect()
}

/// A line for each program, and one command for all that are missing.
fn program_lines(found: &[Found]) -> Vec<String> {
    let line = |(program, path): &Found| match path {
        Some(path) => format!("ok       {:14} {}", program.name, path.display()),
        None => format!("missing  {:14} in the package {}", program.name, program.package),
    };
    let missing = missing(found);
    let command = (!missing.is_empty()).then(|| format!("hint: {}", host::install_command(&missing)));
    found.iter().map(line).chain(command).collect()
}

/// The hints that the install command for the `missing` programs does not already cover.
fn further<'a>(hints: &'a [String], missing: &'a [Program]) -> impl Iterator<Item = &'a String> {
    let is_known = |hint: &str| missing.iter().any(|program| hint == format!("apt-get install {}", program.package));
    hints.iter().filter(move |hint| !is_known(hint))
}

#[cfg(test)]
mod tests {
    use super::*;

    const MISSING: [Program; 3] = [
        Program::new("redis-cli", "redis-tools"),
        Program::new("redis-sentinel", "redis-tools"),
        Program::new("runc", "runc"),
    ];

    #[test]
    fn one_command_installs_everything_that_is_missing() {
        let there = (Program::new("nft", "nftables"), Some(PathBuf::from("/usr/sbin/nft")));
        assert_eq!(program_lines(std::slice::from_ref(&there)), ["ok       nft            /usr/sbin/nft"]);
        let found: Vec<Found> = std::iter::once(there).chain(MISSING.map(|program| (program, None))).collect();
        let expected = [
            "ok       nft            /usr/sbin/nft",
            "missing  redis-cli      in the package redis-tools",
            "missing  redis-sentinel in the package redis-tools",
            "missing  runc           in the package runc",
            "hint: apt-get install --no-install-recommends redis-tools runc",
        ];
        assert_eq!(program_lines(&found), expected);
    }

    #[test]
    fn hints_do_not_repeat_packages_of_the_install_command() {
        let hints = ["apt-get install runc", "run it as root"].map(str::to_owned);
        assert_eq!(further(&hints, &MISSING).collect::<Vec<_>>(), ["run it as root"]);
        assert_eq!(further(&hints, &[]).count(), 2);
    }
}
