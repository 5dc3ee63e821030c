//! Reads a container's configuration from the manifests: its variables, its command line, and the files that it mounts
//! from Secrets and ConfigMaps.

use super::workload::Workload;
use super::{Manifest, Manifests, image, list, sops};
use crate::bytes;
use regex::Regex;
use serde_json::Value;

/// A container of a workload, with the objects that it may refer to.
#[derive(Clone, Copy)]
pub struct Container<'a> {
    pub manifests: &'a Manifests<'a>,
    pub workload: &'a Workload<'a>,
    pub spec: &'a Value,
}

/// The value of a container's variable, option or mounted file. This type has no `Debug`, since the value may be a
/// password.
#[derive(Clone, Default)]
pub struct ConfigValue {
    /// The text of the value. `None` if the value is encrypted, or is in an object that the manifests lack.
    pub text: Option<String>,
    pub source: Source,
    /// A shell word that expands to the value inside the container. The word never contains a secret value itself.
    pub shell: String,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Source {
    /// The pod's specification or a ConfigMap.
    #[default]
    Plain,
    /// The entire value of one key of a Secret.
    Secret { name: String, key: String },
    /// Only a part of the value of a Secret's key, or a value whose source is unknown.
    Hidden,
}

/// One row for Secrets and one for ConfigMaps. A row has the kind, followed by the names of the fields that refer to
/// such an object in `valueFrom`, in `envFrom` and in a volume.
const SOURCES: [[&str; 4]; 2] =
    [["Secret", "secretKeyRef", "secretRef", "secret"], ["ConfigMap", "configMapKeyRef", "configMapRef", "configMap"]];

impl<'a> Container<'a> {
    pub fn all(manifests: &'a Manifests<'a>, workload: &'a Workload<'a>) -> impl Iterator<Item = Self> {
        workload.containers().map(move |spec| Self { manifests, workload, spec })
    }

    pub fn name(&self) -> &'a str {
        self.spec["name"].as_str().unwrap_or_default()
    }

