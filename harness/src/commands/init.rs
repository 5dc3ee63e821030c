//! `gauntlet init DIR`: proposes a contract for a deployment, for a person to confirm.

use crate::cli::{ChartArgs, InitArgs};
use crate::console::print_line;
use crate::deployment::selection::controllers::is_declaration;
use crate::deployment::{ensure_renderer, manifests};
use gauntlet_cluster::chart::is_remote;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_machine::confinement::grants::check_output;
use gauntlet_model::Contract;
use gauntlet_model::proposal::{LeftOut, SCHEMA_FILE, Source, propose};
use gauntlet_scenarios::registry;
use gauntlet_systems::{CONTRACT, SCHEMA};
use serde_json::Value;
use std::path::{Path, PathBuf};

/// File of CustomResourceDefinitions, relative to the contract.
const DEFINITIONS: &str = "crds/custom-resources.yaml";

/// # Errors
/// The manifests have no workload, or a file exists already. In both cases nothing is written.
pub async fn init(arguments: &InitArgs) -> Result<ExitCode, Error> {
    if arguments.accept {
        return accept(&proposed(arguments)?);
    }
    let into = absolute(&arguments.into)?;
    let Some(path) = &arguments.manifests else { return Err(Error::input("no manifests were given")) };
    ensure_renderer(path, arguments.no_install).await?;
    let mut read =
        manifests::read(path, &into, &arguments.chart.settings(), None, arguments.render.restrictor()).await?;
    arguments.chart.check(&[path])?;
    arguments.render.check([path])?;
    check_deployed_directly(&read, path)?;
    if gauntlet_model::proposal::workloads(&read.manifests) == 0 {
        let count = read.manifests.len();
        let from = path.display();
        let error = Error::input(format!("{from} has {count} objects and no workload among them"))
            .hint("a contract describes Deployments, StatefulSets, DaemonSets, Jobs and CronJobs");
        return Err(match read.manifests.iter().filter(|manifest| manifest.name().is_empty()).count() {
            0 => error,
            nameless => error.hint(format!("{nameless} of them have no `metadata.name` and are left out")),
        });
    }
    let name = manifests::system_name(&read.manifests, &read.overlay);
    let values = values(&arguments.chart, &mut read, &into).await?;
    let fetched = read.by.chart().filter(|_| is_remote(path));
    if fetched.is_some() {
        read.path = "deploy/chart.tgz".to_owned();
    }
    let source = Source {
        name: &name,
        overlay: &read.overlay,
        path: &read.path,
        values: &values,
        definitions: DEFINITIONS,
        restrictor: read.restrictor,
    };
    let proposal = propose(source, &read.manifests, &gauntlet_scenarios::registry::sections());
    let contract = registry::parse(CONTRACT, &proposal.text).map_err(|problems| {
        Error::harness(format!("the proposed contract is invalid, and nothing was written:\n{problems}"))
            .hint("this is a bug in gauntlet: please report it with these manifests")
    })?;
    let mut files = vec![(into.join(CONTRACT), proposal.text)];
    // Skip the schema file if an earlier `init` wrote an identical one, since `write` fails if any of its files exists.
    if std::fs::read_to_string(into.join(SCHEMA_FILE)).ok().as_deref() != Some(SCHEMA) {
        files.push((into.join(SCHEMA_FILE), SCHEMA.to_owned()));
    }
    if !proposal.definitions.is_empty() {
        files.push((into.join(DEFINITIONS), yaml_stream(&proposal.definitions)));
    }
    files.extend(read.further.into_iter().map(|(path, text)| (into.join(path), text)));
    let mut files: Vec<(PathBuf, Vec<u8>)> = files.into_iter().map(|(path, text)| (path, text.into())).collect();
    files.extend(fetched.map(|chart| (into.join(&read.path), chart.archive.clone())));
    write(&files)?;
    print_summary(arguments, &contract, &files, read.manifests.len());
    let others = gauntlet_model::proposal::judged_without_contract(&read.manifests);
    if !others.is_empty() {
        let others: Vec<String> = others.into_iter().map(|(kind, count)| format!("{count} {kind}")).collect();
        print_line(format!(
            "not in the contract, since every run judges them without a contract: {}",
            others.join(", ")
        ));
    }
    proposal.left_out.iter().map(describe_left_out).for_each(print_line);
    Ok(ExitCode::Passed)
}

