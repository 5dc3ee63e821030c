//! Finds the kustomize patch that introduced a finding, so that the finding points to the patch instead of the file of
//! the patched object.

use super::lines::Lines;
use super::validation::ask;
use crate::deployment::kustomization::Kustomization;
use crate::deployment::manifests::{self, relative};
use gauntlet_cluster::render::is_kustomization;
use gauntlet_findings::Error;
use gauntlet_manifests::Manifest;
use gauntlet_manifests::lines::line_of;
use gauntlet_model::contract::model::LoadRestrictor;
use gauntlet_provider_embedded::ControlPlane;
use gauntlet_report::lint::Located;
use std::path::{Path, PathBuf};

/// A kustomization that is still to be examined, with the findings that come from it or from one of its bases.
struct Layer {
    directory: PathBuf,
    /// Indexes into the list of all findings.
    unlocated: Vec<usize>,
    /// Whether a kustomization that builds on this one renames the objects.
    renames: bool,
}

/// Changes the file and line of each finding that a patch introduced, so that they point to the patch. The patch may
/// belong to the overlay, a base or a component. File paths are relative to `here`. A finding keeps its location if the
/// kustomization cannot be rendered without its patches.
pub async fn locate(overlay: &Path, here: &Path, settings: Settings<'_>, found: &mut [Located]) {
    let mut layers =
        vec![Layer { directory: overlay.to_owned(), unlocated: (0..found.len()).collect(), renames: false }];
    while let Some(layer) = layers.pop() {
        let Some(kustomization) = Kustomization::read(&layer.directory) else { continue };
        let renames = layer.renames || kustomization.renames;
        let mut unlocated = layer.unlocated;
        // Findings that also occur without this layer's patches and components come from its resources.
        let Ok(mut inherited) = take(&mut unlocated, found, renames, kustomization.without_patches(0, settings).await)
        else {
            continue;
        };
        for (position, component) in kustomization.components.iter().enumerate() {
            let with_component = kustomization.without_patches(position + 1, settings).await;
            let Ok(introduced) = take(&mut unlocated, found, renames, with_component) else { break };
            let Some(component) = Kustomization::read(component) else { continue };
            introduced.into_iter().for_each(|at| component.claim(&mut found[at], renames, here));
        }
        unlocated.into_iter().for_each(|at| kustomization.claim(&mut found[at], renames, here));
        for directory in kustomization.resources.iter().filter(|path| is_kustomization(path)) {
            if inherited.is_empty() {
                break;
            }
            // The directory has already passed the load restrictor as part of the overlay, so the restrictor can be
            // off.
            let read = manifests::read(directory, here, &Default::default(), settings.0, LoadRestrictor::Off).await;
            let base_findings = async { findings(&read?.manifests, settings.1).await }.await;
            let Ok(unlocated) = take(&mut inherited, found, renames, base_findings) else { continue };
            layers.push(Layer { directory: directory.clone(), unlocated, renames });
        }
    }
}

/// The namespace for objects that set none, and the API server that validates the objects, if any.
type Settings<'a> = (Option<&'a str>, Option<ControlPlane>);

async fn findings(manifests: &[Manifest], server: Option<ControlPlane>) -> Result<Vec<Located>, Error> {
    let found = gauntlet_model::lint::check(manifests, &ask(server, manifests).await?, gauntlet_stores::stores::needs);
    let mut lines = Lines::default();
    Ok(found.findings.iter().chain(&found.unchecked).map(|finding| lines.locate(finding, "")).collect())
}

/// Removes from `unlocated` the findings that also occur in `rendered_findings`, and returns them.
fn take(
    unlocated: &mut Vec<usize>,
    found: &[Located],
    renames: bool,
    rendered_findings: Result<Vec<Located>, Error>,
) -> Result<Vec<usize>, Error> {
    let rendered_findings = rendered_findings?;
    let occurs = |at: &usize| rendered_findings.iter().any(|other| is_same(other, &found[*at], renames));
    let (taken, left) = unlocated.iter().copied().partition(occurs);
    *unlocated = left;
    Ok(taken)
}

fn is_same(old: &Located, new: &Located, renames: bool) -> bool {
    let (old_kind, old_name) = kind_and_name(&old.object);
    let (new_kind, new_name) = kind_and_name(&new.object);
    let has_same_name = if renames { new_name.contains(old_name) } else { new_name == old_name };
    let old_problem = &old.problem;
    let new_problem = &new.problem;
    // The object that the findings refer to may have been renamed too.
    let has_same_subject = renames || old_problem.about == new_problem.about;
    old_kind == new_kind
        && has_same_name
        && old.breaks == new.breaks
        && old_problem.is_alike(new_problem)
        && has_same_subject
}

