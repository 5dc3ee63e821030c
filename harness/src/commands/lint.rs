//! `gauntlet lint PATH`: mistakes in manifests, found without a cluster.

mod patches;

use crate::cli::LintArgs;
use crate::console::say;
use crate::deployment::manifests::{self, Read, STANDARD_INPUT};
use crate::deployment::{check_expectation, ensure_renderer, namespace};
use gauntlet_cluster::apply::name_of;
use gauntlet_core::error::WithContext;
use gauntlet_core::expectation::ACCEPTED;
use gauntlet_core::lint::{self, Problem};
use gauntlet_core::manifests::{Manifest, Manifests};
use gauntlet_core::{Error, ExitCode};
use gauntlet_report::lint::{Located, junit, sarif};
use serde_json::Value;
use std::cmp::Reverse;
use std::collections::HashMap;
use std::path::{Path, PathBuf};

/// # Errors
/// The manifests cannot be read, or a file cannot be written.
pub async fn lint(arguments: &LintArgs) -> Result<ExitCode, Error> {
    arguments.disable.iter().try_for_each(|id| check_expectation(id))?;
    let here = std::env::current_dir().with_context(|| "cannot find the current directory")?;
    let given = arguments.namespace.as_deref();
    let (Read { manifests, .. }, text) = match arguments.manifests.as_str() {
        STANDARD_INPUT => manifests::read_standard_input(given).map(|(read, text)| (read, Some(text)))?,
        path => {
            ensure_renderer(Path::new(path), arguments.no_install).await?;
            (manifests::read(Path::new(path), &here, &arguments.values, given).await?, None)
        }
    };
    if manifests.is_empty() {
        return Err(Error::input(format!("{} has no Kubernetes objects", arguments.manifests)));
    }
    let mut found = mistakes(&manifests, text);
    found.retain(|mistake| !arguments.disable.iter().any(|id| id == mistake.breaks.id));
    let folder = Path::new(&arguments.manifests).canonicalize().ok().filter(|path| manifests::is_kustomization(path));
    if let Some(folder) = folder.filter(|_| !found.is_empty()) {
        patches::locate(&folder, &here, given, &mut found).await;
        sort(&mut found);
    }
    found.iter().for_each(say);
    if let Some(advice) = namespace::advice(found.iter().map(|mistake| &mistake.problem)) {
        say(format!("hint: {advice}"));
    }
    if let Some(path) = &arguments.junit {
        write(path, &junit(&found).map_err(Error::harness)?)?;
    }
    if let Some(path) = &arguments.sarif {
        write(path, &format!("{:#}\n", sarif(&found, env!("CARGO_PKG_VERSION"))))?;
    }
    let count = manifests.len();
    Ok(match found.len() {
        0 => {
            say(format!("{count} objects, no mistakes"));
            ExitCode::Passed
        }
        1 => {
            say(format!("{count} objects, 1 mistake"));
            ExitCode::Failed
        }
        mistakes => {
            say(format!("{count} objects, {mistakes} mistakes"));
            ExitCode::Failed
        }
    })
}

/// Finds objects that the API would refuse and other mistakes, sorted by file and line. `text` is the input if it came
/// from stdin.
fn mistakes(manifests: &[Manifest], text: Option<String>) -> Vec<Located> {
    let files = text.into_iter().flat_map(|text| manifests.first().map(|manifest| (manifest.file.clone(), text)));
    let mut lines = Lines { files: files.collect() };
    let mut located = |manifest: &Manifest, breaks, problem| Located {
        breaks,
        file: manifest.file.clone(),
        line: lines.of(manifest),
        object: name_of(&manifest.object),
        problem,
    };
    let objects: Vec<Value> = manifests.iter().map(|manifest| manifest.object.clone()).collect();
    let refused = gauntlet_provider_embedded::refusals(&objects);
    let mut found: Vec<Located> =
        refused.into_iter().map(|(at, message)| located(&manifests[at], ACCEPTED, Problem::refused(message))).collect();
    let known = Manifests::of(manifests);
    found.extend(lint::mistakes(&known).into_iter().map(|it| located(it.manifest, it.breaks, it.problem)));
    sort(&mut found);
    found
}

fn sort(found: &mut [Located]) {
    found.sort_by(|a, b| (&a.file, a.line).cmp(&(&b.file, b.line)));
}

/// Finds the line numbers of objects in their files.
struct Lines {
    files: HashMap<String, String>,
}

impl Lines {
    /// The line with the object's name, or 1 if it cannot be found.
    fn of(&mut self, manifest: &Manifest) -> usize {
        let read = || std::fs::read_to_string(&manifest.file).unwrap_or_default();
        let text = self.files.entry(manifest.file.clone()).or_insert_with(read);
        line_of(text, [manifest.kind(), manifest.name(), manifest.namespace()]).unwrap_or(1)
    }
}

