//! `gauntlet lint PATH`: mistakes in manifests, found without a cluster.

mod patches;

use crate::cli::LintArgs;
use crate::console::print_line;
use crate::deployment::manifests::{self, Read, STANDARD_INPUT, relative};
use crate::deployment::{check_expectation, check_names, ensure_renderer, namespace, overlay};
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::chart;
use gauntlet_cluster::notice::notice;
use gauntlet_cluster::render::{self, NotRendered};
use gauntlet_cluster::validation::Validator;
use gauntlet_core::contract::model::LoadRestrictor;
use gauntlet_core::error::WithContext;
use gauntlet_core::expectation::{ACCEPTED, Expectation};
use gauntlet_core::manifests::Manifest;
use gauntlet_core::manifests::lines::line_of;
use gauntlet_core::words::plural;
use gauntlet_core::{Error, ExitCode, findings, yaml};
use gauntlet_engine::system::System;
use gauntlet_lint::{Findings, Mistake, Problem, Refusals};
use gauntlet_provider_embedded::ControlPlane;
use gauntlet_report::lint::{Located, junit, sarif};
use serde_json::{Value, json};
use std::collections::HashMap;
use std::path::{Path, PathBuf};

findings! {
    OutsideFile { file: String } = "outside-file"
        => format!("it reads {file}, outside of its folder, so `kubectl apply -k` refuses it");
}

/// # Errors
/// The manifests cannot be read, or a file cannot be written.
pub async fn lint(arguments: LintArgs) -> Result<ExitCode, Error> {
    let system = contract_in(&arguments)?;
    let arguments = &with_overlay(arguments, system.as_ref())?;
    arguments.disable.iter().try_for_each(|id| check_expectation(id))?;
    let here = std::env::current_dir().with_context(|| "cannot find the current directory")?;
    let given = arguments.namespace.as_deref();
    let read = match arguments.manifests.as_str() {
        STANDARD_INPUT => Ok(manifests::read_standard_input(given).map(|(read, text)| (read, Some(text)))?),
        path => {
            ensure_renderer(Path::new(path), arguments.no_install).await?;
            let restrictor = arguments.render.restrictor();
            manifests::read(Path::new(path), &here, &arguments.chart.settings(), given, restrictor)
                .await
                .map(|read| (read, None))
        }
    };
    let is_enabled = |expectation: Expectation| !arguments.disable.iter().any(|id| id == expectation.id);
    let (Read { manifests, overlay, by, .. }, text) = match read {
        Err(NotRendered::OutsideFile { root, file }) if is_enabled(ACCEPTED) => {
            report(arguments, &[outside_file(&root, &file, &here)], Some(render::TO_READ_OUTSIDE))?;
            print_line("1 mistake; no object was checked");
            return Ok(ExitCode::Failed);
        }
        read => read?,
    };
    arguments.chart.check(&[&arguments.manifests])?;
    arguments.render.check([&arguments.manifests])?;
    if manifests.is_empty() {
        return Err(Error::input(format!("{} has no Kubernetes objects", arguments.manifests)));
    }
    if let Some(system) = system {
        // Objects without a name are among the mistakes below.
        let named = manifests.iter().filter(|manifest| !manifest.name().is_empty());
        let system = system.with_objects(named.map(|manifest| manifest.object.clone()).collect(), by);
        check_names(&system.modelled(false, &scenarios::registry::sections()).await?).await?;
    }
    let server = ControlPlane { version: arguments.kubernetes, no_install: arguments.no_install };
    let server = Some(server).filter(|_| !arguments.rules_only && is_enabled(ACCEPTED));
    let refusals = ask(server, &manifests).await;
    let (mut found, mut unchecked) = findings(&manifests, text, refusals.as_deref().unwrap_or_default());
    if let Some(values) = values_of_chart(arguments) {
        found.extend(Lines::default().locate(gauntlet_lint::unrendered_secrets(&manifests, &overlay, &values)));
        sort(&mut found);
    }
    for list in [&mut found, &mut unchecked] {
        list.retain(|mistake| is_enabled(mistake.breaks));
    }
    let folder = Path::new(&arguments.manifests).canonicalize().ok().filter(|path| render::is_kustomization(path));
    if let Some(folder) = folder.filter(|_| !found.is_empty()) {
        // Each layer takes a server of its own, so only where one is needed.
        let server = server.filter(|_| refusals.as_ref().is_ok_and(|refused| !refused.is_empty()));
        patches::locate(&folder, &here, (given, server), &mut found).await;
        sort(&mut found);
    }
    report(arguments, &found, namespace::advice(found.iter().map(|mistake| &mistake.problem)).as_deref())?;
    unchecked.iter().for_each(|open| print_line(format!("not checked: {open}")));
    if let Err(error) = &refusals {
        print_line(format!("not checked: whether Kubernetes accepts the objects: {error}"));
        error.hints.iter().for_each(|hint| print_line(format!("hint: {hint}")));
        print_line("hint: --rules-only needs no API server");
    }
    let scope = if arguments.rules_only || refusals.is_err() { " (rules only)" } else { "" };
    print_line(summary(manifests.len(), &found, unchecked.len()) + scope);
    Ok(match (found.iter().any(|mistake| mistake.fails(arguments.strict)), refusals) {
        (true, _) => ExitCode::Failed,
        (false, Ok(_)) => ExitCode::Passed,
        (false, Err(_)) => ExitCode::Inconclusive,
    })
}

