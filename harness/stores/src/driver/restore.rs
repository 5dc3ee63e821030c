//! How a kind of store recognises dumps by their content, and restores them into an empty server.
//!
//! The agent reads and writes the data with its commands `seed`, `contents` and `inventory`.

use async_trait::async_trait;
use gauntlet_recording::dataset::Snapshot;
use gauntlet_recording::inventory::Inventory;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The contents of files, by their paths.
pub type Files = BTreeMap<String, Vec<u8>>;

/// What a server holds.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Contents {
    /// The test dataset in each database. A store without databases has a single entry with an empty name.
    pub datasets: BTreeMap<String, Snapshot>,
    /// The application's data.
    pub inventory: Inventory,
}

/// A backup that is restored into one server. It may consist of several files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dump {
    /// The path at which the backup Job left the dump.
    pub path: String,
    /// The dump's files, under the names that the restore expects. A name that ends with `/` is a directory, which only
    /// its owner may enter.
    pub files: Files,
}

impl Dump {
    /// Makes a separate dump of each file whose content satisfies `fits`. Within its dump, the file is renamed to
    /// `name`.
    pub fn of_each(files: &Files, name: &str, fits: impl Fn(&[u8]) -> bool) -> Vec<Self> {
        let found = files.iter().filter(|(_, bytes)| fits(bytes));
        found
            .map(|(path, content)| Self { path: path.clone(), files: [(name.to_owned(), content.clone())].into() })
            .collect()
    }
}

/// Whether one of the first lines of a file begins with one of these texts.
pub fn opens_with(bytes: &[u8], texts: &[&str]) -> bool {
    let head = String::from_utf8_lossy(&bytes[..bytes.len().min(4096)]);
    head.lines().any(|line| texts.iter().any(|text| line.starts_with(text)))
}

/// Whether one of the last lines of a file begins with one of these texts.
pub fn closes_with(bytes: &[u8], texts: &[&str]) -> bool {
    let mut tail = bytes.rsplit(|byte| *byte == b'\n').take(20);
    tail.any(|line| texts.iter().any(|text| line.starts_with(text.as_bytes())))
}

/// Runs a shell script, which may call the functions of `restore.sh`. An image need not have any program but `sh` and
/// those of its store, so the script must not use `awk`, `grep` or even `cat`.
///
/// # Errors
/// The script fails.
pub async fn run_script(server: &dyn EmptyServer, image: Image, script: &str) -> Result<(), NotRestored> {
    server.run(image, &["sh", "-c", &[include_str!("restore.sh"), script].concat()]).await
}

/// Why a dump was not restored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NotRestored {
    /// The dump is damaged, so that nobody could restore it.
    Damaged(String),
    /// The dump has rows for tables that it does not create.
    NeedsDefinitions(String),
    /// The dump may be valid, but Gauntlet does not know how to restore it.
    Unknown(String),
}

/// The exit code with which a script says that its dump is damaged.
pub const DAMAGED: i32 = 65;

/// The exit code with which a script says that its dump lacks the definitions of its tables.
pub const NEEDS_DEFINITIONS: i32 = 66;

/// A container of the pod in which a dump is restored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Image {
    Store,
    /// The backup Job's image, if that is another version of the store's image; otherwise the store's image.
    Job,
    Agent,
}

/// A pod without data, into which a dump is restored. Its containers share `/work`, and the dump's files are in
/// `/work/dump`. If a separate dump has the table definitions, its files are in `/work/dump/definitions`. `$EXTENSIONS`
/// lists the libraries that the store's real server has loaded, separated by commas.
#[async_trait]
pub trait EmptyServer: Sync {
    /// Runs a command once.
    async fn run(&self, image: Image, command: &[&str]) -> Result<(), NotRestored>;

    /// Waits for the pod's server to answer on loopback, and returns its contents.
    async fn contents(&self) -> Result<Contents, NotRestored>;
}

/// The database names that are known without querying a server.
#[derive(Debug, Clone, Copy)]
pub struct Databases<'a> {
    /// The database that the server's settings or the contract name.
    pub configured: &'a str,
    /// The database that every server has.
    pub built_in: &'a str,
}

#[async_trait]
pub trait Restores: Sync {
    /// Finds the dumps among `files`, which are already decompressed and unpacked.
    fn dumps(&self, files: &Files) -> Vec<Dump>;

    /// Whether a dump lacks its end, in a format whose client would take the end of the file for the end of the data.
    fn breaks_off(&self, _dump: &Dump) -> bool {
        false
    }

    /// Path suffixes of a running server's own data files that could be mistaken for dumps.
    fn live_files(&self) -> &'static [&'static str] {
        &[]
    }

    /// `None` if a server has no named databases.
    fn databases(&self) -> Option<Databases<'_>> {
        None
    }

    /// The names of the server's process, if a restore has to run as the same user.
    fn programs(&self) -> &'static [&'static str] {
        &[]
    }

    /// Whether backups need objects that only the application creates, such as streams. If so, the agent's `supply`
    /// command can create those objects in place of the application.
    fn supplies_parts(&self) -> bool {
        false
    }

    /// Whether a restore uses [`Image::Job`].
    fn needs_tools_of_job(&self) -> bool {
        false
    }

    /// The `command` or `args` that keep a container of the store's image running.
    fn container(&self) -> Value {
        // An image without `sleep` waits for input that never comes.
        json!({"command": ["sh", "-c", "command -v sleep > /dev/null && exec sleep 1200; read -r line"], "stdin": true})
    }

    /// The variables with which the agent reaches the server on loopback.
    fn variables(&self) -> &'static [(&'static str, &'static str)];

    /// Restores the dump, and reads it back.
    async fn restore(&self, server: &dyn EmptyServer) -> Result<Contents, NotRestored>;
}

#[cfg(test)]
mod tests {
    #[test]
    fn scripts_name_no_utility_that_an_image_may_lack() {
        let utilities =
            ["awk", "cat", "chmod", "cut", "find", "grep", "head", "id", "mkdir", "mv", "rm", "sed", "tail", "tr"];
        for script in [
            include_str!("restore.sh"),
            include_str!("../stores/mysql/restore.sh"),
            include_str!("../stores/postgres/restore.sh"),
            include_str!("../stores/redis/restore.sh"),
        ] {
            for line in script.lines().filter(|line| !line.trim_start().starts_with('#')) {
                assert!(!line.split([' ', '(', '|', ';']).any(|word| utilities.contains(&word)), "{line}");
            }
        }
    }
}
