//! Lists the files in a container's writable layer and in its writable volumes.

use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use embedded_apimachinery::object;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The most files that are listed for one mount.
const MAX_FILES: usize = 5_000;

/// A file that is not empty.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrittenFile {
    /// Where the file's volume is mounted; `/` for the container's own file system.
    pub mount: String,
    /// The file's absolute path in the container.
    pub path: String,
    /// Whether the file has changed since the container was created.
    pub is_new: bool,
}

/// The files of the container that has this bundle and this writable layer.
pub(super) fn list(bundle: &Path, layer: PathBuf) -> io::Result<Vec<WrittenFile>> {
    let config = bundle.join("config.json");
    let spec: Value = serde_json::from_slice(&std::fs::read(&config)?)?;
    let is_writable =
        |mount: &&Value| mount["type"] == "bind" && object::list_at(mount, "/options").contains(&"rw".into());
    let volumes = object::list_at(&spec, "/mounts").iter().filter(is_writable);
    let volumes = volumes.map(|mount| (object::str_at(mount, "/destination"), object::str_at(mount, "/source").into()));
    let mut files = Vec::new();
    for (mount, directory) in volumes.chain([("/", layer)]) {
        files.extend(list_below(&directory, mount, &config)?);
    }
    Ok(files)
}

/// Lists the non-empty files below `directory`. A file counts as new if it was modified later than the file `since`.
/// Pods control the directory's content, so this uses `find`, which follows no symlinks and handles trees of any depth.
fn list_below(directory: &Path, mount: &str, since: &Path) -> io::Result<Vec<WrittenFile>> {
    // Check that the directory exists. The exit code of `find` cannot show that, because `find` also fails if a file
    // vanishes while it runs.
    directory.metadata()?;
    let mut find = Command::new("find");
    find.arg(directory).args(["-xdev", "-type", "f", "-size", "+0", "(", "-newer"]).arg(since);
    find.args(["-printf", r"new %P\0", "-o", "-printf", r"old %P\0", ")"]);
    let mut child = find.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
    let output = child.stdout.take().into_iter().flat_map(|output| BufReader::new(output).split(0));
    let entries: io::Result<Vec<Vec<u8>>> = output.take(MAX_FILES).collect();
    child.kill()?;
    child.wait()?;
    let file = |entry: &Vec<u8>| {
        let entry = String::from_utf8_lossy(entry);
        let (age, name) = entry.split_once(' ')?;
        let path = Path::new("/").join(mount).join(name).display().to_string();
        Some(WrittenFile { mount: mount.to_owned(), path, is_new: age == "new" })
    };
    Ok(entries?.iter().filter_map(file).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::fs::{self, File};
    use std::time::{Duration, SystemTime};

    #[test]
    fn files_are_listed_by_mount_without_links_and_read_only_volumes() {
        let bundle = tempfile::tempdir().unwrap();
        let at = |name: &str| bundle.path().join(name);
        let bind = |name: &str, access: &str| {
            let destination = format!("/{name}");
            json!({"type": "bind", "destination": destination, "source": at(name), "options": [access]})
        };
        let spec = json!({"mounts": [bind("claim", "rw"), bind("settings", "ro")]}).to_string();
        for (name, text, second) in [
            ("claim/seed", "x", 1),
            ("config.json", &spec, 2),
            ("layer/data/a b", "x", 3),
            ("layer/empty", "", 3),
            ("settings/file", "x", 3),
        ] {
            fs::create_dir_all(at(name).parent().unwrap()).unwrap();
            fs::write(at(name), text).unwrap();
            File::open(at(name)).unwrap().set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(second)).unwrap();
        }
        std::os::unix::fs::symlink(at("settings"), at("layer/link")).unwrap();
        let files = list(bundle.path(), at("layer")).unwrap();
        let files: Vec<_> = files.iter().map(|file| (&*file.mount, &*file.path, file.is_new)).collect();
        assert_eq!(files, [("/claim", "/claim/seed", false), ("/", "/data/a b", true)]);
    }
}
