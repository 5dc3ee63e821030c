//! The rules by which credentials are found and used for each kind of store.

use gauntlet_manifests::container::Container;
use gauntlet_model::credentials::{Candidates, Credentials};

pub trait CredentialRules: Sync {
    /// Prefixes, such as `redis`, that show that a URL or a setting belongs to this kind of store. They are matched
    /// against the URL's scheme and against the words of the setting's name.
    fn names(&self) -> &'static [&'static str];

    /// The password with which the server's image initializes the server.
    fn password(&self, _server: &Container<'_>) -> Option<String> {
        None
    }

    /// Extracts users and key patterns from a text in this store's own configuration syntax.
    fn stated(&self, _text: &str) -> Candidates {
        Candidates::default()
    }

    /// Fills in a missing user or database, and returns each plausible combination.
    fn completed(&self, credentials: Credentials) -> Vec<Credentials> {
        vec![credentials]
    }

    /// The commands that query a server from inside its own container; `None` if no scenario needs them.
    fn cli(&self, _credentials: &Credentials, _port: u16) -> Option<CliScripts> {
        None
    }
}

/// Shell commands that pass their arguments on to a store's command-line client, such as `psql`. The commands read the
/// credentials from `$user`, `$password` and `$database`, and the paths of the TLS files from `$certificate` and
/// `$key`.
pub struct CliScripts {
    /// The commands, in order of preference.
    pub commands: Vec<String>,
    /// The arguments of a test query. A command works if it prints `answer` for them.
    pub question: &'static [&'static str],
    pub answer: &'static str,
}
