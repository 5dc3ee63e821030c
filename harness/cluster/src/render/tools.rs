//! Recognizes input for tools that Gauntlet does not run, such as Jsonnet or helmfile. They are not run because their
//! input may execute arbitrary programs. The user can run such a tool and pipe its output to Gauntlet.

use super::{NotRendered, chart, is_kustomization};
use gauntlet_findings::Error;
use std::path::{Path, PathBuf};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Tool {
    Helmfile,
    Skaffold,
    Tanka,
    Jsonnet,
    KustomizePlugins,
    /// A config management plugin of Argo CD, which this Application uses.
    ArgoPlugin {
        application: String,
    },
}

impl Tool {
    /// Detects the tool that a file or a directory is written for. Subdirectories are not searched. `None` for a
    /// kustomization or a chart.
    pub fn of(path: &Path) -> Option<Self> {
        if is_kustomization(path) || path.join(chart::CHART).is_file() {
            return None;
        }
        let entries = entries(path);
        // Jsonnet files next to YAML manifests are often just the source of those manifests, or of a dashboard.
        let has_manifests = entries.iter().any(|entry| is_yaml(name(entry))) && !path.join("jsonnetfile.json").exists();
        let mut tools = entries.iter().filter_map(|entry| Self::from_name(name(entry)));
        match tools.find(|tool| *tool != Self::Jsonnet || !has_manifests)? {
            Self::Jsonnet if ["spec.json", "environments"].iter().any(|marker| path.join(marker).exists()) => {
                Some(Self::Tanka)
            }
            tool => Some(tool),
        }
    }

    fn from_name(name: &str) -> Option<Self> {
        match name.split('.').next()? {
            "helmfile" if name == "helmfile.d" || is_yaml(name.trim_end_matches(".gotmpl")) => Some(Self::Helmfile),
            "skaffold" if is_yaml(name) => Some(Self::Skaffold),
            _ => (name.ends_with(".jsonnet") || name == "jsonnetfile.json").then_some(Self::Jsonnet),
        }
    }

    /// Returns the error that says that the input at `path` needs this tool. Its hint is a command that pipes the
    /// tool's output into Gauntlet.
    pub fn refusal(&self, path: &Path) -> NotRendered {
        let is_tool_file =
            |file: &PathBuf| Self::from_name(name(file)).as_ref() == Some(self) && name(file) != "jsonnetfile.json";
        let tool_file = entries(path).into_iter().find(is_tool_file);
        let file = |default_name: &str| {
            quoted(&tool_file.unwrap_or_else(|| if path.is_dir() { path.join(default_name) } else { path.into() }))
        };
        let (tool, command) = match self {
            Self::Helmfile => ("helmfile", format!("helmfile template --include-crds -f {}", file("helmfile.yaml"))),
            Self::Skaffold => {
                ("skaffold", format!("skaffold render --digest-source=none -f {}", file("skaffold.yaml")))
            }
            Self::Jsonnet => ("Jsonnet", format!("jsonnet --yaml-stream {}", file("main.jsonnet"))),
            Self::Tanka => {
                let first = entries(&path.join("environments")).into_iter().skip(1).find(|entry| entry.is_dir());
                let environment = quoted(first.as_deref().unwrap_or(path));
                ("Tanka (Jsonnet)", format!("tk show --dangerous-allow-redirect {environment}"))
            }
            Self::KustomizePlugins => {
                let options = "--enable-alpha-plugins --enable-exec --enable-helm";
                ("a plugin of kustomize", format!("kustomize build {options} {}", quoted(path)))
            }
            Self::ArgoPlugin { application } => {
                ("a plugin of Argo CD", format!("argocd app manifests {}", quoted(Path::new(application))))
            }
        };
        let error = Error::input(format!("{} needs {tool}, and only kustomize and Helm are started", path.display()));
        NotRendered::OtherTool(error.hint(format!("pipe its output into `lint` or `run`: {command} | gauntlet lint -")))
    }
}

/// Returns the path itself and, if it is a directory, its entries that are not hidden.
fn entries(path: &Path) -> Vec<PathBuf> {
    let listed = gauntlet_machine::confinement::entries(path).into_iter().flatten();
    let mut entries: Vec<PathBuf> =
        listed.filter(|entry| !name(entry).starts_with('.')).chain([path.to_owned()]).collect();
    entries.sort();
    entries
}

fn name(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}

fn is_yaml(name: &str) -> bool {
    name.ends_with(".yaml") || name.ends_with(".yml")
}

fn quoted(path: &Path) -> String {
    let text = path.display().to_string();
    shlex::try_quote(&text).map_or_else(|_| "PATH".to_owned(), |word| word.into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tool_is_known_by_the_files_of_its_directory() {
        for (files, expected) in [
            (&["helmfile.yaml.gotmpl", "values.yaml"][..], Some(Tool::Helmfile)),
            (&["skaffold.yml"], Some(Tool::Skaffold)),
            (&["skaffold.yaml", "kustomization.yaml"], None),
            (&["main.jsonnet"], Some(Tool::Jsonnet)),
            (&["main.jsonnet", "spec.json"], Some(Tool::Tanka)),
            (&["dashboard.jsonnet", "web.yaml"], None),
            (&["skaffold-account.yaml"], None),
        ] {
            let directory = gauntlet_machine::confinement::grants::Scratch::new().unwrap();
            files.iter().for_each(|name| std::fs::write(directory.path().join(name), "").unwrap());
            assert_eq!(Tool::of(directory.path()), expected, "{files:?}");
        }
    }
}
