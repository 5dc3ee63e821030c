//! Handles objects that SOPS has encrypted. They are listed as unchecked, and ciphertext never causes a finding.

use super::{Findings, LintFinding, Problem};
use gauntlet_findings::built_in_check::ACCEPTED;
use gauntlet_findings::findings;
use gauntlet_manifests::{Manifest, sops};

findings! {
    pub EncryptedValues = "encrypted-values" => "its values, which SOPS has encrypted";
    EncryptedFields = "encrypted-fields" => "all of it, since SOPS has encrypted more than its values";
}

/// Lists each encrypted object as unchecked. If SOPS has also encrypted fields that lint needs to read, and not only
/// the object's data values, the object's findings are dropped.
pub(super) fn set_aside<'a>(manifests: &'a [Manifest], mut found: Findings<'a>) -> Findings<'a> {
    for manifest in manifests.iter().filter(|manifest| sops::has_ciphertext(&manifest.object)) {
        let problem = if sops::is_unreadable(&manifest.object) {
            found.findings.retain(|finding| !std::ptr::eq(finding.manifest, manifest));
            Problem::new("sops", EncryptedFields)
        } else {
            Problem::new("sops", EncryptedValues)
        };
        found.unchecked.push(LintFinding { breaks: ACCEPTED, manifest, problem });
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_an_unreadable_object_loses_its_findings() {
        let hidden = "ENC[AES256_GCM,data:YQ==,iv:Yg==,tag:Yw==,type:str]";
        for (account, findings, code) in [("missing", 1, "encrypted-values"), (hidden, 0, "encrypted-fields")] {
            let spec = json!({"serviceAccountName": account, "containers": [{"env": [{"value": hidden}]}]});
            let all = Manifest::rendered(&[json!({"kind": "Pod", "metadata": {"name": "web"}, "spec": spec})]);
            let found = crate::lint::check(&all, &[], |_| None);
            assert_eq!((found.findings.len(), found.unchecked[0].problem.kind.code.as_str()), (findings, code));
        }
    }
}
