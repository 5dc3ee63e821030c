//! The variables that Argo CD replaces in the options of a source.
//!
//! Source: <https://argo-cd.readthedocs.io/en/stable/user-guide/build-environment/>

use crate::Manifest;
use crate::gitops::resolution::Resolution;
use crate::gitops::shape::text;
use crate::gitops::unknown::{Unknown, placeholder};
use serde_json::Value;

/// One source of an Application, with that Application. Together they determine the values of Argo CD's build
/// environment.
#[derive(Clone, Copy)]
pub struct Environment<'a> {
    pub application: &'a Manifest,
    pub source: &'a Value,
}

impl Environment<'_> {
    /// Replaces `$NAME` and `${NAME}` in an option with their values. `$$` is a dollar sign.
    pub fn expanded(self, option: &Value, resolution: &mut Resolution) -> String {
        let option = text(option);
        let mut rest = option.as_str();
        let mut result = String::new();
        while let Some((before, after)) = rest.split_once('$') {
            let end = after.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
            let braced = after.strip_prefix('{').and_then(|inner| inner.split_once('}'));
            let (name, after) = braced.unwrap_or_else(|| after.split_at(end.unwrap_or(after.len())));
            result.push_str(before);
            result.push_str(&self.value(name, resolution));
            rest = after.strip_prefix('$').filter(|_| name.is_empty()).unwrap_or(after);
        }
        result + rest
    }

    fn value(self, name: &str, resolution: &mut Resolution) -> String {
        let spec = &self.application.object["spec"];
        match name {
            "" => "$".to_owned(),
            "ARGOCD_APP_NAME" => self.application.name().to_owned(),
            "ARGOCD_APP_NAMESPACE" => text(&spec["destination"]["namespace"]),
            "ARGOCD_APP_PROJECT_NAME" => text(&spec["project"]),
            "ARGOCD_APP_SOURCE_PATH" => text(&self.source["path"]),
            "ARGOCD_APP_SOURCE_REPO_URL" => text(&self.source["repoURL"]),
            "ARGOCD_APP_SOURCE_TARGET_REVISION" => text(&self.source["targetRevision"]),
            _ if name.starts_with("ARGOCD_") || name.starts_with("KUBE_") => {
                resolution.unknowns.push(Unknown::of_value(format!("only Argo CD knows the variable ${name}"), name));
                placeholder(name)
            }
            _ => String::new(),
        }
    }
}