/// Refuses manifests that contain a Flux or Argo CD object which declares applications. A run with a contract would not
/// read or deploy those applications.
fn check_deployed_directly(read: &manifests::Read, path: &Path) -> Result<(), Error> {
    let Some(found) = read.manifests.iter().find(|manifest| is_declaration(manifest)) else { return Ok(()) };
    let path = path.display();
    Err(Error::input(format!("{path} has {} {}, which a contract cannot follow", found.kind(), found.name()))
        .hint(format!("name the overlay or the chart that it deploys; `gauntlet run {path}` needs no contract")))
}

/// The Helm values files to list in the contract, relative to the contract. A contract has no equivalent of `--set`,
/// and can only refer to files below the common parent directory of the contract and the chart. If the user gave
/// `--set` or a file elsewhere, all given values are merged into one new file.
async fn values(chart_arguments: &ChartArgs, read: &mut manifests::Read, into: &Path) -> Result<Vec<String>, Error> {
    const MERGED: &str = "deploy/values.yaml";
    let Some(chart) = read.by.chart() else { return Ok(vec![]) };
    let parent_levels = |path: &str| path.split('/').take_while(|part| *part == "..").count();
    let relative_path = |file: &PathBuf| {
        Some(manifests::relative(&file.canonicalize().ok()?, into))
            .filter(|relative| parent_levels(relative) <= parent_levels(&read.path))
    };
    if let Some(files) = chart_arguments
        .values
        .iter()
        .map(relative_path)
        .collect::<Option<Vec<String>>>()
        .filter(|_| chart_arguments.set.is_empty())
    {
        return Ok(files);
    }
    read.further.push((MERGED.into(), format!("{:#}\n", chart.given_values().await?)));
    Ok(vec![MERGED.to_owned()])
}

/// Finds the proposed contract that `--accept` confirms. If it is missing, it is not created here, since the user must
/// read a contract before confirming it.
fn proposed(arguments: &InitArgs) -> Result<PathBuf, Error> {
    let directory = arguments.manifests.as_ref().unwrap_or(&arguments.into);
    if let Some(contract) = gauntlet_systems::contract_of(directory) {
        return Ok(contract);
    }
    let directory = directory.display();
    let into = arguments.into.display();
    let error = Error::input(format!("{directory} has no {CONTRACT}: --accept confirms a proposal that you have read"));
    Err(match arguments.manifests {
        Some(_) => error.hint(format!(
            "propose with `gauntlet init {directory} --into {into}`, read it, \
             and then accept it with `gauntlet init --accept {into}`"
        )),
        None => error.hint("name the directory of the proposal: `gauntlet init --accept DIR`"),
    })
}

/// Removes the key `unconfirmed` from a contract.
fn accept(path: &Path) -> Result<ExitCode, Error> {
    check_output(path)?;
    let text = std::fs::read_to_string(path)
        .map_err(|error| Error::input(format!("cannot read {}: {error}", path.display())))?;
    let (confirmed, count) = confirmed(&text);
    registry::parse(&path.display().to_string(), &confirmed)
        .map_err(|problems| Error::input(format!("nothing was changed:\n{problems}")))?;
    std::fs::write(path, confirmed).with_context(|| format!("cannot write {}", path.display()))?;
    print_line(match count {
        0 => format!("{}: everything is already confirmed", path.display()),
        1 => format!("{}: 1 entry is confirmed now, and runs will check its promises", path.display()),
        _ => format!("{}: {count} entries are confirmed now, and runs will check their promises", path.display()),
    });
    Ok(ExitCode::Passed)
}

/// Returns the text without `unconfirmed: true` and the related advice comments, and the number of keys removed.
fn confirmed(text: &str) -> (String, usize) {
    const MARK: &str = "unconfirmed: true";
    let mut count = 0;
    let mut kept = String::new();
    for line in text.split_inclusive('\n') {
        if line.trim() == MARK {
            count += 1;
        } else if line.trim_start().starts_with('#') {
            kept.push_str(if gauntlet_model::proposal::is_advice(line) { "" } else { line });
        } else {
            count += line.matches(MARK).count();
            kept.push_str(&line.replace(&format!(", {MARK}"), "").replace(&format!("{MARK}, "), ""));
        }
    }
    (kept, count)
}

/// Describes an object left out of the contract, with the line that mentions it.
fn describe_left_out(left_out: &LeftOut) -> String {
    let LeftOut { line, object, reason } = left_out;
    format!("{CONTRACT}:{line}: left out: {object}: {reason}")
}