/// The 1-based line on which an object's document has its name. `None` for generated objects.
///
/// Among several documents of this kind, prefers the one that also has the namespace. If none has this exact name,
/// picks one whose name lacks only a prefix or suffix, or is a template.
fn line_of(text: &str, [kind, name, namespace]: [&str; 3]) -> Option<usize> {
    let value_of = |line: &str, key: &str| {
        // In JSON, keys are quoted.
        let after = line.match_indices(key).find_map(|(at, _)| {
            let rest = &line[at + key.len()..];
            let is_whole = !line[..at].ends_with(char::is_alphanumeric);
            rest.strip_prefix(['"', '\'']).unwrap_or(rest).trim_start().strip_prefix(':').filter(|_| is_whole)
        })?;
        let after = after.trim().trim_matches(['"', '\'']);
        Some(after.split([',', '}', ' ', '"', '\'']).next().unwrap_or_default().to_owned())
    };
    let lines: Vec<(usize, &str)> = text.lines().enumerate().collect();
    // A more deeply indented `kind` belongs to a reference to another object.
    let indent = |line: &str| line.len() - line.trim_start().len();
    let of_kind = lines.split(|(_, line)| line.starts_with("---")).filter(|document| {
        let kinds = || document.iter().filter_map(|(_, line)| Some((indent(line), value_of(line, "kind")?)));
        let least = kinds().map(|(indent, _)| indent).min();
        kinds().any(|(indent, value)| Some(indent) == least && value == kind)
    });
    let fits = |document: &&[(usize, &str)]| {
        let named = document.iter().filter_map(|(number, line)| Some((*number, value_of(line, "name")?)));
        let fit = |declared_name: &str| match declared_name {
            "" => 0,
            _ if declared_name == name => 4,
            _ if name.contains(declared_name) => 2,
            _ if declared_name.starts_with("{{") || name.is_empty() => 1,
            _ => 0,
        };
        let (number, fit) = named
            .map(|(number, declared_name)| (number, fit(&declared_name)))
            .max_by_key(|(number, fit)| (*fit, Reverse(*number)))?;
        let is_there = document.iter().any(|(_, line)| value_of(line, "namespace").as_deref() == Some(namespace));
        (fit > 0).then_some((number + 1, fit + u8::from(is_there)))
    };
    let found = of_kind.filter_map(|document| fits(&document));
    found.max_by_key(|(line, fit)| (*fit, Reverse(*line))).map(|(line, _)| line)
}

fn write(path: &PathBuf, text: &str) -> Result<(), Error> {
    std::fs::write(path, text).map_err(|error| Error::input(format!("cannot write {}: {error}", path.display())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_object_is_found_by_its_kind_and_name() {
        let text = "# both\nkind: Service\nmetadata:\n  name: web\n---\nmetadata:\n  name: web\nkind: Deployment\n---\n{kind: Secret, metadata: {name: web}}\n";
        for (kind, line) in [("Service", Some(4)), ("Deployment", Some(7)), ("Secret", Some(10)), ("Pod", None)] {
            assert_eq!(line_of(text, [kind, "web", "default"]), line, "{kind}");
        }
        let text =
            "kind: Pod\nmetadata: {name: web, namespace: a}\n---\nkind: Pod\nmetadata: {name: web, namespace: b}\n";
        assert_eq!(line_of(text, ["Pod", "web", "b"]), Some(5));
    }

    #[test]
    fn an_object_in_json_is_found() {
        let scaler = "{\n  \"kind\": \"HorizontalPodAutoscaler\",\n  \"metadata\": {\n    \"name\": \"web\"\n  },\n  \"spec\": {\"scaleTargetRef\": {\n    \"kind\": \"Deployment\", \"name\": \"web\"\n  }}\n}\n";
        let deployment = "{\n  \"kind\": \"Deployment\",\n  \"metadata\": {\n    \"name\": \"web\"\n  }\n}\n";
        let text = format!("{scaler}---\n{deployment}---\n{{\"kind\":\"Secret\",\"metadata\":{{\"name\":\"web\"}}}}\n");
        for (kind, line) in [("HorizontalPodAutoscaler", 4), ("Deployment", 14), ("Secret", 18)] {
            assert_eq!(line_of(&text, [kind, "web", "default"]), Some(line), "{kind}");
        }
    }

    #[test]
    fn an_object_with_a_prefixed_or_templated_name_is_found() {
        let text = "kind: Pod\nmetadata:\n  name: db\n---\nkind: Pod\nmetadata:\n  name: web\n";
        assert_eq!(line_of(text, ["Pod", "live-web-v1", "default"]), Some(7));
        let text = "# pods\n---\nkind: Pod\nmetadata:\n  name: {{ .Release.Name }}-web\n";
        assert_eq!(line_of(text, ["Pod", "shop-web", "default"]), Some(5));
    }
}
