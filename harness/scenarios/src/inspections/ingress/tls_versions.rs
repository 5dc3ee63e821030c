//! Checks the TLS versions that ingress-nginx accepts. Its ConfigMap sets them for all Ingresses at once, and no
//! annotation can change them. Pure.
//!
//! Rule: kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/configmap, "ssl-protocols".

use gauntlet_findings::{Finding, Outcome, findings};
use gauntlet_manifests::Manifest;
use serde_json::Value;
use std::collections::BTreeSet;

findings! {
    TlsVersionsOffered { found: String, is_default: bool, wanted: Option<String> } = "tls-versions-offered"
        => described(found, *is_default, wanted.as_deref());
}

/// The namespace and name of the controller's ConfigMap in the installation that ingress-nginx documents.
pub const CONFIG_MAP: (&str, &str) = ("ingress-nginx", "ingress-nginx-controller");

/// The controller's default versions.
pub const DEFAULT: &str = "TLSv1.2 TLSv1.3";

/// The TLS versions that the controller's ConfigMap sets; `None` if that ConfigMap is not in the manifests.
pub fn configured(objects: &[Value]) -> Option<String> {
    let manifests = Manifest::rendered(objects);
    let is_controller_config =
        |manifest: &&Manifest| manifest.kind() == "ConfigMap" && (manifest.namespace(), manifest.name()) == CONFIG_MAP;
    let found = manifests.iter().find(is_controller_config)?;
    Some(found.object["data"]["ssl-protocols"].as_str().unwrap_or(DEFAULT).to_owned())
}

/// Whether `versions` is a valid value of nginx's `ssl_protocols`. Gauntlet never writes an invalid value to nginx's
/// configuration.
pub fn is_valid(versions: &str) -> bool {
    const KNOWN: [&str; 6] = ["SSLv2", "SSLv3", "TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"];
    !versions.trim().is_empty() && versions.split_whitespace().all(|version| KNOWN.contains(&version))
}

/// Why the handshakes say nothing about the deployment.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Untestable {
    #[error("`ssl-protocols` of the ConfigMap {name} is invalid: `{0}`", name = CONFIG_MAP.1)]
    InvalidSetting(String),
    #[error("the TLS library of nginx refuses {0}, which is enabled")]
    Refused(String),
}

/// Whether the versions that nginx `accepted` in handshakes are the wanted ones.
/// The finding says whether they come from the manifests or from the controller's default.
pub fn judge(wanted: &str, configured: Option<&str>, accepted: &[String]) -> Result<(Outcome, Finding), Untestable> {
    if let Some(invalid) = configured.filter(|versions| !is_valid(versions)) {
        return Err(Untestable::InvalidSetting(invalid.to_owned()));
    }
    let versions = |text: &str| text.split_whitespace().map(str::to_owned).collect::<BTreeSet<String>>();
    let enabled = versions(configured.unwrap_or(DEFAULT));
    if let Some(refused) = enabled.iter().find(|version| version.starts_with("TLS") && !accepted.contains(version)) {
        return Err(Untestable::Refused(refused.clone()));
    }
    let found = accepted.join(" ");
    let is_same = wanted == "*" || versions(wanted) == versions(&found);
    let outcome = if is_same { Outcome::Passed } else { Outcome::Failed };
    let wanted = (!is_same).then(|| wanted.to_owned());
    Ok((outcome, Finding::from(TlsVersionsOffered { found, is_default: configured.is_none(), wanted })))
}

/// Describes the TLS versions that the controller offers, and the `wanted` ones if they differ.
fn described(found: &str, is_default: bool, wanted: Option<&str>) -> String {
    match (wanted, is_default) {
        (None, false) => format!("only {found} are accepted, as the controller's ConfigMap sets"),
        (None, true) => format!(
            "only {found} are accepted, by the controller's default: the manifests do not set this, \
             and a cluster's controller may differ"
        ),
        (Some(wanted), false) => {
            format!("{wanted} is expected, but {found} are accepted, as the controller's ConfigMap sets")
        }
        (Some(wanted), true) => {
            format!("{wanted} is expected, but ingress-nginx has no annotation for it: its default is {found}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn versions_come_from_the_config_map_of_the_controller() {
        let config_map = |name: &str, data: Value| {
            let metadata = json!({"name": name, "namespace": "ingress-nginx"});
            configured(&[json!({"kind": "ConfigMap", "metadata": metadata, "data": data})])
        };
        let old = json!({"ssl-protocols": "TLSv1 TLSv1.2"});
        assert_eq!(config_map("ingress-nginx-controller", old.clone()).as_deref(), Some("TLSv1 TLSv1.2"));
        assert_eq!(config_map("ingress-nginx-controller", json!({"hsts": "true"})).as_deref(), Some(DEFAULT));
        assert_eq!(config_map("other", old), None);
    }

    #[test]
    fn exactly_the_wanted_versions_have_to_be_accepted() {
        for (wanted, configured, expected) in [
            ("TLSv1.3 TLSv1.2", Some("TLSv1.2 TLSv1.3"), Outcome::Passed),
            ("TLSv1.2 TLSv1.3", None, Outcome::Passed),
            ("TLSv1.3", None, Outcome::Failed),
            ("TLSv1.2 TLSv1.3", Some("TLSv1 TLSv1.1 TLSv1.2 TLSv1.3"), Outcome::Failed),
            ("TLSv1.2 TLSv1.3", Some("TLSv1.3"), Outcome::Failed),
        ] {
            let found = configured.unwrap_or(DEFAULT).to_owned();
            let is_default = configured.is_none();
            let wanted_instead = (expected == Outcome::Failed).then(|| wanted.to_owned());
            let accepted: Vec<String> = found.split(' ').map(str::to_owned).collect();
            let seen = Finding::from(TlsVersionsOffered { found, is_default, wanted: wanted_instead });
            assert_eq!(judge(wanted, configured, &accepted), Ok((expected, seen)), "{wanted} {configured:?}");
        }
    }

    #[test]
    fn only_known_versions_are_valid() {
        for (versions, expected) in
            [(DEFAULT, true), ("TLSv1.2 TLSv1.3;", false), ("TLSv1.2; include a", false), (" ", false)]
        {
            assert_eq!(is_valid(versions), expected, "{versions}");
            let accepted = ["TLSv1.2".to_owned(), "TLSv1.3".to_owned()];
            assert_eq!(judge(DEFAULT, Some(versions), &accepted).is_ok(), expected, "{versions}");
        }
    }

    #[test]
    fn a_refusal_of_an_enabled_version_proves_nothing() {
        assert!(judge("TLSv1.2", Some("TLSv1 TLSv1.2"), &["TLSv1.2".to_owned()]).is_err());
    }
}
