//! Attributes findings that a kustomization introduces to its patches instead of the files of the patched objects.

use super::lines::Lines;
use super::validation::ask;
use crate::deployment::kustomization::Kustomization;
use crate::deployment::manifests::{self, relative};
use gauntlet_cluster::render::is_kustomization;
use gauntlet_core::Error;
use gauntlet_core::contract::model::LoadRestrictor;
use gauntlet_core::manifests::Manifest;
use gauntlet_core::manifests::lines::line_of;
use gauntlet_provider_embedded::ControlPlane;
use gauntlet_report::lint::Located;
use std::path::{Path, PathBuf};

/// The findings of one kustomization, as indexes into the list of all findings.
struct Layer {
    directory: PathBuf,
    open: Vec<usize>,
    /// Whether this kustomization, or one that builds on it, renames its objects.
    renames: bool,
}

/// Relocates each finding that patches introduce (of the overlay, a base or a component) to those patches. File paths
/// are relative to `here`. A finding keeps its location if the kustomization cannot be rendered without its patches.
pub async fn locate(overlay: &Path, here: &Path, settings: Settings<'_>, found: &mut [Located]) {
    let mut layers = vec![Layer { directory: overlay.to_owned(), open: (0..found.len()).collect(), renames: false }];
    while let Some(layer) = layers.pop() {
        let Some(own) = Kustomization::read(&layer.directory) else { continue };
        let renames = layer.renames || own.renames;
        let mut open = layer.open;
        let Ok(mut inherited) = take(&mut open, found, renames, own.without_patches(0, settings).await) else {
            continue;
        };
        for (place, component) in own.components.iter().enumerate() {
            let with = own.without_patches(place + 1, settings).await;
            let Ok(made) = take(&mut open, found, renames, with) else { break };
            let Some(component) = Kustomization::read(component) else { continue };
            made.into_iter().for_each(|at| component.claim(&mut found[at], renames, here));
        }
        open.into_iter().for_each(|at| own.claim(&mut found[at], renames, here));
        for directory in own.resources.iter().filter(|path| is_kustomization(path)) {
            if inherited.is_empty() {
                break;
            }
            // The directory has already passed the load restrictor as part of the overlay, so the restrictor can be
            // off.
            let read = manifests::read(directory, here, &Default::default(), settings.0, LoadRestrictor::Off).await;
            let has = async { findings(&read?.manifests, settings.1).await }.await;
            let Ok(open) = take(&mut inherited, found, renames, has) else { continue };
            layers.push(Layer { directory: directory.clone(), open, renames });
        }
    }
}

/// The namespace for objects that set none, and the API server that is asked, if any.
type Settings<'a> = (Option<&'a str>, Option<ControlPlane>);

async fn findings(manifests: &[Manifest], server: Option<ControlPlane>) -> Result<Vec<Located>, Error> {
    let found = gauntlet_lint::check(manifests, &ask(server, manifests).await?, gauntlet_stores::stores::needs);
    let mut lines = Lines::default();
    Ok(found.findings.iter().chain(&found.unchecked).map(|finding| lines.locate(finding, "")).collect())
}

/// Removes from `open` the findings that also occur in `there`, and returns them.
fn take(
    open: &mut Vec<usize>,
    found: &[Located],
    renames: bool,
    there: Result<Vec<Located>, Error>,
) -> Result<Vec<usize>, Error> {
    let there = there?;
    let is_there = |at: &usize| there.iter().any(|other| is_same(other, &found[*at], renames));
    let (taken, left) = open.iter().copied().partition(is_there);
    *open = left;
    Ok(taken)
}

fn is_same(old: &Located, new: &Located, renames: bool) -> bool {
    let (old_kind, old_name) = kind_and_name(&old.object);
    let (new_kind, new_name) = kind_and_name(&new.object);
    let is_named = if renames { new_name.contains(old_name) } else { new_name == old_name };
    let old_problem = &old.problem;
    let new_problem = &new.problem;
    // The object that the findings refer to may have been renamed too.
    let is_about = renames || old_problem.about == new_problem.about;
    old_kind == new_kind && is_named && old.breaks == new.breaks && old_problem.is_alike(new_problem) && is_about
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
            let text = gauntlet_confinement::text_of(path).ok()?;
            line_of(&text, [kind, name, ""]).map(|line| (path.clone(), line))
        };
        let text = gauntlet_confinement::text_of(&self.file).unwrap_or_default();
        let inline = || inline_patch(&text, kind, |word| is_name(word, name, renames));
        let found = self.patches.iter().find_map(in_file).or_else(|| Some((self.file.clone(), inline()?)));
        let found = found.or_else(|| self.resources.iter().find_map(in_file));
        let named = || text.lines().position(|line| words(line).any(|word| is_name(word, name, renames)));
        let (file, line) = found.unwrap_or_else(|| (self.file.clone(), named().map_or(1, |line| line + 1)));
        (finding.file, finding.line) = (relative(&file, here), line);
    }
}

fn is_name(word: &str, name: &str, renames: bool) -> bool {
    /// A shorter word would match too many names by chance.
    const SHORTEST: usize = 3;
    word == name || (renames && word.len() >= SHORTEST && name.contains(word))
}

/// The 1-based line on which an object's inline patch begins: a patch that names it, or one for all objects of its
/// kind.
fn inline_patch(text: &str, kind: &str, is_name: impl Fn(&str) -> bool) -> Option<usize> {
    let lines: Vec<(usize, &str)> =
        text.lines().enumerate().skip_while(|(_, line)| !line.starts_with("patches")).collect();
    let is_key = |line: &str| line.starts_with(|c: char| c.is_ascii_alphabetic());
    let end = lines.iter().skip(1).position(|(_, line)| is_key(line)).map_or(lines.len(), |end| end + 1);
    let entries = lines.get(1..end)?;
    let indent = entries.first()?.1.find('-')?;
    let begins = |line: &str| line.find('-') == Some(indent) && line[..indent].trim().is_empty();
    let patches = entries.chunk_by(|_, (_, next)| !begins(next));
    let says = |patch: &[(usize, &str)], is_wanted: &dyn Fn(&str) -> bool| {
        patch.iter().any(|(_, line)| words(line).any(is_wanted))
    };
    let of_kind: Vec<_> = patches.filter(|patch| says(patch, &|word| word == kind)).collect();
    let named = of_kind.iter().find(|patch| says(patch, &is_name));
    let of_all = || of_kind.iter().find(|patch| !says(patch, &|word| word == "name" || word == "metadata"));
    Some(named.or_else(of_all)?.first()?.0 + 1)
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
