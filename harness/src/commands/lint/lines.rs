//! Finds the lines of objects in their files.

use gauntlet_cluster::apply::name_of;
use gauntlet_manifests::Manifest;
use gauntlet_manifests::lines::Outline;
use gauntlet_model::lint::LintFinding;
use gauntlet_report::lint::Located;
use std::collections::HashMap;
use std::path::PathBuf;

#[derive(Default)]
pub struct Lines {
    /// The directory that the names of files are relative to.
    pub here: PathBuf,
    /// The outlines of the files read so far, by name, including standard input.
    pub files: HashMap<String, Outline>,
}

impl Lines {
    pub fn locate(&mut self, finding: &LintFinding<'_>, application: &str) -> Located {
        Located {
            breaks: finding.breaks,
            file: finding.manifest.file.clone(),
            line: self.line_number(finding.manifest),
            object: name_of(&finding.manifest.object),
            problem: finding.problem.clone(),
            ids: vec![finding.id()],
            applications: vec![application.to_owned()],
            expected_because: None,
        }
    }

    /// The line with the object's name, or 1 if it cannot be found.
    pub fn line_number(&mut self, manifest: &Manifest) -> usize {
        let read = || {
            Outline::new(&gauntlet_machine::confinement::text_of(&self.here.join(&manifest.file)).unwrap_or_default())
        };
        let outline = self.files.entry(manifest.file.clone()).or_insert_with(read);
        outline.line_of([manifest.kind(), manifest.name(), manifest.namespace()]).unwrap_or(1)
    }
}
