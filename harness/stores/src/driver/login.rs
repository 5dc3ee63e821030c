//! What a kind of store knows about its logins.

use gauntlet_core::login::{Candidates, Login};
use gauntlet_core::manifests::container::Container;

pub trait LoginRules: Sync {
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

    /// The logins that one may stand for which lacks a user or a database.
    fn completed(&self, login: Login) -> Vec<Login> {
        vec![login]
    }

    /// How a server is asked from its own container, if scenarios do that.
    fn cli(&self, _login: &Login, _port: u16) -> Option<CliScripts> {
        None
    }
}

/// Shell commands that pass their arguments on to a store's own client. They find the login in `$user`, `$password`
/// and `$database`, and the paths of its files in `$certificate` and `$key`.
pub struct CliScripts {
    /// The best first.
    pub commands: Vec<String>,
    /// Arguments with which a command that works prints `answer`.
    pub question: &'static [&'static str],
    pub answer: &'static str,
}
