//! Flux's substitution of `${NAME}` in rendered objects.
//!
//! Source: <https://fluxcd.io/flux/components/kustomize/kustomizations/#post-build-variable-substitution>

use crate::gitops::checkout::mapping;
use crate::gitops::objects::{Objects, Reference};
use crate::gitops::shape::{entries, map_texts, text};
use crate::gitops::unknown::{Unknown, placeholder};
use crate::{Manifest, list};
use gauntlet_findings::Error;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The label or annotation that turns off substitution for an object.
const SUBSTITUTE_KEY: &str = "kustomize.toolkit.fluxcd.io/substitute";

/// How deeply default values may nest, as in `${A:=${B:=c}}`.
const MAX_DEPTH: u8 = 8;

/// The maximum size of a substituted value, in bytes. Kubernetes cannot store a larger object.
const MAX_BYTES: usize = 3 << 20;

#[derive(Default)]
pub(crate) struct Variables {
    /// Each variable's value. If the value cannot be read, the object that holds it, such as an encrypted Secret.
    values: BTreeMap<String, Result<String, Reference>>,
    /// A `substituteFrom` object whose keys are not all known. Any variable that is not in `values` may be set there.
    incomplete_object: Option<Reference>,
}

/// The variables that had no value.
#[derive(Default)]
struct MissingVariables {
    /// The name of each unknown variable, with a sentence that explains why it is unknown.
    unknown: BTreeSet<(String, String)>,
    unset: BTreeSet<String>,
}

impl Variables {
    /// The variables of a Kustomization. Later objects override earlier ones, and `substitute` overrides all.
    pub fn new(declaration: &Manifest, objects: &Objects) -> Self {
        let settings = &declaration.object["spec"]["postBuild"];
        let mut variables = Self::default();
        for entry in list(settings, "substituteFrom") {
            let reference = Reference::written(entry, declaration);
            let data = objects.data(&reference);
            for (name, value) in data.into_iter().flat_map(|data| &data.values) {
                variables.values.insert(name.clone(), value.clone().ok_or_else(|| reference.clone()));
            }
            if data.map_or(entry["optional"] != true, |data| !data.is_complete) {
                variables.incomplete_object = Some(reference);
            }
        }
        variables.values.extend(entries(&settings["substitute"]).map(|(name, value)| (name.clone(), Ok(text(value)))));
        variables
    }

    /// Substitutes the variables in the manifests. Returns the variables whose values are unknown, and the names of the
    /// variables that are not set anywhere. If no variable is defined at all, Flux substitutes nothing, not even
    /// defaults.
    pub fn substitute(&self, manifests: &mut [Manifest]) -> Result<(Vec<Unknown>, BTreeSet<String>), Error> {
        let is_active = !self.values.is_empty() || self.incomplete_object.is_some();
        let mut missing = MissingVariables::default();
        let mut users: BTreeMap<(String, String), Vec<usize>> = BTreeMap::new();
        for (index, manifest) in
            manifests.iter_mut().enumerate().filter(|(_, manifest)| is_active && !is_exempt(manifest))
        {
            let changed = map_texts(&manifest.object, &mut |text| self.scalar(text, &mut missing));
            manifest.object = changed.map_err(|error| {
                error.doing(format!("cannot substitute variables in {}", manifest.origin())).hint(format!(
                    "write `$${{` for a literal `${{`, or annotate the object with `{SUBSTITUTE_KEY}: disabled`"
                ))
            })?;
            std::mem::take(&mut missing.unknown)
                .into_iter()
                .for_each(|variable| users.entry(variable).or_default().push(index));
        }
        let unknown = |((name, setting), users): ((String, String), Vec<usize>)| {
            let mut unknown = Unknown::of_value(setting, &name);
            unknown.limit(&users.into_iter().map(|index| &manifests[index]).collect::<Vec<_>>(), manifests);
            unknown
        };
        Ok((users.into_iter().map(unknown).collect(), missing.unset))
    }

    /// Substitutes the variables in one string. Flux substitutes in YAML text that has quotes only where they are
    /// needed, so the result may have another type: `${REPLICAS}` can become a number.
    fn scalar(&self, text: &str, missing: &mut MissingVariables) -> Result<Value, Error> {
        let expanded = self.expanded(text, MAX_DEPTH, missing)?;
        if expanded == text || needs_quotes(text) {
            return Ok(expanded.into());
        }
        // The parser's message could quote a secret.
        let parsed = mapping("", &format!("value: {expanded}"));
        Ok(parsed.map_err(|_| Error::input("a value is no longer valid YAML"))?["value"].take())
    }

    fn expanded(&self, mut rest: &str, depth: u8, missing: &mut MissingVariables) -> Result<String, Error> {
        let mut result = String::new();
        while let Some((before, after)) = rest.split_once('$') {
            result.push_str(before);
            if let Some(inner) = after.strip_prefix('{') {
                let end = closing_brace(inner).ok_or_else(|| Error::input("a `${` has no closing brace"))?;
                result.push_str(&self.evaluated(&inner[..end], depth, missing)?);
                rest = &inner[end + 1..];
            } else {
                result.push('$');
                rest = after.strip_prefix('$').unwrap_or(after);
            }
            if result.len() > MAX_BYTES {
                return Err(Error::input("a value becomes too large"));
            }
        }
        Ok(result + rest)
    }

