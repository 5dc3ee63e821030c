//! Collects the settings that manifests state for one server. Ignores other containers and files that the server never
//! reads.

use gauntlet_manifests::container::Container;
use gauntlet_manifests::list;
use regex::Regex;
use std::path::Path;

/// The text of a server's files, variables and command lines, without comments. Later text overrides earlier text.
pub struct Stated(String);

impl Stated {
    pub fn from_server(server: &Container<'_>) -> Self {
        let mut text = String::new();
        // Init containers often write a server's configuration.
        for spec in list(server.workload.spec(), "initContainers").chain([server.spec]) {
            let variables = server.manifests.environment(server.workload.namespace, spec);
            text.extend(variables.iter().flat_map(|(name, value)| ["\n", name.as_str(), "=", value.as_str()]));
            text.push('\n');
            text.extend(Container { spec, ..*server }.arguments().flat_map(|word| [word, " "]));
        }
        let mut files = files(server);
        // If the command names no file, the image reads a default one, so all files count.
        let reads_all = !files.iter().any(|(name, _)| text.contains(name));
        // A file may include another file, so search the text again after adding each one.
        while let Some(at) = files.iter().position(|(name, _)| reads_all || text.contains(name)) {
            text = format!("{}\n{text}", files.remove(at).1);
        }
        Self(text.lines().filter(|line| !line.trim_start().starts_with('#')).collect::<Vec<_>>().join("\n"))
    }

    pub fn has(&self, pattern: &str) -> bool {
        self.last(&format!("({pattern})")).is_some()
    }

    /// Whether the settings mention the first pod of the server's StatefulSet. By convention, that pod is the primary.
    pub fn names_first_pod(&self, server: &Container<'_>) -> bool {
        self.has(&format!(r"(?:[^\w-]|:-){}-0\.", regex::escape(server.workload.name)))
    }

    /// The first capture group of the last match of a regular expression.
    pub fn last(&self, pattern: &str) -> Option<&str> {
        Some(Regex::new(pattern).ok()?.captures_iter(&self.0).last()?.get(1)?.as_str())
    }

    /// The value of an option, a variable or a line of a file. `names` are separated by `|`.
    pub fn value(&self, names: &str) -> Option<&str> {
        self.last(&format!(r#"(?:^|[\s{{,"'])-{{0,2}}(?:{names})["']?[ \t=:]+["']?([^\s,;}}"']+)"#))
    }

    /// The directory that one of the settings `names` specifies, or else `usual`. `None` if the path contains a
    /// variable or a command substitution, so that it is known only at run time.
    pub fn directory(&self, names: &str, usual: &str) -> Option<String> {
        Some(self.value(names).unwrap_or(usual).to_owned()).filter(|path| !path.contains(['$', '`']))
    }
}

/// The name and the text of each file of a ConfigMap that the server or an init container mounts.
fn files<'a>(server: &Container<'a>) -> Vec<(&'a str, &'a str)> {
    let pod = server.workload.spec();
    let mut files = Vec::new();
    for mount in list(pod, "initContainers").chain([server.spec]).flat_map(|container| list(container, "volumeMounts"))
    {
        let volume = list(pod, "volumes").filter(|volume| volume["name"] == mount["name"]);
        for source in volume
            .flat_map(|volume| list(&volume["projected"], "sources").chain([volume]))
            .map(|source| &source["configMap"])
        {
            let mut maps = server.manifests.by_kind("ConfigMap");
            let map = maps.find(|config_map| {
                config_map.namespace() == server.workload.namespace && source["name"] == config_map.name()
            });
            for (key, text) in map.and_then(|config_map| config_map.object["data"].as_object()).into_iter().flatten() {
                let item = list(source, "items").find(|item| item["key"] == *key);
                let name = item.map_or(source["items"].is_null().then_some(key.as_str()), |item| item["path"].as_str());
                let name = match mount["subPath"].as_str() {
                    None | Some("") => name,
                    only if only == name => mount["mountPath"].as_str().and_then(|path| path.rsplit('/').next()),
                    Some(_) => None,
                };
                files.extend(name.zip(text.as_str()));
            }
        }
    }
    files
}

/// The data directory of a server's image: the official image's, unless a volume is mounted at one of Bitnami's paths.
pub fn usual_directory<'a>(server: &Container<'_>, official: &'a str, bitnami_paths: &[&'a str]) -> &'a str {
    let mounts = || list(server.spec, "volumeMounts").filter_map(|mount| mount["mountPath"].as_str());
    bitnami_paths
        .iter()
        .find(|directory| mounts().any(|mount| Path::new(directory).starts_with(mount)))
        .unwrap_or(&official)
}

/// The port at the end of an address, or a port alone.
pub fn port(address: &str) -> Option<u16> {
    address.rsplit(':').next()?.trim_end_matches('/').parse().ok()
}
