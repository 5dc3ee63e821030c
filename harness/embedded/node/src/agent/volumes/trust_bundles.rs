//! The file of a `clusterTrustBundle` source.

use std::collections::BTreeSet;

use embedded_apimachinery::Object;
use embedded_apimachinery::object::{self, str_at};
use embedded_apimachinery::selector::LabelSelector;
use serde_json::Value;

const END: &str = "-----END CERTIFICATE-----";

/// The certificates of the bundles that `source` selects among `all`, each once. The errors are the kubelet's.
pub fn anchors(source: &Value, all: &[Object]) -> Result<String, String> {
    let name = str_at(source, "/name");
    let signer = str_at(source, "/signerName");
    let selector = LabelSelector::from_object(source.get("labelSelector"));
    let is_selected = |bundle: &&Object| match &selector {
        Some(selector) => str_at(bundle, "/spec/signerName") == signer && selector.matches(&object::labels(bundle)),
        None => object::name(bundle) == name,
    };
    let texts: Vec<&str> = all.iter().filter(is_selected).map(|bundle| str_at(bundle, "/spec/trustBundle")).collect();
    if texts.is_empty() && !object::bool_at(source, "/optional") {
        return Err(match name {
            "" => "combination of signerName and labelSelector matched zero ClusterTrustBundles".to_owned(),
            _ => {
                format!("while getting ClusterTrustBundle: clustertrustbundle.certificates.k8s.io \"{name}\" not found")
            }
        });
    }
    let blocks = texts.iter().flat_map(|text| text.split_inclusive(END));
    let certificates: BTreeSet<&str> = blocks.filter_map(|block| Some(&block[block.find("-----BEGIN ")?..])).collect();
    Ok(certificates.into_iter().flat_map(|certificate| [certificate, "\n"]).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn bundles_are_selected_by_name_or_by_signer_and_labels() {
        let pem = |bodies: &[&str]| -> String {
            bodies.iter().map(|body| format!("-----BEGIN CERTIFICATE-----\n{body}\n{END}\n")).collect()
        };
        let bundle = |name: &str, bodies: &[&str]| {
            let spec = json!({"signerName": "example.com/pods", "trustBundle": pem(bodies)});
            Object::new(json!({"metadata": {"name": name}, "spec": spec}))
        };
        let all = [bundle("old", &["A"]), bundle("new", &["A", "B"])];
        for (source, expected) in [
            (json!({"name": "old"}), Some(pem(&["A"]))),
            (json!({"signerName": "example.com/pods", "labelSelector": {}}), Some(pem(&["A", "B"]))),
            (json!({"signerName": "example.com/pods", "optional": true}), Some(String::new())),
            (json!({"name": "absent"}), None),
        ] {
            assert_eq!(anchors(&source, &all).ok(), expected, "{source}");
        }
    }
}
