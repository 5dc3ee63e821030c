//! The files that Flux leaves out of a source. The rules have the syntax of `.gitignore`.
//!
//! Source: <https://fluxcd.io/flux/components/source/gitrepositories/#excluding-files>

use glob::{MatchOptions, Pattern};
use std::path::{Path, PathBuf};

/// Glob options under which `*` does not match a slash.
pub(crate) const BY_SEGMENT: MatchOptions =
    MatchOptions { case_sensitive: true, require_literal_separator: true, require_literal_leading_dot: false };

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Ignore(Vec<Rule>);

#[derive(Debug, Clone, PartialEq)]
struct Rule {
    directory: PathBuf,
    pattern: Pattern,
    is_for_directories: bool,
    excludes: bool,
}

impl Ignore {
    /// Adds the rules of a file in `directory`. As in Git, a malformed pattern matches nothing.
    pub(crate) fn add(&mut self, directory: &Path, rules: &str) {
        for line in rules.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let path = line.trim_start_matches('!').trim_end_matches('/');
            let path = if path.contains('/') { path.trim_start_matches('/').to_owned() } else { format!("**/{path}") };
            self.0.extend(Pattern::new(&path).map(|pattern| Rule {
                directory: directory.to_owned(),
                pattern,
                is_for_directories: line.ends_with('/'),
                excludes: !line.starts_with('!'),
            }));
        }
    }

    /// Whether the file is excluded. If several rules match the file or its parent directories, the last rule wins.
    pub fn excludes(&self, file: &Path) -> bool {
        let matches = |rule: &&Rule| {
            let paths = file.strip_prefix(&rule.directory).into_iter().flat_map(Path::ancestors);
            let mut paths = paths.skip(rule.is_for_directories.into()).filter(|path| path.file_name().is_some());
            paths.any(|path| rule.pattern.matches_path_with(path, BY_SEGMENT))
        };
        self.0.iter().rfind(matches).is_some_and(|rule| rule.excludes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_matching_rule_decides() {
        let mut ignore = Ignore::default();
        ignore.add(Path::new(""), "# all\n/*\n!/apps/\n*.md\ndrafts/");
        ignore.add(Path::new("apps/a"), "/old.yaml");
        for file in ["docs/a.yaml", "apps/a/b.md", "apps/drafts/a.yaml", "apps/a/old.yaml"] {
            assert!(ignore.excludes(Path::new(file)), "{file}");
        }
        for file in ["apps/a/new.yaml", "apps/b/old.yaml", "apps/drafts"] {
            assert!(!ignore.excludes(Path::new(file)), "{file}");
        }
    }
}
