//! The values of a `HelmRelease`.

use crate::gitops::checkout::{Checkout, existing, mapping};
use crate::gitops::objects::{Objects, Reference};
use crate::gitops::resolution::{Chart, Resolution};
use crate::gitops::shape::{entries, merge, stated};
use crate::gitops::unknown::{Unknown, placeholder};
use crate::{Manifest, list, sops};
use gauntlet_findings::Error;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// Adds `valuesFrom` in their order, then `values`. An entry with a `targetPath` overrides both.
pub fn add(chart: &mut Chart, release: &Manifest, objects: &Objects, resolution: &mut Resolution) -> Result<(), Error> {
    let spec = &release.object["spec"];
    for entry in list(spec, "valuesFrom") {
        let reference = Reference::written(entry, release);
        let key = stated(&entry["valuesKey"]).unwrap_or("values.yaml");
        let value = match objects.data(&reference).map(|data| (data.values.get(key), data.is_complete)) {
            Some((Some(Some(value)), _)) => Ok(value),
            None | Some((None, true)) if entry["optional"] == true => continue,
            Some((None, true)) => {
                let error = Error::input(format!("valuesFrom needs the key {key}, which {reference} lacks"));
                return Err(error.hint("correct valuesKey, or add the key"));
            }
            Some(_) => Err(format!("valuesFrom names {key} of {reference}, which is encrypted or kept elsewhere")),
            None => Err(format!("valuesFrom names {reference}, which is not in the manifests")),
        };
        match (value, stated(&entry["targetPath"])) {
            // Report this here, since Helm's error message would quote part of a possibly secret value.
            (Ok(value), Some(_)) if has_stray_comma(value) => {
                let error = Error::input(format!("{key} of {reference} has a comma, which `targetPath` cannot set"));
                return Err(error.hint("write it as `\\,`"));
            }
            (Ok(value), Some(path)) => set(chart, path, value),
            // The parser's message could quote a secret.
            (Ok(value), None) => chart.values.push(
                mapping("", value).map_err(|_| Error::input(format!("{key} of {reference} is not a YAML mapping")))?,
            ),
            (Err(setting), Some(path)) => {
                set(chart, path, &placeholder(path));
                resolution.unknowns.push(Unknown::of_value(setting, path));
            }
            (Err(setting), None) => resolution.unknowns.push(Unknown::new(setting)),
        }
    }
    if sops::is_encrypted(&spec["values"].to_string()) {
        resolution.unknowns.push(Unknown::new("spec.values has encrypted values".to_owned()));
    }
    chart.values.extend(spec.get("values").filter(|values| values.is_object()).cloned());
    Ok(())
}

/// Sets a value as Flux does: in the syntax of `--set`, or as a string if the value is quoted.
fn set(chart: &mut Chart, path: &str, value: &str) {
    match ['"', '\''].into_iter().find_map(|quote| value.strip_prefix(quote)?.strip_suffix(quote)) {
        Some(text) => chart.set_string.push(format!("{path}={text}")),
        None => chart.set.push(format!("{path}={value}")),
    }
}

/// Whether the value has a comma at which Helm's `--set` would fail. For example, Helm reads `key=a,b` as `key=a` and a
/// second key `b` that has no value.
fn has_stray_comma(value: &str) -> bool {
    let value = value.trim_matches(['"', '\'']).replace("\\,", "");
    !value.starts_with('{') && value.split(',').skip(1).any(|part| !part.is_empty() && !part.contains('='))
}

/// Merges these files into values that replace the chart's `values.yaml`, instead of being merged over it. Subcharts
/// keep their defaults.
pub fn in_place_of_defaults(chart: &Path, files: Vec<PathBuf>, checkout: &dyn Checkout) -> Result<Vec<Value>, Error> {
    if files.is_empty() {
        return Ok(vec![]);
    }
    let mut values = json!({});
    for file in files {
        merge(&mut values, &checkout.mapping(&existing(checkout, file)?)?);
    }
    let defaults = chart.join("values.yaml");
    if checkout.exists(&defaults) {
        let metadata = checkout.mapping(&chart.join("Chart.yaml"))?;
        let is_subchart = |key: &str| {
            list(&metadata, "dependencies").any(|dependency| dependency["name"] == key || dependency["alias"] == key)
        };
        let defaults = checkout.mapping(&defaults)?;
        entries(&defaults)
            .filter(|(key, _)| !is_subchart(key))
            .for_each(|(key, default)| unset(&mut values[key], default));
    }
    Ok(vec![values])
}

/// Sets each key that is in `defaults` but not in `values` to null, which makes Helm drop the default.
fn unset(values: &mut Value, defaults: &Value) {
    if let Some(values) = values.as_object_mut() {
        entries(defaults).for_each(|(key, default)| unset(values.entry(key).or_insert(Value::Null), default));
    }
}
