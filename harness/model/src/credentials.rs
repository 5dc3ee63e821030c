//! The credentials with which a client connects to a store, as the harness and the agent exchange them. `Debug` shows
//! no secret.

use serde::{Deserialize, Serialize};
use std::fmt;

/// The environment variable that passes [`ClientCredentials`] to the agent, and [`Granted::cli_input`] to a store's
/// command-line client.
pub const VARIABLE: &str = "GAUNTLET_CREDENTIALS";

/// One way to log in. The default is an anonymous connection without TLS.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Credentials {
    /// Where the credentials were found.
    pub origin: String,
    pub user: Option<String>,
    /// The password. If `user` is `None`, this is the default user's password. For NATS without a user, it is a token,
    /// the seed of an nkey, or a credentials file.
    pub password: Option<String>,
    pub database: Option<String>,
    /// The prefix of the keys or subjects that the user may write.
    pub prefix: String,
    /// For NATS: the prefix of the subjects on which the user may receive replies, if it is not the default.
    pub inbox: Option<String>,
    pub tls: Option<Tls>,
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the credentials from {}", self.origin)
    }
}

/// Whether a word has the form of the secret key of a NATS user.
pub fn is_nkey_seed(word: &str) -> bool {
    word.len() == 58
        && word.starts_with("SU")
        && word.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
}

/// TLS settings. Any server certificate is accepted, because the servers are the run's own pods and are also dialled by
/// IP address.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Tls {
    pub identity: Option<Identity>,
    /// For NATS: whether the TLS handshake comes before the server's `INFO` greeting, instead of after it.
    pub is_first: bool,
}

/// A client's certificate and its key, in PEM.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// Where the certificate was found.
    pub origin: String,
    pub certificate: String,
    pub key: String,
}

/// Logins, certificates and prefixes that may give access to a store. They are tried in combination, starting with the
/// most likely ones.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Candidates {
    pub credential_sets: Vec<Credentials>,
    pub identities: Vec<Identity>,
    /// The key or subject prefixes to which the server may restrict its users, taken from its permission patterns.
    pub prefixes: Vec<String>,
}

/// The result of trying the [`Candidates`] on a server: the credentials to which the server grants the most
/// permissions.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Granted {
    /// The credentials for reads and writes.
    pub client: Credentials,
    /// The credentials of the *observer*: the connection that only queries the server's status.
    pub observer: Credentials,
    /// Why the server refuses writes even with the `client` credentials.
    pub refusal: Option<String>,
    /// The secrets that the store's command-line client needs, but cannot find in the store's container, as one line of
    /// text.
    #[serde(skip)]
    pub cli_input: Option<String>,
}

impl fmt::Debug for Granted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.client, f)
    }
}

/// The credentials of one client of a store.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClientCredentials {
    pub client: Credentials,
    /// The credentials for querying the servers' status. Defaults to those of the client.
    pub observer: Option<Credentials>,
    /// The credentials for the servers that manage a failover, such as Sentinels.
    pub manager: Option<Credentials>,
}
