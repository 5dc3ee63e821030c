//! The ids of lint findings, with which `--expect-failure` selects a single finding.

use super::LintFinding;
use gauntlet_findings::built_in_check::{ALL, BuiltInCheck};
use gauntlet_findings::{Error, suggest};
use sha2::{Digest, Sha256};

impl LintFinding<'_> {
    /// The finding's id, in the form `CHECK:KIND/NAME:HASH`. The hash covers the object's identity, the rule and the
    /// affected part, so the id survives changes of files, lines and wording. The id needs no quotes in a shell.
    pub fn id(&self) -> String {
        let Self { breaks, manifest, problem } = self;
        let parts = [manifest.group(), manifest.namespace(), manifest.name(), &problem.kind.code, &problem.about];
        let hash = Sha256::digest(parts.join("\0"));
        let hash = u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]);
        let object = format!("{}/{}", manifest.kind(), manifest.name());
        let object = object.replace(|letter: char| !letter.is_ascii_alphanumeric() && !"/.".contains(letter), "-");
        format!("{}:{object}:{hash:08x}", breaks.id)
    }
}

/// A hint on how to mark a finding as an expected failure. `ids` has one id for each name under which the finding's
/// object is deployed.
pub fn advice(ids: &[String]) -> String {
    ids.iter().fold("if that is intended:".to_owned(), |text, id| format!("{text} --expect-failure '{id}=REASON'"))
}

/// One `--expect-failure`.
#[derive(Debug, Clone)]
pub struct ExpectedFinding {
    pub built_in_check: BuiltInCheck,
    /// The id of one finding, or the id of a built-in check to match all of its findings.
    pub id: String,
    pub reason: String,
}

impl ExpectedFinding {
    /// Reads `ID=REASON`.
    ///
    /// # Errors
    /// The id is not that of a built-in check or of a finding, or there is no reason.
    pub fn parse(text: &str) -> Result<Self, Error> {
        let (id, reason) = text.split_once('=').unwrap_or((text, ""));
        let parts: Vec<&str> = id.split(':').collect();
        let Some(built_in_check) = ALL.into_iter().find(|check| check.id == parts[0] && [1, 3].contains(&parts.len()))
        else {
            let error =
                Error::input(format!("--expect-failure: `{id}` is not the id of a finding or of a built-in check"));
            let meant = suggest::closest(id, ALL.map(|check| check.id)).map(|meant| format!("did you mean `{meant}`?"));
            return Err(error.hint(meant.unwrap_or_else(|| "copy it from the hint below the finding".to_owned())));
        };
        if reason.trim().is_empty() {
            let error = Error::input(format!("--expect-failure {id}: a reason is required"));
            return Err(error.hint(format!("--expect-failure '{id}=REASON'")));
        }
        Ok(Self { built_in_check, id: id.to_owned(), reason: reason.to_owned() })
    }

    /// Whether this expected failure covers the finding with this id.
    pub fn matches(&self, id: &str) -> bool {
        id == self.id || id.split(':').next() == Some(&self.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lint::Problem;
    use gauntlet_findings::Finding;
    use gauntlet_findings::built_in_check::STARTS;
    use gauntlet_manifests::Manifest;
    use serde_json::json;

    fn id(file: &str, namespace: &str, about: &str) -> String {
        let object = json!({"kind": "Role", "metadata": {"name": "a:b='c", "namespace": namespace}});
        let manifest = &Manifest { object, file: file.to_owned() };
        LintFinding { breaks: STARTS, manifest, problem: Problem::new(about, Finding::quote(file)) }.id()
    }

    #[test]
    fn an_id_matches_its_finding_in_any_file_and_no_other() {
        let expected = ExpectedFinding::parse(&format!("{}=known", id("a.yaml", "shop", "db"))).unwrap();
        let ids = [id("b.yaml", "shop", "db"), id("a.yaml", "market", "db"), id("a.yaml", "shop", "cache")];
        assert_eq!(ids.map(|id| expected.matches(&id)), [true, false, false]);
    }

    #[test]
    fn an_expected_finding_needs_a_whole_id_and_a_reason() {
        for text in ["kubernetes.starts", "kubernetes.starts= ", "kubernetes.starts:Pod/web=known", "starts=known"] {
            assert!(ExpectedFinding::parse(text).is_err(), "{text}");
        }
    }
}