impl Kustomization {
    /// The findings of this kustomization's resources, without its patches and with only the first `components`
    /// components applied.
    async fn without_patches(
        &self,
        components: usize,
        (namespace, server): Settings<'_>,
    ) -> Result<Vec<Located>, Error> {
        let read = manifests::without_patches(&self.resources, &self.components[..components], namespace).await?;
        findings(&read, server).await
    }

    /// Locates a finding in this kustomization: in a patch, an added resource, or the kustomization file itself.
    fn claim(&self, finding: &mut Located, renames: bool, here: &Path) {
        let (kind, name) = kind_and_name(&finding.object);
        let in_file = |path: &PathBuf| {
            let text = gauntlet_machine::confinement::text_of(path).ok()?;
            line_of(&text, [kind, name, ""]).map(|line| (path.clone(), line))
        };
        let text = gauntlet_machine::confinement::text_of(&self.file).unwrap_or_default();
        let inline = || inline_patch(&text, kind, |word| is_name(word, name, renames));
        let found = self.patches.iter().find_map(in_file).or_else(|| Some((self.file.clone(), inline()?)));
        let found = found.or_else(|| self.resources.iter().find_map(in_file));
        let line_with_name = || text.lines().position(|line| words(line).any(|word| is_name(word, name, renames)));
        let (file, line) = found.unwrap_or_else(|| (self.file.clone(), line_with_name().map_or(1, |line| line + 1)));
        (finding.file, finding.line) = (relative(&file, here), line);
    }
}

/// Whether a word of a kustomization refers to the object `name`. If objects are renamed, the word may lack the prefix
/// or suffix that `name` has.
fn is_name(word: &str, name: &str, renames: bool) -> bool {
    /// A shorter word would match too many names by chance.
    const SHORTEST: usize = 3;
    word == name || (renames && word.len() >= SHORTEST && name.contains(word))
}

/// The 1-based line on which the inline patch for an object begins. The patch either names the object, or targets all
/// objects of its kind.
fn inline_patch(text: &str, kind: &str, is_name: impl Fn(&str) -> bool) -> Option<usize> {
    let lines: Vec<(usize, &str)> =
        text.lines().enumerate().skip_while(|(_, line)| !line.starts_with("patches")).collect();
    let is_key = |line: &str| line.starts_with(|c: char| c.is_ascii_alphabetic());
    let end = lines.iter().skip(1).position(|(_, line)| is_key(line)).map_or(lines.len(), |end| end + 1);
    let entries = lines.get(1..end)?;
    let indent = entries.first()?.1.find('-')?;
    let begins_patch = |line: &str| line.find('-') == Some(indent) && line[..indent].trim().is_empty();
    let patches = entries.chunk_by(|_, (_, next)| !begins_patch(next));
    let has_word = |patch: &[(usize, &str)], is_wanted: &dyn Fn(&str) -> bool| {
        patch.iter().any(|(_, line)| words(line).any(is_wanted))
    };
    let patches_for_kind: Vec<_> = patches.filter(|patch| has_word(patch, &|word| word == kind)).collect();
    let for_object = patches_for_kind.iter().find(|patch| has_word(patch, &is_name));
    let for_all_of_kind =
        || patches_for_kind.iter().find(|patch| !has_word(patch, &|word| word == "name" || word == "metadata"));
    Some(for_object.or_else(for_all_of_kind)?.first()?.0 + 1)
}

fn words(line: &str) -> impl Iterator<Item = &str> {
    line.split([' ', ',', ':', '{', '}', '[', ']', '"', '\'']).filter(|word| !word.is_empty())
}

/// Splits `Kind namespace/name` or `Kind name`.
pub fn kind_and_name(object: &str) -> (&str, &str) {
    let (kind, name) = object.split_once(' ').unwrap_or((object, ""));
    (kind, name.rsplit('/').next().unwrap_or(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_patch_within_a_kustomization_is_found_by_its_object() {
        let text = "resources: [base]
patches:
- patch: |-
    kind: Deployment
    metadata: {name: web}
- target: {kind: Service}
  patch: |-
    - {op: remove, path: /spec/selector}
- patch: |-
    kind: PodDisruptionBudget
    metadata:
      name: web
images: [{name: web}]
";
        for (kind, name, line) in [
            ("Deployment", "web", Some(3)),
            ("Service", "web", Some(6)),
            ("PodDisruptionBudget", "web", Some(9)),
            ("Deployment", "db", None),
        ] {
            assert_eq!(inline_patch(text, kind, |word| word == name), line, "{kind} {name}");
        }
        assert_eq!(inline_patch("resources: [base]\n", "Service", |_| true), None);
    }
}
