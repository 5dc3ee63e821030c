//! Tells the user what was withheld from the input, and which option allows it.

use crate::confinement::ignored::Unknown;
use crate::programs::notice::notice;
use crate::programs::packages::install_command;
use gauntlet_findings::Error;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::fmt::Display;
use std::path::{Path, PathBuf};

/// The number of left-out paths that are named.
const NAMED_AT_MOST: usize = 10;

/// Why input may not read a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Withheld {
    /// No grant covers the path, or it is in a `.git`.
    Outside,
    /// Git ignores this path, which is the path in question or a directory above it.
    Ignored(PathBuf),
    /// The path is in a checkout whose ignored files are not known.
    Unknown { checkout: PathBuf, why: Unknown },
}

impl Withheld {
    /// The error for reading the path that the input calls `name`.
    pub fn error(&self, name: impl Display) -> Error {
        let unreadable = |why: &str| Error::input(format!("cannot read {name}: {why}"));
        match self {
            Self::Outside => unreadable("it leads outside of the repository, or into .git").hint(
                "if you trust the input, allow its real path with --allow-read; without .git, the working directory is the top",
            ),
            Self::Ignored(path) => unreadable(&format!("it is withheld because git ignores {}", shown(path)))
                .hint(format!("if you trust the input, pass --allow-read {}", shown(path))),
            Self::Unknown { checkout, why } => {
                let mut error = unreadable(&format!("files that git ignores are withheld, and {why}"));
                if *why == Unknown::NoGit {
                    error = error.hint(install_command(&["git"]));
                }
                error.hint(format!("if you trust the input, pass --allow-read {}", shown(checkout)))
            }
        }
    }
}

/// Says that an ignored path is left out of a directory that is read as a whole. Each path is named once.
pub(crate) fn announce(ignored: &Path) {
    static ANNOUNCED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());
    // Tools put a `.gitignore` into the directories of their own output, as Gauntlet does for its reports.
    let is_output = ignored.join(".gitignore").exists();
    let mut announced = ANNOUNCED.lock();
    if is_output || !announced.insert(ignored.to_owned()) {
        return;
    }
    let path = shown(ignored);
    if announced.len() <= NAMED_AT_MOST {
        notice(format!("note: {path} is withheld because git ignores it; --allow-read {path} allows it"));
    } else if announced.len() == NAMED_AT_MOST + 1 {
        notice("note: more files are withheld; `git status --ignored` lists them");
    }
}

/// The path relative to the working directory, if it is below it.
fn shown(path: &Path) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    match path.strip_prefix(here) {
        Ok(relative) if relative.as_os_str().is_empty() => ".".to_owned(),
        Ok(relative) => relative.display().to_string(),
        Err(_) => path.display().to_string(),
    }
}
