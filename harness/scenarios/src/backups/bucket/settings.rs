//! The settings of a pod's containers: variables, commands and mounted files, including those from Secrets.

use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::{arguments, list};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::Api;
use regex::{Captures, Regex};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// `$NAME`, `$(NAME)`, `${NAME}` and `${NAME:-DEFAULT}`.
static REFERENCE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\$(?:(\w+)|\((\w+)\)|\{(\w+)(?::?[-=]([^}]*)|:?\?[^}]*)?\})").expect("the pattern is valid")
});

type Entries = BTreeMap<String, String>;

/// A pod's settings. They include secrets, so this type does not implement `Debug`.
#[derive(Default)]
pub struct Settings {
    pub variables: Entries,
    /// The command line of each container, and the content of each file that is mounted from a ConfigMap or Secret.
    pub texts: Vec<String>,
}

impl Settings {
    /// Reads the settings of a pod with this `spec`. ConfigMaps and Secrets are read from the cluster, because the
    /// manifests lack the Secrets that Gauntlet generated.
    pub async fn read(ctx: &ScenarioContext, namespace: &str, spec: &Value) -> Result<Self, Error> {
        let mut settings = Self::default();
        for container in containers(spec) {
            settings.variables.extend(variables(ctx, namespace, container).await?);
            settings.texts.push(arguments(container).collect::<Vec<&str>>().join(" "));
        }
        for volume in list(spec, "volumes") {
            for source in list(&volume["projected"], "sources").chain([volume]) {
                settings.texts.extend(entries(ctx, namespace, source, "").await?.into_values());
            }
        }
        // Drop certificates, in which a short word such as `s3` may occur by chance.
        settings.texts.retain(|text| !text.starts_with("-----BEGIN"));
        Ok(settings)
    }

    /// Returns the settings as a list of statements: one `NAME=VALUE` for each variable, and one statement for each
    /// command or line of a file. A reference such as `$NAME` is replaced by the variable's value, or by `*` if the
    /// value is unknown.
    pub fn statements(&self) -> Vec<String> {
        let mut known = self.variables.clone();
        let mut all: Vec<String> =
            known.iter().map(|(name, value)| format!("{name}={}", expanded(value, &known))).collect();
        let text = self.texts.join("\n").replace("\\\n", " ");
        let lines = text.lines().filter(|line| !line.trim_start().starts_with('#'));
        for statement in lines.flat_map(|line| line.split([';', '|', '&'])) {
            let statement = expanded(statement.trim(), &known);
            if let Some((name, value)) = statement.trim_start_matches("export ").split_once('=') {
                known.insert(name.to_owned(), value.trim_matches(['"', '\'']).to_owned());
            }
            all.push(statement);
        }
        all
    }
}

pub fn containers(spec: &Value) -> Vec<&Value> {
    list(spec, "initContainers").chain(list(spec, "containers")).collect()
}

fn expanded(text: &str, known: &Entries) -> String {
    let value = |found: &Captures<'_>| {
        let value = (1..=3).find_map(|group| known.get(found.get(group)?.as_str()));
        value.map(String::as_str).or(found.get(4).map(|capture| capture.as_str())).unwrap_or("*").to_owned()
    };
    REFERENCE.replace_all(text, value).into_owned()
}

async fn variables(ctx: &ScenarioContext, namespace: &str, container: &Value) -> Result<Entries, Error> {
    let mut variables = Entries::new();
    for source in list(container, "envFrom") {
        let prefix = source["prefix"].as_str().unwrap_or_default();
        let entries = entries(ctx, namespace, source, "Ref").await?;
        variables.extend(entries.into_iter().map(|(name, value)| (format!("{prefix}{name}"), value)));
    }
    for variable in list(container, "env") {
        let source = &variable["valueFrom"];
        let value = match source["secretKeyRef"]["key"].as_str().or(source["configMapKeyRef"]["key"].as_str()) {
            Some(key) => entries(ctx, namespace, source, "KeyRef").await?.remove(key),
            None => variable["value"].as_str().map(str::to_owned),
        };
        variables.extend(variable["name"].as_str().map(str::to_owned).zip(value));
    }
    Ok(variables)
}

/// The entries of the ConfigMap or Secret that `source` refers to. Empty if there is none. `suffix` completes the name
/// of the referring field: `Ref` gives `configMapRef` and `secretRef`.
async fn entries(ctx: &ScenarioContext, namespace: &str, source: &Value, suffix: &str) -> Result<Entries, Error> {
    let client = ctx.access().client.clone();
    if let Some(name) = source[format!("configMap{suffix}")]["name"].as_str() {
        let map = Api::<ConfigMap>::namespaced(client, namespace).get_opt(name).await;
        let map = map.with_context(|| format!("cannot read ConfigMap {name}"))?;
        return Ok(map.and_then(|config_map| config_map.data).unwrap_or_default());
    }
    let secret = &source[format!("secret{suffix}")];
    let Some(name) = secret["name"].as_str().or(secret["secretName"].as_str()) else { return Ok(Entries::new()) };
    let secret = Api::<Secret>::namespaced(client, namespace).get_opt(name).await;
    let secret = secret.with_context(|| format!("cannot read Secret {name}"))?;
    ctx.redactor.learn([&json!(secret)]);
    let data = secret.and_then(|secret| secret.data).unwrap_or_default();
    Ok(data.into_iter().filter_map(|(key, bytes)| Some((key, String::from_utf8(bytes.0).ok()?))).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn statements_have_the_values_of_variables_and_no_comments() {
        let script = "# old\nexport B=\"$A.b\"\nsend $(A) \\\n${B} ${C:-c} $D | log";
        let settings = Settings { variables: [("A".into(), "a".into())].into(), texts: vec![script.into()] };
        assert_eq!(settings.statements(), ["A=a", "export B=\"a.b\"", "send a  a.b c *", "log"]);
    }
}
