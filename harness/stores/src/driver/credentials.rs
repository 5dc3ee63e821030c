//! What a kind of store knows about its credentials.

use gauntlet_core::credentials::{Candidates, Credentials};
use gauntlet_core::manifests::container::Container;

pub trait CredentialRules: Sync {
    /// What the schemes of its URLs, or a word in the names of its clients' settings, begin with.
    fn names(&self) -> &'static [&'static str];

    /// The password with which images set a server up.
    fn password(&self, _server: &Container<'_>) -> Option<String> {
        None
    }

    /// The users and the patterns that a text has in this kind's own syntax.
    fn stated(&self, _text: &str) -> Candidates {
        Candidates::default()
    }

    /// The complete credentials that may be meant by those which lack a user or a database.
    fn completed(&self, credentials: Credentials) -> Vec<Credentials> {
        vec![credentials]
    }

    /// How a server is asked from its own container, if scenarios do that.
    fn cli(&self, _credentials: &Credentials, _port: u16) -> Option<CliScripts> {
        None
    }
}

/// Shell commands that pass their arguments on to a store's own client. They find the credentials in `$user`,
/// `$password` and `$database`, and the paths of its files in `$certificate` and `$key`.
pub struct CliScripts {
    /// The best first.
    pub commands: Vec<String>,
    /// Arguments with which a command that works prints `answer`.
    pub question: &'static [&'static str],
    pub answer: &'static str,
}