/// The system whose contract is in the folder that the arguments name, if there is one.
fn contract_in(arguments: &LintArgs) -> Result<Option<System>, Error> {
    let folder = Path::new(&arguments.manifests);
    if !manifests::is_contract(&folder.join(gauntlet_systems::CONTRACT)) {
        let message = format!("--overlay is for systems with a contract, and {} has none", folder.display());
        return if arguments.overlay.is_some() { Err(Error::input(message)) } else { Ok(None) };
    }
    // With a slash it is never the name of a bundled system.
    let found = gauntlet_systems::load(&folder.join("").to_string_lossy(), &scenarios::registry::sections())?;
    let name = overlay(&found.contract, arguments.overlay.as_deref())?.overlay_name.to_owned();
    Ok(Some(System::new(found.contract, found.folder, name, None)))
}

/// The folder of a contract stands for its overlay, with what the contract says about it.
fn with_overlay(mut arguments: LintArgs, system: Option<&System>) -> Result<LintArgs, Error> {
    let Some(system) = system else { return Ok(arguments) };
    let folder = &system.folder;
    let overlay = overlay(&system.contract, Some(&system.overlay))?.overlay;
    let path = folder.join(&overlay.path.value);
    arguments.disable.extend(system.disabled.iter().cloned());
    arguments.chart.values.splice(..0, overlay.values.iter().map(|file| folder.join(file)));
    arguments.namespace = arguments.namespace.or_else(|| Some(overlay.namespace.as_ref()?.as_str().to_owned()));
    if overlay.load_restrictor == LoadRestrictor::Off && render::is_kustomization(&path) {
        arguments.render.load_restrictor = Some(LoadRestrictor::Off.as_str().to_owned());
    }
    if arguments.overlay.is_none() {
        notice(format!("reading {}, the default overlay of the contract", path.display()));
    }
    Ok(LintArgs { manifests: path.display().to_string(), ..arguments })
}

/// What an API server refuses of these manifests; nothing without one.
async fn ask(server: Option<ControlPlane>, manifests: &[Manifest]) -> Refusals {
    let Some(server) = server else { return Ok(vec![]) };
    let objects: Vec<_> = manifests.iter().map(|manifest| manifest.object.clone()).collect();
    gauntlet_lint::refusals(&server.answers(&objects, None).await)
}

/// Prints the mistakes, and writes them to the files that the arguments name.
fn report(arguments: &LintArgs, found: &[Located], advice: Option<&str>) -> Result<(), Error> {
    found.iter().for_each(print_line);
    if let Some(advice) = advice {
        print_line(format!("hint: {advice}"));
    }
    if let Some(path) = &arguments.junit {
        write(path, &junit(found, arguments.strict).map_err(Error::harness)?)?;
    }
    if let Some(path) = &arguments.sarif {
        write(path, &format!("{:#}\n", sarif(found, env!("CARGO_PKG_VERSION"))))?;
    }
    Ok(())
}