    /// The last part of the container's image name.
    pub fn image(&self) -> &'a str {
        image::program(self.spec["image"].as_str().unwrap_or_default())
    }

    /// The items of `command` and `args`.
    pub fn arguments(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        super::arguments(self.spec)
    }

    /// Whether the container's command line, or a script in it, starts one of these programs.
    pub fn starts(&self, programs: &[&str]) -> bool {
        let first = ["command", "args"].into_iter().filter_map(|key| self.spec[key][0].as_str());
        let scripts = self.arguments().filter(|argument| argument.contains([' ', '\n']));
        let commands = first.chain(scripts).flat_map(|script| script.split(['\n', ';', '&']));
        let mut started = commands.filter_map(|command| command.split_whitespace().find(|word| *word != "exec"));
        started.any(|path| programs.contains(&path.rsplit('/').next().unwrap_or(path)))
    }

    /// Returns the value of the first variable in `names` that is set and not empty. A variable `NAME` also counts as
    /// set if `NAME_FILE` points to a mounted file, in which case the file's content is returned.
    pub fn variable(&self, names: &[&str]) -> Option<ConfigValue> {
        let from_file = |name: &str| self.file(&self.env_variable(&format!("{name}_FILE"))?.text?);
        let has_value = |config_value: &ConfigValue| config_value.text.as_deref() != Some("");
        names
            .iter()
            .find_map(|name| self.env_variable(name).filter(has_value).or_else(|| from_file(name).filter(has_value)))
    }

    /// Returns the environment variables whose values are known, first those of `envFrom` and then those of `env`.
    /// References such as `$(OTHER)` are not expanded.
    pub fn variables(&self) -> Vec<(String, String)> {
        let mut all = Vec::new();
        for source in list(self.spec, "envFrom") {
            let prefix = source["prefix"].as_str().unwrap_or_default();
            for [kind, _, field, _] in SOURCES {
                let name = source[field]["name"].as_str().unwrap_or_default();
                let keys = self.object(kind, name).into_iter().flat_map(keys);
                all.extend(keys.filter_map(|key| Some((format!("{prefix}{key}"), self.entry(kind, name, key).text?))));
            }
        }
        let env_entries = list(self.spec, "env");
        all.extend(
            env_entries
                .filter_map(|variable| Some((variable["name"].as_str()?.to_owned(), self.value_of(variable)?.text?))),
        );
        all
    }

    /// Returns the value of an option, such as `x` for `--name=x` or `name x`. Searches the command line, then the
    /// values of variables, then the mounted files, and stops at the first text that sets the option. If that text sets
    /// it several times, the last value wins. References such as `$NAME` and `$(cat FILE)` are resolved.
    pub fn option(&self, name: &str) -> Option<ConfigValue> {
        const VALUE: &str = r#""[^"\n]*"|'[^'\n]*'|\$\([^)\n]*\)|\$\{\w+\}|[^\s,;}"']+"#;
        let key = regex::escape(name);
        let pattern = format!(r#"(?:^|[\s{{,"'])-{{0,2}}{key}["']?(?:\s*[=:]\s*|\s+)({VALUE})"#);
        let pattern = Regex::new(&pattern).ok()?;
        self.texts().into_iter().find_map(|config_text| {
            let lines = config_text.text.as_deref()?.lines().filter(|line| !line.trim_start().starts_with('#'));
            let word = lines.flat_map(|line| pattern.captures_iter(line)).last()?.get(1)?.as_str();
            let word = word.trim_matches(['"', '\'']);
            if word.starts_with('$') {
                return self.referenced(word);
            }
            if config_text.source == Source::Plain {
                return Some(plain(word));
            }
            let shell =
                format!(r#""$(printf '%s\n' {} | sed -n 's/^ *{name}  *//p' | tail -n 1 | xargs)""#, config_text.shell);
            Some(ConfigValue { text: Some(word.to_owned()), source: Source::Hidden, shell })
        })
    }

    /// Whether the container's command line, a variable or a mounted file has this text.
    pub fn mentions(&self, part: &str) -> bool {
        self.texts().into_iter().filter_map(|setting| setting.text).any(|text| text.contains(part))
    }

    /// Whether the pod has a PVC that this container can write to. A PVC that only other containers mount does not
    /// count. A PVC that no container mounts is assumed to be meant for this container.
    pub fn has_pvc(&self) -> bool {
        let templates = list(&self.workload.manifest.object["spec"], "volumeClaimTemplates");
        let pvcs = list(self.workload.spec(), "volumes").filter(|volume| volume["persistentVolumeClaim"].is_object());
        templates.map(|template| &template["metadata"]["name"]).chain(pvcs.map(|pvc| &pvc["name"])).any(|name| {
            let mount = |container: &'a Value| list(container, "volumeMounts").find(|mount| mount["name"] == *name);
            let is_unused = || self.workload.containers().all(|other| mount(other).is_none());
            mount(self.spec).map_or_else(is_unused, |own_mount| own_mount["readOnly"] != true)
        })
    }

    /// The texts that may contain options, in order of precedence: the command line, the literal variables, and the
    /// mounted files.
    fn texts(&self) -> Vec<ConfigValue> {
        let mut line = String::new();
        let mut is_value = false;
        for item in self.arguments() {
            let quote = if is_value && !item.starts_with('-') { "\"" } else { "" };
            line.extend([" ", quote, item, quote]);
            is_value = item.starts_with("--") && item != "--" && !item.contains([' ', '=']);
        }
        let variables = list(self.spec, "env").filter_map(|variable| variable["value"].as_str()).map(plain);
        [plain(&line)].into_iter().chain(variables).chain(self.files().into_iter().map(|(_, file)| file)).collect()
    }

    /// The value of `$(NAME)`, `${NAME}`, `$NAME` or `$(cat FILE)`.
    fn referenced(&self, word: &str) -> Option<ConfigValue> {
        let inner = word.trim_matches(['$', '(', ')', '{', '}']);
        match inner.strip_prefix("cat ").or_else(|| inner.strip_prefix('<')) {
            Some(path) => self.file(path.trim()),
            None => self.variable(&[inner]),
        }
    }

    /// The value of a variable from `env`, or else from `envFrom`.
    fn env_variable(&self, name: &str) -> Option<ConfigValue> {
        let all: Vec<&Value> = list(self.spec, "env").collect();
        let mut wanted = name;
        // `$(OTHER)` stands for an earlier variable.
        let from_env = all.into_iter().rev().find_map(|variable| {
            if variable["name"] != wanted {
                return None;
            }
            let other = variable["value"].as_str().and_then(|text| text.strip_prefix("$(")?.strip_suffix(')'));
            wanted = other.unwrap_or(wanted);
            self.value_of(variable).filter(|_| other.is_none())
        });
        from_env
            .or_else(|| self.imported(wanted))
            .map(|config_value| ConfigValue { shell: format!("\"${name}\""), ..config_value })
    }

    fn value_of(&self, variable: &Value) -> Option<ConfigValue> {
        let from = &variable["valueFrom"];
        if from.is_null() {
            return Some(plain(variable["value"].as_str().unwrap_or_default()));
        }
        let Some([kind, field, ..]) = SOURCES.into_iter().find(|[_, field, ..]| from[*field].is_object()) else {
            return Some(ConfigValue { source: Source::Hidden, ..ConfigValue::default() });
        };
        let config_value = self.entry(kind, from[field]["name"].as_str()?, from[field]["key"].as_str()?);
        (config_value.text.is_some() || from[field]["optional"] != true).then_some(config_value)
    }

    /// Returns the value that `envFrom` gives the variable `name`.
    fn imported(&self, name: &str) -> Option<ConfigValue> {
        let sources = list(self.spec, "envFrom").flat_map(|source| SOURCES.map(|fields| (source, fields)));
        let values = sources.filter_map(|(source, [kind, _, field, _])| {
            let key = name.strip_prefix(source["prefix"].as_str().unwrap_or_default())?;
            Some(self.entry(kind, source[field]["name"].as_str()?, key)).filter(|setting| setting.text.is_some())
        });
        values.last()
    }

    /// Returns the content of the file that is mounted at `path`, without trailing line breaks.
    fn file(&self, path: &str) -> Option<ConfigValue> {
        let (_, file) = self.files().into_iter().find(|(at, _)| at == path)?;
        let text = file.text.as_deref().map(|text| text.trim_end_matches('\n').to_owned());
        let is_part = text != file.text && file.source != Source::Plain;
        Some(ConfigValue { text, source: if is_part { Source::Hidden } else { file.source }, shell: file.shell })
    }

    /// Returns the path and content of each file that the container mounts from a Secret or a ConfigMap.
    pub fn files(&self) -> Vec<(String, ConfigValue)> {
        let mut files = Vec::new();
        for mount in list(self.spec, "volumeMounts") {
            let mount_path = mount["mountPath"].as_str().unwrap_or_default().trim_end_matches('/');
            let volume = list(self.workload.spec(), "volumes").filter(|volume| volume["name"] == mount["name"]);
            let parts = volume.flat_map(|volume| list(&volume["projected"], "sources").chain([volume]));
            for (name, file) in parts.flat_map(|part| self.files_of(part)) {
                let path = match mount["subPath"].as_str().unwrap_or_default() {
                    "" => format!("{mount_path}/{name}"),
                    sub_path if sub_path == name => mount_path.to_owned(),
                    _ => continue,
                };
                let shell = format!("\"$(cat {})\"", plain(&path).shell);
                files.push((path, ConfigValue { shell, ..file }));
            }
        }
        files
    }

    fn files_of(&self, volume: &'a Value) -> Vec<(&'a str, ConfigValue)> {
        let mut files = Vec::new();
        for [kind, .., field] in SOURCES {
            let source = &volume[field];
            let Some(name) = source["secretName"].as_str().or(source["name"].as_str()) else { continue };
            let items = list(source, "items").filter_map(|item| Some((item["path"].as_str()?, item["key"].as_str()?)));
            let whole = self.object(kind, name).filter(|_| source["items"][0].is_null());
            let keys = whole.into_iter().flat_map(keys).map(|key| (key, key));
            files.extend(items.chain(keys).map(|(path, key)| (path, self.entry(kind, name, key))));
        }
        files
    }

    fn object(&self, kind: &str, name: &str) -> Option<&'a Manifest> {
        self.manifests.find(kind, self.workload.namespace, name)
    }

    fn entry(&self, kind: &str, name: &str, key: &str) -> ConfigValue {
        let under = |field: &str| {
            let entry = &self.object(kind, name)?.object[field][key];
            entry.as_str().filter(|_| !sops::is_ciphertext(entry)).map(str::to_owned)
        };
        if kind != "Secret" {
            return ConfigValue { text: under("data"), ..ConfigValue::default() };
        }
        let text = under("stringData").or_else(|| String::from_utf8(bytes::decode(&under("data")?).ok()?).ok());
        ConfigValue {
            text,
            source: Source::Secret { name: name.to_owned(), key: key.to_owned() },
            shell: String::new(),
        }
    }
}

