//! How a kind of store recognises dumps by their content, and restores them into an empty server.
//!
//! Its agent has the commands `seed`, `contents` and `inventory`.

use async_trait::async_trait;
use gauntlet_core::dataset::Snapshot;
use gauntlet_core::inventory::Inventory;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The contents of files, by their paths.
pub type Files = BTreeMap<String, Vec<u8>>;

/// What a server holds.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Contents {
    /// The test dataset in each database. A kind without databases has one without a name.
    pub datasets: BTreeMap<String, Snapshot>,
    /// The application's data.
    pub inventory: Inventory,
}

/// What is restored into one server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dump {
    /// Where the job has left it.
    pub path: String,
    /// Under the names that the restore expects.
    pub files: Files,
}

impl Dump {
    /// A dump for each of the files that fit, in which that file has this name.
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

/// Why a dump was not restored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NotRestored {
    /// Nobody could restore it.
    Damaged(String),
    /// It has rows for tables that it does not create.
    NeedsDefinitions(String),
    /// With more knowledge it may be possible.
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
    /// The Job's, if it is another release of the store's; else the store's.
    Job,
    Agent,
}

/// A pod without data. Its containers share `/work`, and the files of the dump are in `/work/dump`. Those of a dump
/// with the definitions for it are in `/work/dump/definitions`. `$EXTENSIONS` has the libraries that the store's own
/// server has loaded, separated by commas.
#[async_trait]
pub trait EmptyServer: Sync {
    /// Runs a command once.
    async fn run(&self, image: Image, command: &[&str]) -> Result<(), NotRestored>;

    /// What the server on loopback holds. Waits for it to answer.
    async fn contents(&self) -> Result<Contents, NotRestored>;
}

/// The databases that are known without asking.
#[derive(Debug, Clone, Copy)]
pub struct Databases<'a> {
    /// The one that the server's settings or the contract name.
    pub configured: &'a str,
    /// The one that every server has.
    pub built_in: &'a str,
}

#[async_trait]
pub trait Restores: Sync {
    /// The dumps among files that are neither compressed nor archives.
    fn dumps(&self, files: &Files) -> Vec<Dump>;

    /// How the paths of a running server's own files end, if they look like dumps.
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

    /// Whether a backup names parts that only the application creates, and the agent's `supply` can do so instead.
    fn supplies_parts(&self) -> bool {
        false
    }

    /// Whether a restore uses [`Image::Job`].
    fn needs_tools_of_job(&self) -> bool {
        false
    }

    /// The `command` or `args` that keep a container of the store's image running.
    fn container(&self) -> Value {
        json!({"command": ["sleep", "1200"]})
    }

    /// The variables with which the agent reaches the server on loopback.
    fn variables(&self) -> &'static [(&'static str, &'static str)];

    /// Restores the dump, and reads it back.
    async fn restore(&self, server: &dyn EmptyServer) -> Result<Contents, NotRestored>;
}
