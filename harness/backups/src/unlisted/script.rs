//! What a CronJob runs, as far as the manifests show it: its commands, and the scripts in ConfigMaps that
//! they name. Pure.

use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifests, list};
use serde_json::Value;
use std::collections::BTreeSet;

/// The words of the commands, scripts and variables, without comments.
pub struct Script {
    words: BTreeSet<String>,
    /// The words of each command of the shell.
    commands: Vec<BTreeSet<String>>,
    of_variables: BTreeSet<String>,
}

impl Script {
    pub fn from_job(manifests: &Manifests<'_>, job: &Workload<'_>) -> Self {
        let mut text = without_comments(&job.commands());
        let mut files = mounted_files(manifests, job);
        // One script may call another, and a ConfigMap may also hold those of other jobs.
        while let Some(at) = files.iter().position(|(name, _)| names_file(&text, name)) {
            text = format!("{text}\n{}", without_comments(files.swap_remove(at).1));
        }
        let values = job.all_containers().flat_map(|it| manifests.environment(job.namespace, it).into_values());
        let commands = text.replace("\\\n", " ").split(['\n', ';', '|', '&']).map(words).collect();
        Self { words: words(&text), commands, of_variables: values.flat_map(|value| words(&value)).collect() }
    }

    /// Whether it has all words of one of these commands.
    pub fn runs_any(&self, commands: &[&str]) -> bool {
        commands.iter().any(|command| command.split(' ').all(|word| self.words.contains(word)))
    }

    /// Whether one of these programs may get this option. A short one means something else in other commands.
    pub fn passes(&self, programs: &[&str], option: &str) -> bool {
        let is_its = |command: &BTreeSet<String>| programs.iter().any(|it| command.contains(*it));
        self.of_variables.contains(option)
            || self.commands.iter().any(|command| command.contains(option) && (option.len() > 2 || is_its(command)))
    }

    pub fn mentions(&self, name: &str) -> bool {
        self.words.contains(name) || self.of_variables.contains(name)
    }
}

fn is_in_word(letter: char) -> bool {
    letter.is_alphanumeric() || matches!(letter, '_' | '-')
}

fn words(text: &str) -> BTreeSet<String> {
    text.split(|letter| !is_in_word(letter)).map(str::to_owned).collect()
}

fn names_file(text: &str, path: &str) -> bool {
    text.split(|letter| !is_in_word(letter) && letter != '.').any(|word| path.rsplit('/').next() == Some(word))
}

fn without_comments(text: &str) -> String {
    text.lines().filter(|line| !line.trim_start().starts_with('#')).collect::<Vec<&str>>().join("\n")
}

/// The entries of mounted ConfigMaps, each with the name or path that it has in a container.
fn mounted_files<'a>(manifests: &Manifests<'a>, job: &Workload<'a>) -> Vec<(&'a str, &'a str)> {
    let mounts: Vec<&Value> = job.all_containers().flat_map(|it| list(it, "volumeMounts")).collect();
    let volumes = list(job.spec(), "volumes").flat_map(|it| list(&it["projected"], "sources").chain([it]));
    let mut files = Vec::new();
    for source in volumes.map(|volume| &volume["configMap"]) {
        let maps =
            manifests.by_kind("ConfigMap").filter(|it| it.namespace() == job.namespace && source["name"] == it.name());
        for (key, text) in maps.filter_map(|map| map.object["data"].as_object()).flatten() {
            let path =
                list(source, "items").find(|it| it["key"] == *key).and_then(|it| it["path"].as_str()).unwrap_or(key);
            let mounted =
                mounts.iter().copied().find(|it| it["subPath"] == path).and_then(|it| it["mountPath"].as_str());
            files.extend(text.as_str().map(|text| (mounted.unwrap_or(path), text)));
        }
    }
    files
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::manifests::Manifest;
    use serde_json::json;

    #[test]
    fn a_short_option_counts_only_for_its_own_program() {
        for (command, expected) in [
            (json!(["pg_dump", "-s"]), true),
            (json!(["sh", "-c", "pg_dump \\\n -s"]), true),
            (json!(["sh", "-c", "pg_dump > a && [ -s a ]"]), false),
        ] {
            let spec = json!({"containers": [{"command": command}]});
            let pod = Manifest::rendered(&[json!({"kind": "Pod", "metadata": {"name": "a"}, "spec": spec})]);
            let script = Script::from_job(&Manifests::new(&[]), &Workload::from_pod(&pod[0]).unwrap());
            assert_eq!(script.passes(&["pg_dump"], "-s"), expected, "{command}");
        }
    }

    #[test]
    fn a_dump_is_found_in_commands_and_in_the_scripts_that_they_reach() {
        let data = json!({
            "dump.sh": "pg_dump db",
            "all.sh": ". ./dump.sh",
            "load.sh": "# of pg_dump\npsql",
            "key": "pg_dump",
        });
        let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "scripts"}, "data": data});
        for (command, expected) in [
            ("/usr/bin/pg_dump|gzip", true),
            ("/scripts/dump.sh", true),
            ("/scripts/all.sh", true),
            ("renamed", true),
            ("/scripts/load.sh", false),
            ("rm /old/pg_dump_1", false),
        ] {
            let mounts = json!([{"name": "v", "mountPath": "/bin/renamed", "subPath": "key"}]);
            let spec = json!({"containers": [{"command": [command], "volumeMounts": mounts}],
                "volumes": [{"name": "v", "configMap": {"name": "scripts"}}]});
            let job = json!({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "j"},
                "spec": {"jobTemplate": {"spec": {"template": {"spec": spec}}}}});
            let all = Manifest::rendered(&[job, map.clone()]);
            let script = Script::from_job(&Manifests::new(&all), &Workload::from_manifest(&all[0]).unwrap());
            assert_eq!(script.runs_any(&["pg_dump"]), expected, "{command}");
        }
    }
}
