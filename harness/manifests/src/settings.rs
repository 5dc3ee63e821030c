//! A program's settings: its commands, its variables, and the ConfigMaps that its pods use.

use super::workload::Workload;
use super::{Manifests, list};
use std::fmt::Write as _;

pub struct Settings {
    /// All settings as one text: the command lines without the `--` before each option, the variables as `NAME=value`,
    /// and the contents of the ConfigMaps.
    pub text: String,
    /// `text` in lower case, with `_` and `-` replaced by dots. `--initial-cluster` and `ETCD_INITIAL_CLUSTER` then
    /// both contain `initial.cluster`.
    normalized: String,
    /// The length in bytes of the first part of `text`, which holds the commands.
    commands: usize,
    /// The keys of the ConfigMaps' entries, which are file names once mounted.
    files: Vec<String>,
}

impl Settings {
    pub fn from_workload(manifests: &Manifests<'_>, workload: &Workload<'_>) -> Self {
        let mut text = workload.commands().replace(" --", " ").replace("\n--", "\n");
        if let Some(rest) = text.strip_prefix("--") {
            text = rest.to_owned();
        }
        let commands = text.len();
        let mut files = Vec::new();
        for variable in workload.all_containers().flat_map(|container| list(container, "env")) {
            if let Some(name) = variable["name"].as_str()
                && let Some(value) = variable["value"].as_str()
            {
                let _ = write!(text, "\n{name}={value}");
            }
        }
        for needed in workload.needs().into_iter().filter(|needed| needed.kind == "ConfigMap") {
            if let Some(map) = manifests.find("ConfigMap", workload.namespace, needed.name) {
                for (key, value) in map.object["data"].as_object().into_iter().flatten() {
                    files.push(key.clone());
                    match value.as_str() {
                        // An entry with several lines is taken to be a file. Any other entry may become a variable.
                        Some(file) if file.contains('\n') => text = format!("{text}\n{file}"),
                        Some(value) => text = format!("{text}\n{value}\n{key}={value}"),
                        None => {}
                    }
                }
            }
        }
        let normalized = text.to_lowercase().replace(['_', '-'], ".");
        Self { text, normalized, commands, files }
    }

    /// The value of a Redis directive: arguments override files, and the last of several lines wins.
    pub fn directive(&self, name: &str) -> Option<&str> {
        let (commands, files) = self.text.split_at(self.commands);
        let from_scripts = || last_after(files, &format!("--{name}"));
        last_after(commands, name).or_else(from_scripts).or_else(|| last_after(files, name))
    }

    /// JetStream's `sync_interval` from the NATS server configuration.
    pub fn sync_interval(&self) -> Option<&str> {
        let values = lines(&self.text).filter_map(|line| {
            let (_, value) = line.split_once("sync_interval")?;
            let value = value.trim_start_matches([' ', '=', ':', '"', '\'']);
            value.split(|c: char| !c.is_ascii_alphanumeric()).next().filter(|value| !value.is_empty())
        });
        values.last()
    }

    /// Whether the manifests contain every `.conf` file that the commands name. If they do, an option that is not found
    /// here has the program's default value.
    pub fn is_complete(&self) -> bool {
        let words = self.text[..self.commands].split_whitespace().filter(|word| word.ends_with(".conf"));
        let mut names = words.map(|path| path.rsplit('/').next().unwrap_or(path));
        names.all(|name| self.files.iter().any(|file| file == name))
    }

    /// Whether the settings mention an option. `option` must be in lower case, with dots between its words.
    pub fn has(&self, option: &str) -> bool {
        self.normalized.contains(option)
    }

    /// The value of an option, up to the end of its line.
    pub fn value(&self, option: &str) -> Option<&str> {
        let lines = self.normalized.lines().filter_map(|line| line.split_once(option));
        let mut set = lines.filter_map(|(_, rest)| rest.trim_start_matches(['"', '\'', ' ']).strip_prefix(['=', ':']));
        set.next()
    }

    pub fn is_jetstream(&self) -> bool {
        self.normalized.contains("jetstream") || self.text.split_whitespace().any(|word| word == "js" || word == "-js")
    }

    /// The word after an option, anywhere in the settings.
    pub fn word_after(&self, option: &str) -> Option<&str> {
        self.text
            .split(option)
            .nth(1)?
            .trim_start_matches(['=', ' ', '"', '\''])
            .split(|c: char| !c.is_ascii_alphanumeric())
            .next()
    }
}

/// Lines that are not comments.
fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter(|line| !line.trim_start().starts_with('#'))
}

/// The word after the last mention of a name.
fn last_after<'t>(text: &'t str, name: &str) -> Option<&'t str> {
    let values = lines(text).filter_map(|line| {
        let words = line.split(|c: char| c.is_whitespace() || c == '=').map(|word| word.trim_matches(['"', '\'']));
        words.filter(|word| !word.is_empty()).skip_while(|word| *word != name).nth(1)
    });
    values.last()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Manifest;
    use serde_json::json;

    fn settings(args: &[&str], files: &[(&str, &str)]) -> Settings {
        let data: serde_json::Map<String, serde_json::Value> =
            files.iter().map(|(name, text)| ((*name).to_owned(), json!(text))).collect();
        let pod = json!({
            "containers": [{"name": "db", "image": "redis:7", "args": args}],
            "volumes": [{"name": "conf", "configMap": {"name": "conf"}}],
        });
        let all = Manifest::rendered(&[
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "conf"}, "data": data}),
            json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {
                "selector": {"matchLabels": {"app": "db"}},
                "template": {"metadata": {"labels": {"app": "db"}}, "spec": pod}}}),
        ]);
        let manifests = Manifests::new(&all);
        Settings::from_workload(&manifests, &manifests.workloads[0])
    }

    #[test]
    fn arguments_outweigh_files_and_the_last_line_counts() {
        let file = "appendonly yes\n# appendonly maybe\ncluster-node-timeout 5000\n";
        for (args, files, expected) in [
            (&["redis-server"][..], &[("redis.conf", file)][..], Some("yes")),
            (&["redis-server", "--appendonly", "no"], &[("redis.conf", file)], Some("no")),
            (&[], &[("redis.conf", "appendonly yes\nappendonly no\n")], Some("no")),
            (&[], &[("a.sh", "cd /data\nredis-server r.conf --appendonly \"no\"\n"), ("r.conf", file)], Some("no")),
            (&["redis-server", "--save", ""], &[], None),
        ] {
            assert_eq!(settings(args, files).directive("appendonly"), expected, "{args:?} {files:?}");
        }
    }

    #[test]
    fn the_interval_of_jetstream_is_read_in_each_form() {
        for (text, expected) in [
            ("jetstream {\n  sync_interval: \"1s\"\n}\n", Some("1s")),
            ("jetstream {sync_interval = 2m, store_dir: /data}\n", Some("2m")),
            ("jetstream {\n  # sync_interval: 1s\n  sync_interval: always\n}\n", Some("always")),
            ("sed -e '/sync_interval/d'\nport: 4222\n", None),
        ] {
            assert_eq!(settings(&[], &[("nats.conf", text)]).sync_interval(), expected, "{text}");
        }
    }

    #[test]
    fn settings_are_whole_where_every_file_is_known() {
        let file = [("redis.conf", "port 6379\ndir /data\n")];
        assert!(settings(&["redis-server", "/conf/redis.conf"], &file).is_complete());
        assert!(!settings(&["redis-server", "/conf/secret.conf"], &file).is_complete());
        assert!(settings(&["redis-server"], &[]).is_complete());
    }
}
