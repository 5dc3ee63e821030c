//! The `helm` options of an Application's source.

use super::environment::Environment;
use super::referred;
use crate::gitops::checkout::{existing, inside, mapping};
use crate::gitops::identity::address;
use crate::gitops::resolution::{Chart, Context, Location, NotRead, Resolution, Source};
use crate::gitops::shape::Shape::{self, Any, Flag, Keys, List, Map, Text};
use crate::gitops::shape::{stated, text};
use crate::gitops::unknown::Unknown;
use crate::list;
use gauntlet_findings::Error;
use serde_json::Value;
use std::path::{Path, PathBuf};

pub const OPTIONS: Shape = Keys(&[
    ("releaseName values namespace kubeVersion", Text),
    ("valuesObject", Map),
    ("valueFiles apiVersions", List(&Text)),
    ("parameters", List(&Keys(&[("name value", Text), ("forceString", Flag)]))),
    ("fileParameters", List(&Keys(&[("name path", Text)]))),
    ("ignoreMissingValueFiles skipCrds skipSchemaValidation", Flag),
    ("version passCredentials skipTests", Any),
]);

/// Builds the chart and its values from the `helm` options. From lowest to highest precedence, values come from
/// `valueFiles`, from `valuesObject` (or from `values` if `valuesObject` is absent), and from `parameters`.
pub fn source(
    location: Location,
    environment: Environment<'_>,
    context: &Context<'_>,
    resolution: &mut Resolution,
) -> Result<Source, NotRead> {
    let options = &environment.source["helm"];
    let mut chart = Chart {
        release_name: stated(&options["releaseName"]).unwrap_or(environment.application.name()).to_owned(),
        namespace: stated(&options["namespace"]).map(str::to_owned).or(resolution.namespace.clone()),
        api_versions: list(options, "apiVersions").map(text).chain(context.objects.api_versions.clone()).collect(),
        kube_version: stated(&options["kubeVersion"]).map(str::to_owned),
        skip_crds: options["skipCrds"] == true,
        skip_schema_validation: options["skipSchemaValidation"] == true,
        ..Chart::default()
    };
    for name in list(options, "valueFiles") {
        let is_read = |file: &PathBuf| options["ignoreMissingValueFiles"] != true || context.checkout.exists(file);
        if let Some(file) = file(name, &location, environment, context, resolution)?.filter(is_read) {
            chart.values.push(context.checkout.mapping(&existing(context.checkout, file)?)?);
        }
    }
    match (&options["valuesObject"], stated(&options["values"])) {
        (values @ Value::Object(_), _) => chart.values.push(values.clone()),
        (_, Some(values)) => chart.values.push(mapping("helm.values", values)?),
        _ => {}
    }
    for parameter in list(options, "parameters") {
        let value = environment.expanded(&parameter["value"], resolution);
        let is_list = value.starts_with('{') && value.ends_with('}');
        let value = if is_list { value } else { value.replace("\\,", ",").replace(',', "\\,") };
        let option = if parameter["forceString"] == true { &mut chart.set_string } else { &mut chart.set };
        option.push(format!("{}={value}", text(&parameter["name"])));
    }
    for parameter in list(options, "fileParameters") {
        if let Some(file) = file(&parameter["path"], &location, environment, context, resolution)? {
            let content = context.checkout.text(&existing(context.checkout, file)?)?;
            let escaped = content.replace('\\', "\\\\").replace(',', "\\,").replace('{', "\\{");
            chart.set_string.push(format!("{}={escaped}", text(&parameter["name"])));
        }
    }
    Ok(Source::Chart(location, Box::new(chart)))
}

/// The file that an option names. `None` if it is not in the checkout; `resolution` then records that its values are
/// unknown.
fn file(
    option: &Value,
    location: &Location,
    environment: Environment<'_>,
    context: &Context<'_>,
    resolution: &mut Resolution,
) -> Result<Option<PathBuf>, NotRead> {
    let written = text(option);
    if written.contains("://") || written.contains('*') {
        let shown = if written.contains("://") { address(&written) } else { written };
        resolution.unknowns.push(Unknown::new(format!("the values in {} are not read", shown.trim_end_matches('/'))));
        return Ok(None);
    }
    if let Some((source, path)) = referred(&environment.application.object["spec"], &written) {
        let file = inside(Path::new(""), &environment.expanded(&path.into(), resolution))?;
        resolution.use_checkout(&text(&source["repoURL"]), &text(&source["targetRevision"]), context)?;
        return Ok(Some(file));
    }
    if written.starts_with('$') && !written.contains("ARGOCD_") {
        let error = Error::input(format!("{written} begins with the `ref` of no source"));
        return Err(error.hint("give that `ref` to one of spec.sources").into());
    }
    let name = environment.expanded(option, resolution);
    let Location::Local(directory) = location else {
        resolution.packaged_values(&name);
        return Ok(None);
    };
    Ok(Some(inside(directory, &name)?))
}
