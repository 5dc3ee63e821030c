//! How a client logs in to a store, as the harness and the agent tell each other. `Debug` shows no secret.

use serde::{Deserialize, Serialize};
use std::fmt;

/// The variable in which the agent gets its [`ClientCredentials`], and a store's `cli` its [`Granted::cli_input`].
pub const VARIABLE: &str = "GAUNTLET_CREDENTIALS";

/// One way to log in. The default is an anonymous connection without TLS.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Credentials {
    /// Where they were found.
    pub origin: String,
    pub user: Option<String>,
    /// Without a user it is the default user's password. For NATS it is then a token, the seed of an nkey, or a
    /// credentials file.
    pub password: Option<String>,
    pub database: Option<String>,
    /// What the keys or subjects that the user may write begin with.
    pub prefix: String,
    /// For NATS: what the subjects on which the user may get replies begin with, if that is not the usual one.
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

/// TLS that accepts any certificate of the server: its pods are the run's own, and are also dialled by their addresses.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Tls {
    pub identity: Option<Identity>,
    /// For NATS: the handshake comes before the server's greeting.
    pub is_first: bool,
}

/// A client's certificate and its key, in PEM.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// Where it was found.
    pub origin: String,
    pub certificate: String,
    pub key: String,
}

/// What may be combined into credentials that suffice, the most likely first.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Candidates {
    pub credential_sets: Vec<Credentials>,
    pub identities: Vec<Identity>,
    /// Beginnings of the patterns to which the server restricts its users.
    pub prefixes: Vec<String>,
}

/// The candidates with which a server allows the most.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Granted {
    /// For reads and writes.
    pub client: Credentials,
    /// For questions about the server.
    pub observer: Credentials,
    /// Why even `client` may not write.
    pub refusal: Option<String>,
    /// One line with the secrets that the store's `cli` needs and its container lacks.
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
    /// For questions about the servers; by default those of the client.
    pub observer: Option<Credentials>,
    /// For the servers that manage a failover.
    pub manager: Option<Credentials>,
}