/// The keys of a Secret or a ConfigMap.
fn keys(source: &Manifest) -> impl Iterator<Item = &str> {
    let maps = [&source.object["data"], &source.object["stringData"]];
    maps.into_iter().filter_map(Value::as_object).flatten().map(|(key, _)| key.as_str())
}

fn plain(text: &str) -> ConfigValue {
    ConfigValue {
        text: Some(text.to_owned()),
        source: Source::Plain,
        shell: format!("'{}'", text.replace('\'', r"'\''")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_container<T>(containers: &str, read: impl Fn(Container<'_>) -> T) -> T {
        let text = format!(
            r#"{{kind: Secret, metadata: {{name: s}}, data: {{WORD: c2VzYW1l}}, stringData: {{conf: "pass old\npass sesame\n# pass no\n"}}}}
---
{{kind: Deployment, metadata: {{name: db}}, spec: {{template: {{metadata: {{labels: {{a: b}}}}, spec: {{containers: [{{{containers}}}],
  volumes: [{{name: s, secret: {{secretName: s}}}}, {{name: data, persistentVolumeClaim: {{claimName: data}}}},
    {{name: p, projected: {{sources: [{{secret: {{name: s, items: [{{key: WORD, path: w}}]}}}}]}}}}]}}}}}}}}"#
        );
        let all = Manifest::rendered(&crate::yaml::parse_all("m", &text).unwrap());
        let manifests = Manifests::new(&all);
        read(Container::all(&manifests, &manifests.workloads[0]).next().unwrap())
    }

    #[test]
    fn a_secret_is_found_wherever_a_container_takes_it_and_its_shell_word_does_not_name_it() {
        for fields in [
            "env: [{name: WORD, valueFrom: {secretKeyRef: {name: s, key: WORD}}}]",
            "env: [{name: A, valueFrom: {secretKeyRef: {name: s, key: WORD}}}, {name: WORD, value: $(A)}]",
            "envFrom: [{secretRef: {name: s}}]",
            "env: [{name: WORD_FILE, value: /run/w}], volumeMounts: [{name: p, mountPath: /run/}]",
            "args: [--pass, $(MY_WORD)], envFrom: [{prefix: MY_, secretRef: {name: s}}]",
            "args: [-c, 'db --pass \"$(cat /w)\"'], volumeMounts: [{name: s, mountPath: /w, subPath: WORD}]",
            "volumeMounts: [{name: s, mountPath: /etc/db}]",
        ] {
            let config_value =
                with_container(fields, |container| container.option("pass").or_else(|| container.variable(&["WORD"])))
                    .expect(fields);
            assert_eq!(config_value.text.as_deref(), Some("sesame"), "{fields}");
            assert!(config_value.source != Source::Plain && !config_value.shell.contains("sesame"), "{fields}");
        }
    }

    #[test]
    fn a_program_is_started_only_where_a_command_begins_with_it() {
        for (fields, expected) in [
            ("command: [/usr/bin/postgres]", true),
            ("command: [sh, -c, 'cd /; exec postgres -D /data']", true),
            ("command: [psql, -U, postgres]", false),
        ] {
            assert_eq!(with_container(fields, |container| container.starts(&["postgres"])), expected, "{fields}");
        }
    }

    #[test]
    fn a_pvc_counts_unless_it_is_read_only_or_another_containers() {
        for (containers, expected) in [
            ("volumeMounts: [{name: data}]", true),
            ("name: forgetful", true),
            ("volumeMounts: [{name: data, readOnly: true}]", false),
            ("name: cache}, {volumeMounts: [{name: data}]", false),
        ] {
            assert_eq!(with_container(containers, |container| container.has_pvc()), expected, "{containers}");
        }
    }
}
