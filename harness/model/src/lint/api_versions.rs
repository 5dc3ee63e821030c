//! Objects whose `apiVersion` or `kind` no cluster serves.

use super::{LintFinding, Problem, RefusedByApi};
use gauntlet_findings::built_in_check::ACCEPTED;
use gauntlet_manifests::{Manifest, Manifests, misspelt};

/// Reports each such object as the API server's refusal is reported, and adds the right spelling.
pub(super) fn unserved<'a>(manifests: &Manifests<'a>) -> Vec<LintFinding<'a>> {
    let definitions = manifests.by_kind("CustomResourceDefinition").map(|definition| &definition.object["spec"]);
    let defined: Vec<(&str, &str)> =
        definitions.filter_map(|spec| spec["group"].as_str().zip(spec["names"]["kind"].as_str())).collect();
    let finding = |manifest: &'a Manifest| {
        let kind = manifest.kind();
        if defined.contains(&(manifest.group(), kind)) {
            return None;
        }
        let meant = defined.iter().find(|(group, name)| *name == kind && misspelt::is_slip(manifest.group(), group));
        let advice = match meant {
            Some((group, _)) => format!("its CustomResourceDefinition has the group {group}"),
            None => misspelt::advice(&manifest.object)?,
        };
        let version = manifest.object["apiVersion"].as_str()?;
        let refusal = format!("no matches for kind \"{kind}\" in version \"{version}\"");
        let message = format!("{refusal}: {advice}");
        Some(LintFinding { breaks: ACCEPTED, manifest, problem: Problem::new(refusal, RefusedByApi { message }) })
    };
    manifests.all.iter().copied().filter_map(finding).collect()
}

#[cfg(test)]
mod tests {
    use crate::lint::check;
    use gauntlet_manifests::{Manifest, yaml};

    fn messages(text: &str, refused: &[(usize, String)]) -> Vec<String> {
        let manifests = Manifest::rendered(&yaml::parse_all("shop.yaml", text).unwrap());
        check(&manifests, refused, |_| None).findings.into_iter().map(|finding| finding.problem.kind.message).collect()
    }

    #[test]
    fn a_wrong_group_is_reported_once_with_or_without_an_api_server() {
        let settings = "{apiVersion: apps/v1, kind: ConfigMap, metadata: {name: settings}}";
        let refusal = "no matches for kind \"ConfigMap\" in version \"apps/v1\"";
        let expected = [format!("{refusal}: write `apiVersion: v1`")];
        assert_eq!(messages(settings, &[]), expected);
        assert_eq!(messages(settings, &[(0, refusal.to_owned())]), expected);
    }

    #[test]
    fn a_custom_resource_is_compared_with_its_definition() {
        let board = |group: &str| {
            format!(
                "{{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {{name: boards}}, \
                 spec: {{group: example.com, names: {{kind: Board}}}}}}\n---\n\
                 {{apiVersion: {group}/v1, kind: Board, metadata: {{name: news}}}}"
            )
        };
        assert!(messages(&board("exmaple.com"), &[])[0].ends_with("has the group example.com"));
        assert_eq!(messages(&board("example.com"), &[]), [""; 0]);
        assert_eq!(messages(&board("boards.test"), &[]), [""; 0]);
    }
}