fn yaml_stream(objects: &[Value]) -> String {
    objects.iter().map(|object| format!("---\n{object:#}\n")).collect()
}

/// Writes all files, or none if one exists already.
fn write(files: &[(PathBuf, impl AsRef<[u8]>)]) -> Result<(), Error> {
    files.iter().try_for_each(|(path, _)| check_output(path))?;
    if let Some((path, _)) = files.iter().find(|(path, _)| path.exists()) {
        return Err(Error::input(format!("{} exists already, and nothing was written", path.display()))
            .hint("name another directory with --into, or delete the file to propose it again"));
    }
    for (path, text) in files {
        let directory = path.parent().unwrap_or(Path::new("."));
        std::fs::create_dir_all(directory).with_context(|| format!("cannot create {}", directory.display()))?;
        std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(())
}

fn print_summary(arguments: &InitArgs, contract: &Contract, files: &[(PathBuf, Vec<u8>)], objects: usize) {
    let into = match arguments.into.is_absolute() || arguments.into.starts_with(".") {
        true => arguments.into.display().to_string(),
        false => format!("./{}", arguments.into.display()),
    };
    for (path, _) in files {
        print_line(format!("wrote {}", path.display()));
    }
    let stubs = contract.images.len();
    let state = if contract.promises.is_empty() { "" } else { ", all of it unconfirmed" };
    print_line(format!(
        "read {objects} objects; proposed{state}: workloads {}, promises {}, images replaced by \
         stubs {stubs}",
        contract.workloads.len(),
        contract.promises.len(),
    ));
    let release = arguments.chart.release_name.iter().map(|name| format!(" --release-name {name}"));
    let apis = arguments.chart.api_versions.iter().map(|api| format!(" --api-versions {api}"));
    let options: String = release.chain(apis).collect();
    if !options.is_empty() {
        print_line(format!("a contract does not record these options, so give them to `run` and `lint` too:{options}"));
    }
    if contract.promises.is_empty() {
        print_line(format!(
            "no promise beyond what every run judges: add what your documentation promises to {into}/{CONTRACT}"
        ));
        return;
    }
    print_line(format!("  1. read {into}/{CONTRACT}: compare each entry with what your documentation promises"));
    print_line(format!("  2. gauntlet run {into}     checks unconfirmed promises without judging them"));
    print_line("  3. delete `unconfirmed: true` from what you do promise, and run again to check those promises");
    print_line(format!("     if all of it is right: gauntlet init --accept {into}"));
}

/// Makes the path absolute and resolves symlinks in the part of it that exists.
fn absolute(path: &Path) -> Result<PathBuf, Error> {
    let absolute_path = std::path::absolute(path).with_context(|| format!("cannot find {}", path.display()))?;
    let existing = absolute_path.ancestors().find_map(|ancestor| Some((ancestor, ancestor.canonicalize().ok()?)));
    let Some((ancestor, resolved)) = existing else { return Ok(absolute_path) };
    if !resolved.is_dir() {
        return Err(Error::input(format!(
            "{} is a file, so nothing can be put into {}",
            ancestor.display(),
            path.display()
        ))
        .hint("name a directory with --into"));
    }
    let rest = absolute_path.strip_prefix(ancestor).unwrap_or(Path::new(""));
    Ok(manifests::plain(&resolved.join(rest)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepting_removes_the_unconfirmed_keys() {
        let text = "# starts, stays ready, restarts and drains. Unconfirmed entries are reported but do not affect the \
                    verdict. Check them against\n# two, as the document says\na:\n  - id: x\n    unconfirmed: true\n\
                    b: [{of: a, unconfirmed: true}, {unconfirmed: true, of: b}]\n";
        let (confirmed, count) = confirmed(text);
        assert_eq!(confirmed, "# two, as the document says\na:\n  - id: x\nb: [{of: a}, {of: b}]\n");
        assert_eq!(count, 3);
    }

    #[test]
    fn nothing_is_written_if_one_file_exists() {
        let directory = tempfile::tempdir().unwrap();
        let files = ["a", "b"].map(|name| (directory.path().join(name), "new".to_owned()));
        std::fs::write(directory.path().join("b"), "old").unwrap();
        let error = write(&files).unwrap_err();
        assert_eq!(error.exit_code(), ExitCode::BadInput);
        assert!(!directory.path().join("a").exists());
        assert_eq!(std::fs::read_to_string(directory.path().join("b")).unwrap(), "old");
    }
}
