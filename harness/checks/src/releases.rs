//! What a release has changed, and what it has left as it was.

use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::words::list;
use gauntlet_findings::{Finding, findings};
use gauntlet_recording::{Check, CheckResult, Subject, check_kinds};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

check_kinds! {
    pub NOTHING_CHANGES = "nothing-changes", "the same release changes no Secret and replaces no pod", "{finding}";
    pub SERVED_BY_RELEASE = "served-by-release", "no pod of the previous release still answers";
}

findings! {
    SecretsChanged { changed: Vec<String> } = "secrets-changed" => format!(
        "{} changed although the release is the same: a chart can keep a generated value with `lookup`", list(changed)
    );
    TemplateChanged { workload: String, fields: Vec<String> } = "template-changed"
        => format!("the pods of {workload} changed although the release is the same: {}", list(fields));
    OldPods { services: BTreeMap<String, Vec<String>> } = "old-pods" => {
        let answered = services.iter().map(|(service, workloads)| format!("{service} by {}", list(workloads)));
        let answered: Vec<String> = answered.collect();
        format!("Services are served by workloads that are not in the release: {}", answered.join("; "))
    };
    pub StaleSettings { object: String, keys: Vec<String>, workload: String, through: KeyUse } = "stale-settings"
        => format!(
            "{object} changed ({}), but the pods of {workload} were not restarted: {}",
            keys.join(", "),
            through.consequence()
        )
        => "{finding}";
    LeftToController { annotation: String } = "left-to-controller"
        => format!("its settings changed, and the annotation {annotation} leaves the restart to a controller");
}

const ADVICE: &str = "put a checksum of the data into an annotation of the pod template, or into the object's name";

/// What has changed when the same release was applied again.
#[derive(Serialize, Deserialize)]
pub struct Changes {
    pub check: Check,
    pub secrets: Vec<String>,
    pub templates: Vec<ChangedTemplate>,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct ChangedTemplate {
    pub kind: String,
    pub name: String,
    pub fields: Vec<String>,
}

impl Changes {
    pub fn check(&self) -> Vec<CheckResult> {
        let changed = self.secrets.clone();
        let mut warnings =
            Vec::from_iter((!changed.is_empty()).then(|| self.check.warning(SecretsChanged { changed })));
        for ChangedTemplate { kind, name, fields } in &self.templates {
            let finding = TemplateChanged { workload: format!("{kind} {name}"), fields: fields.clone() };
            warnings.push(self.check.clone().about(Subject::workload(name)).warning(finding));
        }
        if warnings.is_empty() { vec![self.check.passed(AsExpected)] } else { warnings }
    }
}

/// The workloads of the previous release that are behind each Service of the new one.
#[derive(Serialize, Deserialize)]
pub struct Answering {
    pub check: Check,
    pub services: BTreeMap<String, Vec<String>>,
}

impl Answering {
    pub fn check(&self) -> CheckResult {
        let services = self.services.clone();
        if services.is_empty() { self.check.passed(AsExpected) } else { self.check.failed(OldPods { services }) }
    }
}

/// How a pod reads a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeyUse {
    Variable,
    SubPath,
    InitContainer,
    /// The kubelet updates the file, and the program may or may not read it again.
    Volume,
}

impl KeyUse {
    fn consequence(self) -> &'static str {
        match self {
            Self::Variable => "their variables keep the old values",
            Self::SubPath => "files that are mounted with subPath keep the old content",
            Self::InitContainer => "only an init container reads it, which saw the old content",
            Self::Volume => "they keep the old settings, unless the program reads its files again",
        }
    }
}

/// The workloads that have [old pods](has_old_pod) after a release.
#[derive(Serialize, Deserialize)]
pub struct KeptPods {
    pub check: Check,
    pub workloads: Vec<KeptWorkload>,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct KeptWorkload {
    pub kind: String,
    pub name: String,
    /// The annotation that asks a controller to restart the workload when its settings change.
    pub reloader: Option<String>,
    /// The changed keys, grouped by how the pods read them and by the object that holds them.
    pub changed: Vec<((KeyUse, String), BTreeSet<String>)>,
}

impl KeptPods {
    pub fn check(&self) -> Vec<CheckResult> {
        let results: Vec<_> = self.workloads.iter().flat_map(|workload| workload.results(&self.check)).collect();
        if results.is_empty() { vec![self.check.passed(AsExpected)] } else { results }
    }
}

impl KeptWorkload {
    fn results(&self, check: &Check) -> Vec<CheckResult> {
        let check = check.clone().about(Subject::workload(&self.name));
        if let Some(annotation) = self.reloader.clone().filter(|_| !self.changed.is_empty()) {
            return vec![check.skipped(LeftToController { annotation })];
        }
        let results = self.changed.iter().cloned().map(|((through, object), keys)| {
            let keys = Vec::from_iter(keys);
            let workload = format!("{} {}", self.kind, self.name);
            let finding = Finding::from(StaleSettings { object, keys, workload, through }).hint(ADVICE);
            if through == KeyUse::Volume { check.warning(finding) } else { check.failed(finding) }
        });
        results.collect()
    }
}
