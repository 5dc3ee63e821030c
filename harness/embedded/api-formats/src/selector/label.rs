//! Label selectors and label matching.

use std::borrow::Borrow;
use std::collections::BTreeMap;

use serde_json::Value;

use super::parser::Parser;
use super::requirement::Requirement;

/// A conjunction of requirements on labels. The empty selector matches everything.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LabelSelector {
    requirements: Vec<Requirement>,
}

impl LabelSelector {
    /// Parses the object form: `matchLabels` and `matchExpressions`. `None` if the selector is missing or invalid.
    pub fn from_object(selector: Option<&Value>) -> Option<Self> {
        let selector = selector.filter(|s| s.is_object())?;
        let mut requirements = equalities(&selector["matchLabels"]);
        for expression in items(&selector["matchExpressions"]) {
            let key = expression["key"].as_str()?.to_owned();
            let values = || items(&expression["values"]).filter_map(Value::as_str).map(str::to_owned);
            requirements.push(match expression["operator"].as_str()? {
                "In" => Requirement::In(key, values().collect()),
                "NotIn" => Requirement::NotIn(key, values().collect()),
                "Exists" => Requirement::Exists(key),
                "DoesNotExist" => Requirement::DoesNotExist(key),
                _ => return None,
            });
        }
        Some(Self { requirements })
    }

    /// Like [`Self::from_object`], but a missing selector counts as empty.
    pub fn from_manifest(selector: &Value) -> Option<Self> {
        if selector.is_object() { Self::from_object(Some(selector)) } else { Some(Self::default()) }
    }

    /// Parses a Service's `spec.selector`. `None` if it is empty, since it then matches nothing.
    pub fn from_service(selector: &Value) -> Option<Self> {
        Some(Self::from_map(selector)).filter(|parsed| !parsed.is_empty())
    }

    /// Parses a plain map of labels, such as a Service's `spec.selector` or a pod's `nodeSelector`.
    pub fn from_map(map: &Value) -> Self {
        Self { requirements: equalities(map) }
    }

    /// Parses the string form, such as `app=web,tier in (a, b)`, which the query parameter `labelSelector` has. Errors
    /// are worded as in k8s.io/apimachinery/pkg/labels.
    pub fn parse(text: &str) -> Result<Self, String> {
        Parser::new(text).selector().map(|requirements| Self { requirements })
    }

    pub fn is_empty(&self) -> bool {
        self.requirements.is_empty()
    }

    /// Each label that must have one of some values.
    pub(super) fn required(&self) -> impl Iterator<Item = (&str, &[String])> {
        self.requirements.iter().filter_map(|requirement| match requirement {
            Requirement::In(key, values) => Some((key.as_str(), values.as_slice())),
            _ => None,
        })
    }

    pub fn matches<S: Borrow<str> + Ord>(&self, labels: &BTreeMap<S, S>) -> bool {
        self.requirements.iter().all(|r| r.matches(|key| labels.get(key).map(S::borrow)))
    }

    /// Matches the labels of an object.
    pub fn matches_object(&self, object: &Value) -> bool {
        self.requirements.iter().all(|r| r.matches(|key| object["metadata"]["labels"][key].as_str()))
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn equalities(map: &Value) -> Vec<Requirement> {
    let requirement = |(key, value): (&String, &Value)| match value.as_str() {
        Some(text) => Requirement::In(key.clone(), vec![text.to_owned()]),
        // A value that is not a string, as in `version: 1`, is invalid. The manifest's pod template normally has the
        // same invalid label, which is ignored, so its pods lack that label. Select those pods anyway, so that the
        // mistake is not reported a second time as a selector that matches nothing.
        None => Requirement::DoesNotExist(key.clone()),
    };
    map.as_object().into_iter().flatten().map(requirement).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn labels(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
        pairs.iter().map(|(k, v)| ((*k).into(), (*v).into())).collect()
    }

    #[test]
    fn string_selectors_match_as_in_kubernetes() {
        let web = labels(&[("app", "web"), ("n", "5")]);
        for (selector, expected) in [
            ("", true),
            ("app", true),
            ("!app", false),
            ("app=web", true),
            ("app==web,n", true),
            ("app!=web", false),
            ("missing!=x", true),
            ("app in (api, web)", true),
            ("app notin (api)", true),
            ("missing notin (api)", true),
            ("n>4,n<6", true),
            ("missing=", false),
        ] {
            assert_eq!(LabelSelector::parse(selector).unwrap().matches(&web), expected, "{selector}");
        }
    }

    #[test]
    fn malformed_selectors_are_refused() {
        for selector in ["a in", "a in (", "a,", "=b", "a=b=c", "-a"] {
            assert!(LabelSelector::parse(selector).is_err(), "{selector}");
        }
    }

    #[test]
    fn missing_object_selector_selects_nothing_and_empty_selects_all() {
        assert_eq!(LabelSelector::from_object(None), None);
        assert!(LabelSelector::from_object(Some(&json!({}))).unwrap().matches(&labels(&[])));
    }
}
