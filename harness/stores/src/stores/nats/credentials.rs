//! The credentials of NATS: users, tokens, nkeys and credentials files.

use crate::driver::credentials::CredentialRules;
use gauntlet_model::credentials::{Candidates, Credentials, is_nkey_seed};

pub struct Rules;

impl CredentialRules for Rules {
    fn names(&self) -> &'static [&'static str] {
        &["nats", "jetstream", "tls"]
    }

    fn stated(&self, text: &str) -> Candidates {
        let words = || text.split(|character: char| character.is_whitespace() || "\"',;[]{}=".contains(character));
        let seeds = words().filter(|word| is_nkey_seed(word));
        let seeds = seeds.map(|seed| if text.contains("BEGIN NATS USER JWT") { text } else { seed });
        let credential_sets = words().filter_map(token).chain(seeds);
        let patterns = words().filter(|word| word.ends_with(".>") && !word.starts_with('$'));
        Candidates {
            credential_sets: credential_sets
                .map(|token| Credentials { password: Some(token.to_owned()), ..Credentials::default() })
                .collect(),
            prefixes: patterns.map(|pattern| pattern.trim_end_matches('>').replace('*', "gauntlet")).collect(),
            identities: vec![],
        }
    }

    fn completed(&self, credentials: Credentials) -> Vec<Credentials> {
        vec![Credentials { database: None, ..credentials }]
    }
}

/// Extracts the token from a URL such as `nats://TOKEN@host`. NATS treats a user name without a password as a token.
fn token(url: &str) -> Option<&str> {
    let rest = url.strip_prefix("nats://").or_else(|| url.strip_prefix("tls://"))?;
    Some(rest.split_once('@')?.0).filter(|credentials| !credentials.contains(':'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_seeds_and_credentials_are_passwords_without_a_user() {
        let seed = format!("SU{}", "A".repeat(56));
        let file = format!("-----BEGIN NATS USER JWT-----\ney\n{seed}\n");
        for [text, expected] in [["nats://a:b@bus,tls://word@bus", "word"], [seed.as_str(); 2], [file.as_str(); 2]] {
            let passwords = Vec::from_iter(
                Rules.stated(text).credential_sets.into_iter().filter_map(|credentials| credentials.password),
            );
            assert_eq!(passwords, [expected]);
        }
    }

    #[test]
    fn only_patterns_that_allow_any_ending_give_a_prefix() {
        let found = Rules.stated(r#"publish: {allow: ["$JS.API.>", "shop.*.>", "one.*", ">"]}"#);
        assert_eq!(found.prefixes, ["shop.gauntlet."]);
    }
}