fn summary(objects: usize, found: &[Located], unchecked: usize) -> String {
    let warnings = found.iter().filter(|mistake| mistake.problem.is_warning).count();
    let mistakes = match (found.len() - warnings, warnings) {
        (0, 0) => "no mistakes".to_owned(),
        (0, _) => plural(warnings, "warning"),
        (certain, 0) => plural(certain, "mistake"),
        (certain, _) => format!("{}, {}", plural(certain, "mistake"), plural(warnings, "warning")),
    };
    match unchecked {
        0 => format!("{objects} objects, {mistakes}"),
        _ => format!("{objects} objects, {mistakes}, {} not checked", plural(unchecked, "reference")),
    }
}

/// The defaults of a chart's folder and all values that are given. `None` for other input,
/// and for YAML that only Helm accepts.
fn values_of_chart(arguments: &LintArgs) -> Option<Value> {
    let folder = Some(Path::new(&arguments.manifests)).filter(|folder| folder.join(chart::CHART).is_file())?;
    let defaults = Some(folder.join("values.yaml")).filter(|file| file.exists());
    let files = defaults.iter().chain(&arguments.chart.values);
    let read = files.map(|file| yaml::parse_all("values", &render::text_of(file).ok()?).ok().map(Value::from));
    let set = arguments.chart.set.iter().flat_map(|set| set.split(',')).filter_map(|pair| pair.split_once('='));
    read.chain(set.map(|(key, value)| Some(json!({key: value})))).collect()
}

/// The mistake of the kustomization in `root`, which reads a file outside of that folder.
fn outside_file(root: &Path, file: &Path, here: &Path) -> Located {
    let kustomization = render::kustomization_of(root).unwrap_or_else(|| root.to_owned());
    let file = relative(file, root);
    let line = render::text_of(&kustomization).ok().and_then(|text| text.lines().position(|line| line.contains(&file)));
    Located {
        breaks: ACCEPTED,
        file: relative(&kustomization, here),
        line: line.map_or(1, |line| line + 1),
        object: "Kustomization".to_owned(),
        problem: Problem::new(file.clone(), OutsideFile { file }),
    }
}

/// The mistakes and what could not be checked, each sorted by file and line. `text` is the input if it came from stdin.
fn findings(manifests: &[Manifest], text: Option<String>, refused: &[(usize, String)]) -> (Vec<Located>, Vec<Located>) {
    let files = text.into_iter().flat_map(|text| manifests.first().map(|manifest| (manifest.file.clone(), text)));
    let mut lines = Lines { files: files.collect() };
    let Findings { mistakes, unchecked } = gauntlet_lint::check(manifests, refused, scenarios::stores::needs);
    (lines.locate(mistakes), lines.locate(unchecked))
}

fn sort(found: &mut [Located]) {
    found.sort_by(|a, b| (&a.file, a.line).cmp(&(&b.file, b.line)));
}

/// Finds the line numbers of objects in their files.
#[derive(Default)]
struct Lines {
    files: HashMap<String, String>,
}

impl Lines {
    fn locate(&mut self, found: Vec<Mistake<'_>>) -> Vec<Located> {
        let locate = |Mistake { breaks, manifest, problem }: Mistake<'_>| Located {
            breaks,
            file: manifest.file.clone(),
            line: self.line_number(manifest),
            object: name_of(&manifest.object),
            problem,
        };
        let mut found: Vec<Located> = found.into_iter().map(locate).collect();
        sort(&mut found);
        found
    }

    /// The line with the object's name, or 1 if it cannot be found.
    fn line_number(&mut self, manifest: &Manifest) -> usize {
        let read = || render::text_of(Path::new(&manifest.file)).unwrap_or_default();
        let text = self.files.entry(manifest.file.clone()).or_insert_with(read);
        line_of(text, [manifest.kind(), manifest.name(), manifest.namespace()]).unwrap_or(1)
    }
}

fn write(path: &PathBuf, text: &str) -> Result<(), Error> {
    std::fs::write(path, text).map_err(|error| Error::input(format!("cannot write {}: {error}", path.display())))
}
