//! Names and flags that indicate a secret value. They find secrets in logs, and plain-text secrets for `lint`. A
//! setting needs no such name to be withheld: there, the name only overrules a value that looks harmless.

use super::compiled;
use regex::Regex;
use std::sync::LazyLock;

macro_rules! sure {
    () => {
        r"passw(?:or)?d|passphrase|pwd|secret|token|api[_-]?key|access[_-]?key|account[_-]?key|private[_-]?key|credentials?|cookie[_-]?salt|requirepass|masterauth|(?-i:PGPASS)|[a-z0-9][_.-](?:pass|pw|creds)"
    };
}

/// Name fragments that indicate a secret value. Some are ambiguous: a key may be a sort key.
pub const NAMES: &str = concat!(
    sure!(),
    r"|(?:routing|service|integration|license)_key|(?-i:[A-Z0-9]_(?:KEY|PASS|AUTH|CREDS?|SALT|PW)|[a-z0-9]Pass)"
);

/// Suffixes that may follow a secret-like name, as in `passwordHash` or `TOKEN_2`. `Name` is not among them, because
/// `secretName` holds no secret.
pub const ENDS: &str = r"(?:[_-]?(?:value|key|id|data|hash|[0-9]+))?";

/// Flags whose next word is a secret.
pub const FLAGS: &str = r"passw(?:or)?d|pass|passphrase|secret|token|api-?key|auth";

static NAME: LazyLock<Regex> = LazyLock::new(|| compiled(&format!(r"(?i)^[\w./-]*(?:{NAMES}){ENDS}(?:\.txt)?$")));
static SURE: LazyLock<Regex> = LazyLock::new(|| compiled(&format!(r"(?i)^[\w./-]*(?:{}){ENDS}(?:\.txt)?$", sure!())));
static VARIABLE: LazyLock<Regex> = LazyLock::new(|| {
    compiled(
        r"(?i)(?:^|[_./-])(?:key|pass|auth|pwd|pw|creds?|salt)(?:\.txt)?$|^pgpass$|^(?:proxy-)?authorization$|^cookie$",
    )
});
static CONNECTION: LazyLock<Regex> =
    LazyLock::new(|| compiled(r"(?i)(?:^|[_./-])(?:dsn|conn(?:ection)?[_-]?str(?:ing)?)$"));
static FLAG: LazyLock<Regex> =
    LazyLock::new(|| compiled(&format!(r"(?i)^(?:--?[\w-]*(?:{FLAGS})|requirepass|masterauth)$")));

/// Whether values under this name are secrets.
pub fn is_secret_name(name: &str) -> bool {
    NAME.is_match(name)
}

/// Whether the name unambiguously denotes a secret.
pub fn is_certainly_secret(name: &str) -> bool {
    SURE.is_match(name)
}

/// Whether a variable or a header of this name holds a secret.
pub fn is_secret_variable(name: &str) -> bool {
    NAME.is_match(name) || VARIABLE.is_match(name)
}

/// Whether a setting is a connection string that may contain a password, judging by a name such as `DB_DSN`. A URL
/// without user info does not count.
pub fn is_connection(name: &str, value: &str) -> bool {
    let is_plain_address = value.contains("://") && !value.contains('@');
    CONNECTION.is_match(name) && !value.is_empty() && !is_plain_address
}

/// The programs on a command line, which determine which of its arguments are secrets.
#[derive(Debug, Clone, Copy)]
pub struct Command {
    redis: bool,
    curl: bool,
    mongo: bool,
}

impl Command {
    pub fn from_line(line: &[&str]) -> Self {
        let runs = |programs: &[&str]| {
            line.iter().any(|word| word.rsplit('/').next().is_some_and(|program| programs.contains(&program)))
        };
        Self {
            redis: runs(&["redis-cli"]),
            curl: runs(&["curl"]),
            mongo: runs(&["mongo", "mongosh", "mongodump", "mongorestore", "mongoexport", "mongoimport", "mongostat"]),
        }
    }

    /// Whether the argument that follows `word` is a secret, as after `--password`.
    pub fn announces_secret(self, word: &str) -> bool {
        let is_flag = FLAG.is_match(word) && !word.starts_with("--no-");
        let is_short = (self.redis && word == "-a") || (self.mongo && word == "-p");
        is_flag || is_short || (self.curl && ["-u", "--user"].contains(&word))
    }
}
