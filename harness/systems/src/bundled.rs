//! The bundled systems are embedded in the binary. kustomize and Helm need real files, so each version of the systems
//! is unpacked once into the user's cache.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::path::{Path, PathBuf};

/// The path of each file below the directory of systems, and its size in bytes.
static FILES: &[(&str, usize)] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

/// The contents of [`FILES`], concatenated and compressed.
static CONTENTS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/contents.deflate"));

/// Writes the bundled systems below `cache` and returns their directory. Unchanged files are not rewritten, so that
/// concurrent processes do not interfere.
pub fn unpack(cache: &Path) -> io::Result<PathBuf> {
    let mut hasher = DefaultHasher::new();
    (FILES, CONTENTS).hash(&mut hasher);
    // The hash only names the directory: file contents are still compared.
    let directory = cache.join(format!("systems-{:016x}", hasher.finish()));
    let contents =
        miniz_oxide::inflate::decompress_to_vec(CONTENTS).map_err(|error| io::Error::other(error.to_string()))?;
    let mut rest = contents.as_slice();
    for (name, size) in FILES {
        let content = rest.split_off(..*size).ok_or(io::ErrorKind::UnexpectedEof)?;
        let path = directory.join(name);
        if std::fs::read(&path).is_ok_and(|found| found == content) {
            continue;
        }
        let parent = path.parent().unwrap_or(&directory);
        std::fs::create_dir_all(parent)?;
        // Rename atomically, so that a concurrent reader sees the whole file or none.
        let unfinished = path.with_extension(format!("{}.unfinished", std::process::id()));
        std::fs::write(&unfinished, content)?;
        std::fs::rename(&unfinished, &path)?;
    }
    Ok(directory)
}

/// Gauntlet's directory in the user's cache directory, or in `/var/cache` for a user without a home directory, such as
/// a service.
pub fn cache(variable: impl Fn(&str) -> Option<PathBuf>) -> PathBuf {
    let absolute_path_in = |name| variable(name).filter(|path| path.is_absolute());
    let user_cache = absolute_path_in("XDG_CACHE_HOME").or_else(|| Some(absolute_path_in("HOME")?.join(".cache")));
    user_cache.unwrap_or_else(|| PathBuf::from("/var/cache")).join("gauntlet")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unpacked_files_equal_their_sources() {
        let cache = tempfile::tempdir().unwrap();
        let directory = unpack(cache.path()).unwrap();
        let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../scenarios/systems");
        assert!(FILES.iter().any(|(name, _)| *name == "cordum/system.yaml"));
        for (name, _) in FILES {
            assert!(
                std::fs::read(directory.join(name)).unwrap() == std::fs::read(sources.join(name)).unwrap(),
                "{name}"
            );
        }
    }

    #[test]
    fn modified_cache_files_are_rewritten() {
        let cache = tempfile::tempdir().unwrap();
        let directory = unpack(cache.path()).unwrap();
        let contract = directory.join("cordum/system.yaml");
        let original = std::fs::read(&contract).unwrap();
        std::fs::write(&contract, "changed").unwrap();
        assert_eq!(unpack(cache.path()).unwrap(), directory);
        assert_eq!(std::fs::read(&contract).unwrap(), original);
    }

    #[test]
    fn the_cache_is_the_users_own() {
        let cache = |variables: &[(&str, &str)]| {
            cache(|name| variables.iter().find(|(key, _)| *key == name).map(|(_, value)| value.into()))
        };
        assert_eq!(cache(&[("XDG_CACHE_HOME", "/c"), ("HOME", "/h")]), Path::new("/c/gauntlet"));
        assert_eq!(cache(&[("XDG_CACHE_HOME", "relative"), ("HOME", "/h")]), Path::new("/h/.cache/gauntlet"));
        assert_eq!(cache(&[("HOME", "")]), Path::new("/var/cache/gauntlet"));
    }
}
