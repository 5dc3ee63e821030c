//! The credentials of Redis and Sentinel: passwords, and the users of access control lists.

use super::recognition;
use crate::driver::credentials::{CliScripts, CredentialRules};
use gauntlet_manifests::container::Container;
use gauntlet_model::credentials::{Candidates, Credentials};

const PROGRAM: &str = r#""$(command -v redis-cli || command -v valkey-cli || command -v keydb-cli || echo redis-cli)""#;

pub struct Rules;

impl CredentialRules for Rules {
    fn names(&self) -> &'static [&'static str] {
        &["redis", "valkey", "keydb", "sentinel"]
    }

    fn password(&self, server: &Container<'_>) -> Option<String> {
        recognition::password(server)?.text
    }

    fn stated(&self, text: &str) -> Candidates {
        let mut found = Candidates::default();
        for line in text.lines().filter(|line| !line.trim_start().starts_with('#')) {
            add_line(line, &mut found);
        }
        found.credential_sets.retain(|credentials| {
            !credentials.password.as_ref().is_some_and(|password| password.is_empty() || password.starts_with('$'))
        });
        found
    }

    /// Gives a user without a password a dummy one. Such a user may be a `nopass` user, which accepts any password.
    fn completed(&self, credentials: Credentials) -> Vec<Credentials> {
        let password = credentials.password.clone().or_else(|| credentials.user.as_ref().map(|_| "any".to_owned()));
        vec![Credentials { password, database: None, ..credentials }]
    }

    fn cli(&self, credentials: &Credentials, port: u16) -> Option<CliScripts> {
        let password =
            if credentials.password.is_some() { r#"export REDISCLI_AUTH="$password""# } else { "unset REDISCLI_AUTH" };
        let user = if credentials.user.is_some() { r#"--user "$user""# } else { "" };
        let tls = match credentials.tls.as_ref().map(|tls| &tls.identity) {
            Some(Some(_)) => r#"--tls --insecure --cert "$certificate" --key "$key""#,
            Some(None) => "--tls --insecure",
            None => "",
        };
        // A server may listen only on its pod's address.
        let commands = ["127.0.0.1", r#""$(uname -n)""#].map(|host| {
            format!(r#"unset VALKEYCLI_AUTH; {password}; exec {PROGRAM} -h {host} -p {port} {user} {tls} "$@""#)
        });
        Some(CliScripts { commands: commands.into(), question: &["INFO", "server"], answer: "run_id:" })
    }
}

/// Extracts credentials from one line of a configuration file, of a script that writes one, or of a command.
fn add_line(line: &str, found: &mut Candidates) {
    let line = line.replace(r"\n", " ");
    let words: Vec<&str> = line.split_whitespace().map(|word| word.trim_matches(['"', '\'', '\\', ';'])).collect();
    let credentials = |user: Option<&str>, password: Option<&str>| Credentials {
        user: user.map(str::to_owned),
        password: password.map(str::to_owned),
        ..Credentials::default()
    };
    let mut user = None;
    for (index, (previous, &word)) in words.iter().zip(words.iter().skip(1)).enumerate() {
        match previous.trim_start_matches("--").to_ascii_lowercase().as_str() {
            "user" | "setuser" => user = Some(word),
            "requirepass" | "masterauth" | "primaryauth" | "sentinel-pass" => {
                found.credential_sets.push(credentials(None, Some(word)))
            }
            // The syntax is `auth-pass PRIMARY PASSWORD`, except in `SENTINEL SET`, where the password follows
            // directly.
            "auth-pass" => {
                found.credential_sets.push(credentials(None, Some(words.get(index + 2).copied().unwrap_or(word))))
            }
            "-a" if line.contains("-cli ") => found.credential_sets.push(credentials(user, Some(word))),
            _ if user.is_none() => {}
            _ if word == "nopass" || word.starts_with('#') => found.credential_sets.push(credentials(user, None)),
            _ if word.starts_with('>') => {
                found.credential_sets.push(credentials(user, Some(word.trim_start_matches('>'))))
            }
            _ => found.prefixes.extend(prefix(word)),
        }
    }
}

/// Derives a key prefix from an ACL rule such as `~orders:*`. The rule allows every key that starts with that prefix.
fn prefix(rule: &str) -> Option<String> {
    let pattern = rule.trim_start_matches("%RW").strip_prefix('~')?.strip_suffix('*')?;
    // A hash tag would put all keys into one slot.
    (!pattern.is_empty() && !pattern.contains(['[', '{', '\\'])).then(|| pattern.replace(['*', '?'], "g"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn users_and_their_patterns_are_read_from_files_scripts_and_arguments() {
        for (text, user, password, prefixes) in [
            ("user default off\nuser app on >word ~orders:* ~* +@all", Some("app"), Some("word"), &["orders:"][..]),
            ("echo 'user app on >word %R~a:* ~{b}:*' >> /acl", Some("app"), Some("word"), &[]),
            ("redis-server --user app on #5e88 ~shop:*:* --port 1", Some("app"), None, &["shop:g:"]),
            ("# requirepass old\nrequirepass \"word\"\nmasterauth $UNKNOWN", None, Some("word"), &[]),
            ("sentinel auth-pass orders word", None, Some("word"), &[]),
            ("redis-cli sentinel set orders auth-pass word", None, Some("word"), &[]),
        ] {
            let found = Rules.stated(text);
            let credential_sets: Vec<_> = found
                .credential_sets
                .iter()
                .map(|credentials| (credentials.user.as_deref(), credentials.password.as_deref()))
                .collect();
            assert_eq!(credential_sets, [(user, password)], "{text}");
            assert_eq!(found.prefixes, prefixes, "{text}");
        }
    }
}
