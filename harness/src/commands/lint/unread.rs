//! Reports applications that could not be read, and settings that Gauntlet does not understand. Also estimates which
//! objects such an application may contain, since other applications on the same cluster may refer to them.

use super::inputs::Entry;
use super::lines::Lines;
use crate::deployment::manifest_files::documents_of;
use crate::deployment::manifests::relative;
use crate::deployment::repository::NotRead;
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::render::{self, references};
use gauntlet_findings::built_in_check::ACCEPTED;
use gauntlet_findings::{Error, findings};
use gauntlet_model::lint::{Problem, Unread};
use gauntlet_report::lint::{Gap, GapKind, Located, Report};
use serde_json::Value;
use std::path::Path;

findings! {
    OutsideFile { file: String } = "outside-file"
        => format!("it reads {file}, outside of its directory, so `kubectl apply -k` refuses it");
    NotDeployable { message: String } = "not-deployable" => message.clone();
}

/// Reports the parts of an application that could not be read. If an error kept the application's objects from being
/// read, the user cannot mark that error as expected.
pub fn record(entry: &Entry, lines: &mut Lines, report: &mut Report) {
    let application = &entry.application;
    let (file, line, object) = location(entry, lines);
    let gap = |kind, error| Gap { kind, application: application.name.clone(), file: file.clone(), line, error };
    for unknown in &application.unknowns {
        report.gaps.push(gap(GapKind::Setting { affects_all: unknown.affects_all() }, Error::input(&unknown.setting)));
    }
    match &application.content {
        Ok(_) => {}
        Err(NotRead::Invalid(error)) => {
            let message = error.message.replace(&format!("{}/", lines.here.display()), "");
            let (file, line) = location_in_message(&message).unwrap_or((file, line));
            let problem = match &entry.outside {
                Some([root, file]) => Problem::new("", OutsideFile { file: relative(file, root) }),
                None => Problem::new("", NotDeployable { message }),
            };
            let applications = vec![application.name.clone()];
            report.found.push(Located {
                breaks: ACCEPTED,
                file,
                line,
                object,
                problem,
                ids: vec![],
                applications,
                expected_because: None,
            });
            report.remarks.extend(error.hints.iter().map(|hint| format!("hint: {}: {hint}", application.name)));
        }
        Err(why) => report.gaps.push(gap(GapKind::NotRead, why.error().clone())),
    }
}

/// Parses the `FILE:LINE:` at the start of a parser's error message.
fn location_in_message(message: &str) -> Option<(String, usize)> {
    let (file, rest) = message.split_once(':').filter(|(file, _)| Path::new(file).is_file())?;
    Some((file.to_owned(), rest.split_once(':')?.0.parse().ok()?))
}

/// The file, line and object at which a problem of the whole application is reported.
fn location(Entry { application, outside, .. }: &Entry, lines: &mut Lines) -> (String, usize, String) {
    if let Some(declaration) = &application.declaration {
        return (declaration.file.clone(), lines.line_number(declaration), name_of(&declaration.object));
    }
    let path = outside.as_ref().map(|[root, _]| root).or(application.path.as_ref());
    let Some(kustomization) = path.and_then(|path| render::kustomization_of(path)) else {
        let file = path.map_or_else(|| application.name.clone(), |path| relative(path, &lines.here));
        return (file, 1, "manifests".to_owned());
    };
    let line = outside.as_ref().and_then(|[root, file]| {
        gauntlet_machine::confinement::text_of(&kustomization)
            .ok()?
            .lines()
            .position(|line| line.contains(&relative(file, root)))
    });
    (relative(&kustomization, &lines.here), line.map_or(1, |line| line + 1), "Kustomization".to_owned())
}

/// The objects that an application may contain in addition to those that were read.
pub fn supplies(entry: &Entry) -> Vec<Unread> {
    let application = &entry.application;
    let namespace = application.namespace.as_deref();
    let mut all = Vec::new();
    if application.content.is_err() || application.unknowns.iter().any(|unknown| unknown.affects_all()) {
        let declaration = application.declaration.as_ref().map(|declaration| declaration.object.clone());
        let documents: Vec<Value> =
            declaration.into_iter().chain(application.path.iter().flat_map(|path| documents_in(path))).collect();
        all.push(Unread::from_documents(&application.name, namespace, &documents));
    }
    let affected = entry
        .application
        .manifests()
        .iter()
        .filter(|manifest| application.unknowns.iter().any(|unknown| unknown.affects(manifest)));
    all.extend(affected.map(|manifest| Unread::from_object(&application.name, manifest)));
    all
}

/// The documents of a kustomization or a directory, as far as they can be read.
fn documents_in(directory: &Path) -> Vec<Value> {
    let mut files = references::local_paths(directory);
    if files.is_empty() {
        files.extend(gauntlet_machine::confinement::entries(directory).unwrap_or_default());
    }
    files.iter().filter_map(|file| documents_of(file)).flatten().collect()
}