    /// Evaluates the expression inside `${...}`.
    fn evaluated(&self, expression: &str, depth: u8, missing: &mut MissingVariables) -> Result<String, Error> {
        let end = expression.find(|letter: char| !letter.is_alphanumeric() && letter != '_');
        let (name, operation) = expression.split_at(end.unwrap_or(expression.len()));
        let default = [":=", ":-", "="].iter().find_map(|sign| operation.strip_prefix(sign)).filter(|_| depth > 0);
        let mut unknown = |why: String| {
            missing.unknown.insert((name.to_owned(), format!("the variable ${{{name}}} {why}")));
            placeholder(name)
        };
        let value = match (self.values.get(name), &self.incomplete_object) {
            (Some(Ok(value)), _) => value.replace('\n', ""),
            (Some(Err(owner)), _) => return Ok(unknown(format!("is in {owner}, whose values cannot be read"))),
            (None, Some(owner)) => {
                let placeholder = unknown(format!("may be in {owner}, whose keys are not in the manifests"));
                return default.map_or(Ok(placeholder), |default| self.expanded(default, depth - 1, missing));
            }
            (None, None) => {
                missing.unset.extend(operation.is_empty().then(|| name.to_owned()));
                String::new()
            }
        };
        match default {
            Some(default) if value.is_empty() => self.expanded(default, depth - 1, missing),
            Some(_) => Ok(value),
            None => Ok(apply_operation(&value, operation)
                .unwrap_or_else(|| unknown("has an operation that is not understood".to_owned()))),
        }
    }
}

/// Applies a Bash-style operation to a value: `:position:length`, `/old/new`, `//old/new`, `^^` or `,,`. Returns `None`
/// for other operations.
fn apply_operation(value: &str, operation: &str) -> Option<String> {
    if operation.contains(['$', '\\', '#', '%']) {
        return None;
    }
    if let Some(range) = operation.strip_prefix(':') {
        let mut numbers = range.split(':').map(|number| number.parse().ok());
        return Some(value.chars().skip(numbers.next()??).take(numbers.next().unwrap_or(Some(usize::MAX))?).collect());
    }
    match operation.split('/').collect::<Vec<&str>>()[..] {
        [""] => Some(value.to_owned()),
        ["^^"] => Some(value.to_uppercase()),
        [",,"] => Some(value.to_lowercase()),
        ["", "", old, new] if value.len() * new.len() <= MAX_BYTES => Some(value.replace(old, new)),
        ["", old, new] if !old.is_empty() => Some(value.replacen(old, new, 1)),
        _ => None,
    }
}

fn closing_brace(text: &str) -> Option<usize> {
    let mut depth = 1;
    let closes = |(at, brace): &(usize, &str)| {
        depth += if *brace == "}" { -1 } else { i32::from(text[..*at].ends_with('$')) };
        depth == 0
    };
    text.match_indices(['{', '}']).find(closes).map(|(at, _)| at)
}

fn needs_quotes(text: &str) -> bool {
    text.starts_with(|letter| " #,[]{}&*!|>'\"%@`".contains(letter))
        || ["- ", "? ", "---", "..."].iter().any(|start| text.starts_with(start))
        || text.ends_with([' ', ':'])
        || ["\n", "\t", ": ", " #"].iter().any(|part| text.contains(part))
}

fn is_exempt(manifest: &Manifest) -> bool {
    ["labels", "annotations"].iter().any(|key| manifest.object["metadata"][key][SUBSTITUTE_KEY] == "disabled")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn substituted(settings: &Value, object: Value) -> (Value, usize) {
        let encrypted = "ENC[AES256_GCM,data:YQ==,iv:YQ==,tag:YQ==,type:str]";
        let known = Manifest::rendered(&[
            json!({"spec": {"postBuild": settings}}),
            json!({"kind": "Secret", "metadata": {"name": "a"}, "data": {"N": "MQ==", "B": "Yg==", "KEY": encrypted}}),
        ]);
        let mut objects = Objects::default();
        objects.add(&known);
        let mut all = Manifest::rendered(&[object]);
        let (unknowns, _) = Variables::new(&known[0], &objects).substitute(&mut all).unwrap();
        (all[0].object["spec"].take(), unknowns.len())
    }

    #[test]
    fn expressions_get_their_values_and_types() {
        let inline = json!({"N": "3", "ZONE": "eu-west-1", "q": "\""});
        let settings = json!({"substitute": inline, "substituteFrom": [{"kind": "Secret", "name": "a"}]});
        for (text, expected, unknowns) in [
            ("${N}", json!(3), 0),
            ("${q}${N}${q}", json!("3"), 0),
            ("a: ${N}", json!("a: 3"), 0),
            ("${NONE}", json!(null), 0),
            ("${NONE:=${B}}-${N:-4}", json!("b-3"), 0),
            ("$N $${N} $(N)", json!("$N ${N} $(N)"), 0),
            ("${ZONE:3:4} ${ZONE/-/.} ${ZONE//-/}", json!("west eu.west-1 euwest1"), 0),
            ("${KEY:=a}", json!("unknown-key"), 1),
            ("${ZONE%-*}", json!("unknown-zone"), 1),
        ] {
            assert_eq!(substituted(&settings, json!({"spec": text})), (expected, unknowns), "{text}");
        }
    }

    #[test]
    fn an_absent_object_may_set_any_variable_unless_it_is_optional() {
        for (optional, expected, unknowns) in [(false, "unknown-a b", 2), (true, "${A} ${B:=b}", 0)] {
            let settings = json!({"substituteFrom": [{"kind": "Secret", "name": "absent", "optional": optional}]});
            assert_eq!(substituted(&settings, json!({"spec": "${A} ${B:=b}"})), (expected.into(), unknowns));
        }
    }

    #[test]
    fn an_annotation_exempts_an_object() {
        let object = json!({"metadata": {"annotations": {SUBSTITUTE_KEY: "disabled"}}, "spec": "${A}"});
        assert_eq!(substituted(&json!({"substitute": {"A": "a"}}), object).0, "${A}");
    }
}
