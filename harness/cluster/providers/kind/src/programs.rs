//! The programs that kind clusters require. They are located and their versions checked before anything starts, and all
//! problems are reported together.

use crate::command::Call;
use gauntlet_cluster::render::{OLDEST_KUBECTL, format_version, version_in};
use gauntlet_findings::Error;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::PathBuf;
use std::time::Duration;

/// How long a program may take to print its version. This timeout also detects a hung Docker engine.
const ANSWERS_WITHIN: Duration = Duration::from_secs(20);

/// The oldest Docker engine that supports cgroup namespaces, which current node images need.
const OLDEST_DOCKER: Version = (20, 10, 0);

pub type Version = (u32, u32, u32);

/// The paths of the required programs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Programs {
    pub docker: PathBuf,
    pub kind: PathBuf,
    /// The Docker engine's version.
    pub docker_version: Version,
    /// The versions that the programs report, by name.
    pub versions: BTreeMap<String, String>,
}

/// A required program.
struct RequiredProgram {
    name: &'static str,
    arguments: &'static [&'static str],
    oldest: Version,
    /// Why older versions do not work.
    because: String,
    remedy: &'static str,
}

const GET_DOCKER: &str = "install Docker Engine (https://docs.docker.com/engine/install/), start it, \
    and make sure that `docker version` shows a server";
const GET_KIND: &str = "install kind from https://kind.sigs.k8s.io/docs/user/quick-start/#installation";
const GET_KUBECTL: &str = "install kubectl from https://kubernetes.io/docs/tasks/tools/";

fn needed(oldest_kind: Version) -> [RequiredProgram; 3] {
    let (major, minor) = OLDEST_KUBECTL;
    [
        RequiredProgram {
            name: "docker",
            arguments: &["version", "--format", "{{.Server.Version}}"],
            oldest: OLDEST_DOCKER,
            because: "node images need it".to_owned(),
            remedy: GET_DOCKER,
        },
        RequiredProgram {
            name: "kind",
            arguments: &["version"],
            oldest: oldest_kind,
            because: "the node image was built for it; --kubernetes and --node-image choose another".to_owned(),
            remedy: GET_KIND,
        },
        RequiredProgram {
            name: "kubectl",
            arguments: &["version", "--client", "--output=json"],
            oldest: (major, minor, 0),
            because: "it renders overlays".to_owned(),
            remedy: GET_KUBECTL,
        },
    ]
}

/// Finds the programs on the path and asks each for its version.
///
/// # Errors
/// Everything that is missing or too old, each with its remedy.
pub async fn find(path: &OsStr, oldest_kind: Version) -> Result<Programs, Error> {
    let [docker, kind, kubectl] = needed(oldest_kind);
    let found =
        tokio::join!(locate_and_check(path, &docker), locate_and_check(path, &kind), locate_and_check(path, &kubectl));
    match found {
        (Ok((docker, engine)), Ok((kind, release)), Ok(_)) => {
            let versions = [("docker", engine), ("kind", release)]
                .map(|(name, version)| (name.to_owned(), format_version(version)));
            Ok(Programs { docker, kind, docker_version: engine, versions: versions.into() })
        }
        (docker, kind, kubectl) => {
            let gaps: Vec<Error> = [docker.err(), kind.err(), kubectl.err()].into_iter().flatten().collect();
            Err(problems_error(&gaps))
        }
    }
}

/// One error with the messages and the hints of all these errors.
fn problems_error(gaps: &[Error]) -> Error {
    let problems: Vec<&str> = gaps.iter().map(|gap| gap.message.as_str()).collect();
    let error = Error::input(format!("cannot create kind clusters on this machine:\n  {}", problems.join("\n  ")));
    gaps.iter().flat_map(|gap| &gap.hints).fold(error, Error::hint)
}

/// Finds a program in the directories of `path`, and nowhere else.
pub(crate) fn on_path(path: &OsStr, name: &str) -> Option<PathBuf> {
    std::env::split_paths(path).map(|directory| directory.join(name)).find(|program| program.is_file())
}

/// Locates a program and checks its version.
async fn locate_and_check(path: &OsStr, needed: &RequiredProgram) -> Result<(PathBuf, Version), Error> {
    let gap = |problem: String| Error::input(problem).hint(needed.remedy);
    let program = on_path(path, needed.name).ok_or_else(|| gap(format!("{} is not installed", needed.name)))?;
    let answer = Call::new(&program, needed.arguments, ANSWERS_WITHIN).run().await;
    let text = answer.map_err(|error| gap(error.message))?;
    let version = check_version(needed, &text).map_err(gap)?;
    Ok((program, version))
}

fn check_version(needed: &RequiredProgram, text: &str) -> Result<Version, String> {
    let name = needed.name;
    let found = version_in(text).ok_or_else(|| format!("{name} printed no version, only: {}", text.trim()))?;
    if found < needed.oldest {
        let found = format_version(found);
        let oldest = format_version(needed.oldest);
        return Err(format!("{name} {found} is too old: {oldest} or later is needed ({})", needed.because));
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_judged_as_the_programs_print_them() {
        let [docker, kind, kubectl] = needed((0, 33, 0));
        for (needed, text, problem) in [
            (&docker, "29.1.0\n", None),
            (&docker, "20.10.24+dfsg1\n", None),
            (
                &docker,
                "19.03.15\n",
                Some("docker 19.3.15 is too old: 20.10.0 or later is needed (node images need it)"),
            ),
            (&docker, "<no value>\n", Some("docker printed no version, only: <no value>")),
            (&kind, "kind v0.33.0 go1.26.1 linux/amd64\n", None),
            (&kind, "kind v0.34.0-alpha+1 go1.26.1 linux/amd64\n", None),
            (
                &kind,
                "kind v0.30.0 go1.24.6 linux/amd64\n",
                Some(
                    "kind 0.30.0 is too old: 0.33.0 or later is needed (the node image was built for it; \
                     --kubernetes and --node-image choose another)",
                ),
            ),
            (&kubectl, r#"{"clientVersion": {"major": "1", "gitVersion": "v1.36.2"}}"#, None),
        ] {
            assert_eq!(check_version(needed, text).err().as_deref(), problem, "{text}");
        }
    }

    #[test]
    fn all_problems_are_reported_together_with_remedies() {
        let gaps =
            ["docker is not installed", "kind is not installed"].map(|problem| Error::input(problem).hint("get it"));
        let problems_error = problems_error(&gaps);
        assert!(
            problems_error.message.ends_with("docker is not installed\n  kind is not installed"),
            "{problems_error}"
        );
        assert_eq!(problems_error.hints.len(), 2);
        assert_eq!(problems_error.exit_code(), gauntlet_findings::ExitCode::BadInput);
    }
}
