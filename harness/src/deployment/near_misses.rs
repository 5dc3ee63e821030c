//! Names the files that look like a contract, a kustomization or manifests, but are not read because of their names.

use super::manifest_files::{has_manifest_extension, has_manifests};
use gauntlet_cluster::chart::CHART;
use gauntlet_cluster::render::KUSTOMIZATIONS;
use gauntlet_findings::{Error, suggest};
use gauntlet_systems::{CONTRACT, contract_of, has_overlays};
use std::path::{Path, PathBuf};

/// A line for each file that may be meant as the contract of a directory that has none.
pub fn of_contract(directory: &Path) -> Vec<String> {
    if contract_of(directory).is_some() {
        return vec![];
    }
    let mut lines = Vec::new();
    for file in files(directory) {
        let name = name_of(&file).to_lowercase();
        let stem = name.split('.').find(|part| !part.is_empty()).unwrap_or_default();
        if suggest::closest(stem, ["system", "gauntlet", "contract"]).is_some() && has_overlays(&file) {
            lines.push(format!("{} is not read as the contract: rename it to {CONTRACT}", file.display()));
        } else if [CONTRACT, "system.yml"].contains(&name.as_str()) && !has_manifests(&file) {
            lines.push(format!("{} is not read as the contract: it has no `overlays`", file.display()));
        }
    }
    lines
}

/// A line for each file of manifests that `kubectl apply -f` would skip in this directory because of its extension.
///
/// # Errors
/// The directory is meant as a kustomization or a chart, but the file that would make it one is misnamed.
pub fn of_manifests(directory: &Path) -> Result<Vec<String>, Error> {
    let mut lines = Vec::new();
    for file in files(directory) {
        if let Some(meant) = meant_name(&file) {
            let message = format!("{} is not found by the program that it is meant for", file.display());
            return Err(Error::input(message).hint(format!("rename it to {meant}")));
        }
        let extension = file.extension().unwrap_or_default().to_string_lossy().to_lowercase();
        let is_near = ["", "txt", "yaml", "yml", "json"].contains(&extension.trim())
            || suggest::misspelt(&extension, &["yaml", "yml", "json"]).is_some();
        if is_near && !has_manifest_extension(&file) && has_manifests(&file) {
            lines.push(format!("{} is not read, since kubectl would skip it: end its name in .yaml", file.display()));
        }
    }
    Ok(lines)
}

/// The name that a misnamed kustomization or `Chart.yaml` should have.
fn meant_name(file: &Path) -> Option<&'static str> {
    let name = name_of(file).to_lowercase();
    if name_of(file) != CHART && ["chart.yaml", "chart.yml"].contains(&name.as_str()) {
        return file.with_file_name("templates").is_dir().then_some(CHART);
    }
    let stem = name.strip_suffix(".yaml").or_else(|| name.strip_suffix(".yml"))?;
    suggest::closest(stem, ["kustomization"])?;
    let text = gauntlet_machine::confinement::text_of(file).ok()?;
    let is_for_kustomize =
        |line: &str| line.starts_with("resources:") || line.starts_with("apiVersion: kustomize.config.k8s.io");
    text.lines().any(is_for_kustomize).then_some(KUSTOMIZATIONS[0])
}

fn files(directory: &Path) -> Vec<PathBuf> {
    gauntlet_machine::confinement::entries(directory)
        .unwrap_or_default()
        .into_iter()
        .filter(|path| path.is_file())
        .collect()
}

fn name_of(file: &Path) -> String {
    file.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_machine::confinement::grants::Scratch;

    const SECRET: &str = "{apiVersion: v1, kind: Secret, metadata: {name: keys}}";

    #[test]
    fn a_file_is_named_if_both_its_name_and_its_content_come_close() {
        for (name, text, expected) in [
            ("keys.YAML", SECRET, "end its name in .yaml"),
            ("keys.yaml.txt", SECRET, "end its name in .yaml"),
            ("keys.ymal", SECRET, "end its name in .yaml"),
            ("keys.yaml", SECRET, ""),
            ("keys.yaml.orig", SECRET, ""),
            ("notes.txt", "nothing", ""),
            ("sytem.yaml", "overlays: {}", "rename it to system.yaml"),
            ("system.yaml.txt", "overlays: {}", "rename it to system.yaml"),
            ("system.yml", "", "it has no `overlays`"),
            ("systemd.yaml", SECRET, ""),
            ("Kustomisation.yaml", "resources: [keys.yaml]", "rename it to kustomization.yaml"),
            ("kustomizations.yaml", "apiVersion: kustomize.toolkit.fluxcd.io/v1", ""),
        ] {
            let directory = Scratch::new().unwrap();
            std::fs::write(directory.path().join(name), text).unwrap();
            let lines = of_manifests(directory.path()).unwrap_or_else(|error| error.hints);
            let said = [lines, of_contract(directory.path())].concat().join("\n");
            assert!(said.ends_with(expected) && said.is_empty() == expected.is_empty(), "{name}: {said}");
        }
    }
}
