//! Renders Helm charts with `helm template` into what `helm install` would apply, recording each object's template.

use crate::render::{self, Rendered, Renderer};
use gauntlet_core::manifests::Manifest;
use gauntlet_core::manifests::namespace::placed;
use gauntlet_core::{Error, yaml};
use serde_json::Value;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

/// The file that makes a folder a chart.
pub const CHART: &str = "Chart.yaml";

/// The annotation that marks an object as a Helm hook.
const HOOK: &str = "helm.sh/hook";

/// Install hooks. Upgrade, rollback, delete and test hooks are not part of the deployment.
const INSTALLED: [&str; 3] = ["pre-install", "post-install", "crd-install"];

/// A rendered chart.
#[derive(Debug)]
pub struct Chart {
    pub name: String,
    pub documents: Vec<Document>,
    pub by: Renderer,
}

impl Chart {
    /// Its objects, as `helm install --namespace` places them.
    pub fn installed_in(self, namespace: Option<&str>) -> Rendered {
        let objects: Vec<Value> = self.documents.into_iter().flat_map(|document| document.objects).collect();
        let objects = placed(Manifest::rendered(&objects), namespace).into_iter().map(|it| it.object).collect();
        Rendered { objects, by: self.by }
    }
}

/// The rendered output of one template.
#[derive(Debug, PartialEq)]
pub struct Document {
    /// The template's file, relative to the chart.
    pub template: PathBuf,
    pub text: String,
    pub objects: Vec<Value>,
}

/// Whether a path is a chart: its folder, or an archive that `helm package` has made.
pub fn is_chart(path: &Path) -> bool {
    path.join(CHART).is_file() || (path.extension().is_some_and(|extension| extension == "tgz") && path.is_file())
}

/// Renders a chart with values files; later files take precedence. The release is named after the chart, and the
/// namespace defaults to `default`.
///
/// # Errors
/// Helm is not installed, the chart does not render, or a link leads out of it: Helm would follow it.
pub async fn render(chart: &Path, values: &[PathBuf], namespace: Option<&str>) -> Result<Chart, Error> {
    let shown = chart.display().to_string();
    if chart.is_dir() {
        render::check_links(chart)?;
    }
    let by = render::find_helm()
        .await
        .map_err(|why| Error::input(format!("cannot render {shown}: {why}")).hint("install helm"))?;
    let about = helm(&["show", "chart"].map(OsStr::new), chart).await?;
    let about: Value = yaml::parse(CHART, &about).map_err(|it| Error::input(it.to_string()))?;
    let name = about["name"].as_str().unwrap_or("release").to_owned();
    let documents = documents(&shown, &helm(&template(&name, namespace.unwrap_or("default"), values), chart).await?)?;
    Ok(Chart { name, documents, by })
}

/// The arguments of `helm` before the chart.
fn template<'a>(name: &'a str, namespace: &'a str, values: &'a [PathBuf]) -> Vec<&'a OsStr> {
    let options = ["template", "--namespace", namespace, "--include-crds", "--skip-tests"].map(OsStr::new);
    let values = values.iter().flat_map(|file| [OsStr::new("--values"), file.as_os_str()]);
    // The chart chooses its name, which must not pass for an option such as `--post-renderer=PROGRAM`.
    options.into_iter().chain(values).chain(["--", name].map(OsStr::new)).collect()
}

async fn helm(arguments: &[&OsStr], chart: &Path) -> Result<String, Error> {
    let output = render::run("helm", arguments, chart).await?;
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr);
        let stderr =
            stderr.trim().trim_start_matches("Error: ").replace("\n\nUse --debug flag to render out invalid YAML", "");
        return Err(Error::input(format!("{} does not render: {stderr}", chart.display())));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// The installed documents in the rendered text, where `# Source: CHART/FILE` precedes each template's output.
fn documents(chart: &str, text: &str) -> Result<Vec<Document>, Error> {
    let mut documents: Vec<Document> = Vec::new();
    let mut template = PathBuf::new();
    for text in format!("\n{text}").split("\n---") {
        if let Some(source) = text.lines().find_map(|line| line.strip_prefix("# Source: ")) {
            template = Path::new(source).components().skip(1).collect();
        }
        let mut objects = render::parse(&format!("{chart}/{}", template.display()), text)?;
        objects.retain(is_installed);
        if !objects.is_empty() {
            documents.push(Document { template: template.clone(), text: format!("{}\n", text.trim()), objects });
        }
    }
    Ok(documents)
}

fn is_installed(object: &Value) -> bool {
    let hooks = object["metadata"]["annotations"][HOOK].as_str();
    hooks.is_none_or(|hooks| hooks.split(',').any(|hook| INSTALLED.contains(&hook.trim())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn installed_objects_record_their_template() {
        let text = r#"---
# Source: shop/crds/both.yaml
{apiVersion: v1, kind: ConfigMap, metadata: {name: one}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: two}}
---
# Source: shop/charts/db/templates/job.yaml
{apiVersion: batch/v1, kind: Job, metadata: {name: three, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
---
# Source: shop/templates/removed.yaml
{apiVersion: batch/v1, kind: Job, metadata: {name: four, annotations: {helm.sh/hook: post-delete}}}
---
# Source: shop/templates/empty.yaml
"#;
        let found = documents("shop", text).unwrap();
        let found: Vec<(&str, &str)> = found
            .iter()
            .map(|it| (it.template.to_str().unwrap(), it.objects[0]["metadata"]["name"].as_str().unwrap()))
            .collect();
        assert_eq!(
            found,
            [("crds/both.yaml", "one"), ("crds/both.yaml", "two"), ("charts/db/templates/job.yaml", "three")]
        );
    }

    #[test]
    fn a_template_that_makes_no_object_is_named() {
        let error = documents("shop", "---\n# Source: shop/templates/a.yaml\nport: 80\n").unwrap_err();
        assert!(error.message.starts_with("shop/templates/a.yaml: "), "{error}");
    }

    #[test]
    fn objects_without_a_namespace_get_that_of_the_release() {
        let of = |kind: &str, namespace: Option<&str>| serde_json::json!({"kind": kind, "metadata": {"namespace": namespace}});
        let objects =
            vec![of("Service", None), of("Secret", Some("other")), of("ClusterRole", None), of("StorageClass", None)];
        let documents = vec![Document { template: PathBuf::new(), text: String::new(), objects }];
        let chart = Chart { name: "shop".to_owned(), documents, by: Renderer::Helm { version: "3".to_owned() } };
        let placed = chart.installed_in(Some("shop")).objects;
        let namespaces: Vec<Option<&str>> = placed.iter().map(|it| it["metadata"]["namespace"].as_str()).collect();
        assert_eq!(namespaces, [Some("shop"), Some("other"), None, None]);
    }

    #[test]
    fn the_name_of_a_chart_is_never_an_option_of_helm() {
        let values = [PathBuf::from("live.yaml")];
        let arguments = template("--post-renderer=sh", "shop", &values);
        assert!(arguments.ends_with(&["--values", "live.yaml", "--", "--post-renderer=sh"].map(OsStr::new)));
    }

    #[tokio::test]
    async fn a_chart_with_a_link_to_a_file_outside_is_refused() {
        let (chart, private) = (tempfile::tempdir().unwrap(), tempfile::NamedTempFile::new().unwrap());
        std::os::unix::fs::symlink(private.path(), chart.path().join("key")).unwrap();
        let error = render(chart.path(), &[], None).await.unwrap_err();
        assert!(error.message.contains("key leads to"), "{error}");
    }
}
