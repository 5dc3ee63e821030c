//! Finds the applications that the command line selects, and lists all of them if the choice is ambiguous.

use super::{lineage, position};
use crate::deployment::repository::Application;
use gauntlet_findings::words::plural;
use gauntlet_findings::{Error, suggest};
use gauntlet_manifests::pod_template::spec_path;

/// Finds the application called `name`. Without an exact match, finds the only application whose name ends with
/// `/name`: for example, `live` finds `overlays/live`.
///
/// # Errors
/// Several applications have names that end with `name`.
pub fn named(all: &[Application], name: &str) -> Result<Option<usize>, Error> {
    let ending = format!("/{name}");
    let suffix_matches: Vec<&str> =
        all.iter().map(|application| application.name.as_str()).filter(|name| name.ends_with(&ending)).collect();
    match (position(all, name), &suffix_matches[..]) {
        (None, [only]) => Ok(position(all, only)),
        (None, [_, ..]) => Err(Error::input(format!("--app: several applications are called `{name}`"))
            .hint(format!("name one of {}", suffix_matches.join(", ")))),
        (found, _) => Ok(found),
    }
}

/// The error for a name that none of these applications has.
pub fn unknown<'a>(all: impl IntoIterator<Item = &'a Application>, name: &str) -> Error {
    let names: Vec<&str> = all.into_iter().map(|application| application.name.as_str()).collect();
    let error = Error::input(format!("--app: no application is called `{name}`"));
    error.hint(match names.is_empty() {
        true => "the option is for a repository, and for manifests of Flux or Argo CD".to_owned(),
        false => suggest::allowed(name, &names),
    })
}

/// Chooses the application to test if `--app` is not given: the only one in the repository at `path` that may run pods.
/// Kustomize bases are ignored.
///
/// # Errors
/// There are several such applications, or none. The error lists all applications.
pub fn obvious(all: &[Application], path: &str) -> Result<usize, Error> {
    let may_run = |application: &Application| {
        application.overlays.is_empty() && (application.content.is_err() || workloads(application) > 0)
    };
    let candidates: Vec<usize> = (0..all.len()).filter(|at| may_run(&all[*at])).collect();
    if let [only] = candidates[..] {
        return Ok(only);
    }
    let width = all.iter().map(|application| application.name.len()).max().unwrap_or(0);
    let lines = (0..all.len()).map(|at| format!("  {:width$}  {}", all[at].name, description(all, at)));
    let list = Vec::from_iter(lines).join("\n");
    let example = candidates
        .iter()
        .map(|at| &all[*at])
        .find(|application| application.content.is_ok())
        .map_or("NAME", |application| &application.name);
    Err(Error::input(format!("{path} has {}:\n{list}", plural(all.len(), "application")))
        .hint(format!("name one or several, which bring what they depend on: --app {example}")))
}

fn workloads(application: &Application) -> usize {
    let manifests = application.manifests().iter().filter(|manifest| !super::controllers::is_part_of_flux(manifest));
    manifests.filter(|manifest| spec_path(&manifest.object).is_some()).count()
}

fn description(all: &[Application], at: usize) -> String {
    let application = &all[at];
    let mut parts = vec![application.tool.to_string()];
    parts.push(if application.content.is_ok() {
        plural(workloads(application), "workload")
    } else {
        "not read".into()
    });
    let declared = (0..all.len()).filter(|other| lineage(all, *other).skip(1).any(|ancestor| ancestor == at)).count();
    parts.extend((declared > 0).then(|| format!("declares {}", plural(declared, "application"))));
    parts.extend(application.overlays.first().map(|overlay| format!("base of {overlay}")));
    parts.join(", ")
}
