//! The variables, arguments and files of one container, as text.

use gauntlet_manifests::container::Container;
use regex::{Captures, Regex};
use std::sync::LazyLock;

/// `$(cat FILE)`, `$(NAME)`, `${NAME}` or `$NAME`.
static REFERENCE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"\$(?:\((?:cat +|< *)"?([^ )"]+)"?\)|\(([[:word:]]+)\)|\{([[:word:]]+)[^}\n]*\}|([[:word:]]+))"#)
        .expect("it is valid")
});

/// The maximum length of a value that is substituted for a reference. Without a limit, repeated substitution could make
/// a text grow without bound.
const MAX_VALUE_BYTES: usize = 4096;

/// The maximum length of a file that is searched for credentials. Longer files usually hold data, such as dashboards,
/// and would take long to search.
const MAX_FILE_BYTES: usize = 200_000;

/// How a container is related to a store's server.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Relation {
    Server,
    /// The container is in the server's pod.
    Neighbour,
    /// The container's settings name a Service of the server.
    Caller,
    /// Any other container. It may call the server through a proxy or a Sentinel, or be another member of the store.
    #[default]
    Other,
}

/// The variables, arguments and files that one container is given. Does not derive `Debug`, since these contain
/// secrets.
#[derive(Clone, Default)]
pub struct Given {
    /// `WORKLOAD/CONTAINER`
    pub name: String,
    pub relation: Relation,
    pub variables: Vec<(String, String)>,
    pub arguments: Vec<String>,
    /// The path and the content of each file.
    pub files: Vec<(String, String)>,
}

impl Given {
    pub fn new(name: String, container: &Container<'_>) -> Self {
        let files = container.files().into_iter().filter_map(|(path, file)| Some((path, file.text?)));
        let files = files.filter(|(_, text)| text.len() <= MAX_FILE_BYTES).collect();
        let arguments = container.arguments().map(str::to_owned).collect();
        let mut given = Self { name, arguments, files, ..Self::default() };
        for (name, value) in container.variables() {
            let value = if value.contains("$(") { given.expanded(&value) } else { value };
            given.variables.retain(|(earlier, _)| *earlier != name);
            given.variables.push((name, value));
        }
        given
    }

    /// The container's variables, command line and files, each as a name and a text.
    pub fn texts(&self) -> Vec<(&str, String)> {
        let named = self.variables.iter().chain(&self.files).map(|(name, text)| (name.as_str(), text.clone()));
        named.chain([("arguments", self.arguments.join(" "))]).collect()
    }

    /// Substitutes the references to variables and files in `text`. Unknown references are left as they are.
    pub fn expanded(&self, text: &str) -> String {
        let value = |found: &Captures<'_>| {
            let name = found.iter().skip(1).flatten().next().map_or("", |capture| capture.as_str());
            let known = self.variables.iter().chain(&self.files).find(|(known, _)| known == name);
            let known = known.filter(|(_, value)| value.len() <= MAX_VALUE_BYTES);
            known.map_or(&found[0], |(_, value)| value.trim_end_matches('\n')).to_owned()
        };
        REFERENCE.replace_all(text, value).into_owned()
    }

    pub fn file(&self, path: &str) -> Option<&str> {
        self.files.iter().find(|(known, _)| known == path).map(|(_, text)| text.as_str())
    }

    /// The path of a file with this text.
    pub fn path_of(&self, text: &str) -> Option<&str> {
        let is_same = |other: &str| other.trim_end_matches('\n') == text.trim_end_matches('\n');
        self.files.iter().find(|(_, known)| is_same(known)).map(|(path, _)| path.as_str())
    }

    /// Whether a host name in the container's settings contains one of these DNS labels.
    pub fn mentions(&self, labels: &[&str]) -> bool {
        let is_separator = |character: char| !character.is_ascii_alphanumeric() && character != '-';
        self.texts().iter().any(|(_, text)| text.split(is_separator).any(|word| labels.contains(&word)))
    }

    /// Builds a container for tests from items of the form `NAME=VALUE`, `/PATH=TEXT`, or plain arguments.
    pub fn from_items(relation: Relation, items: &[&str]) -> Self {
        let mut given = Self { relation, ..Self::default() };
        for item in items {
            match item.split_once('=').filter(|_| !item.starts_with('-')) {
                Some((path, text)) if path.starts_with('/') => given.files.push((path.into(), text.into())),
                Some((name, value)) => given.variables.push((name.into(), value.into())),
                None => given.arguments.push((*item).to_owned()),
            }
        }
        given
    }
}
