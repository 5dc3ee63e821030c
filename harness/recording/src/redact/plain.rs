//! Detects plaintext secrets in manifests, for `gauntlet lint`. These tests are stricter than those for redaction,
//! because a false match here is reported to the user. Paths, references, code and names such as `SORT_KEY` are
//! therefore excluded.

use super::{harmless, names, sentences, shape, url};

/// Whether a name is a key of one of the system's own Secrets.
pub type IsKey<'a> = &'a dyn Fn(&str) -> bool;

/// Whether a variable has a plaintext secret as its value. This is also used for ConfigMap entries, which may become
/// variables.
pub fn is_in_variable(name: &str, value: &str, is_key: IsKey<'_>) -> bool {
    // Sort keys and partition keys are not secrets.
    let is_other_key =
        !names::is_certainly_secret(name) && name.to_lowercase().ends_with("key") && !sentences::is_random(value);
    let has_secret_name = is_key(name) || (names::is_secret_variable(name) && !is_other_key);
    // A key/value connection string: `host=db password=…`.
    let is_secret_connection =
        || names::is_connection(name, value) && !value.contains("://") && !shape::values(value).is_empty();
    (has_secret_name && is_literal(value)) || has_password(value) || is_secret_connection()
}

/// Whether a command line has a secret among its words.
pub fn is_in_arguments(argv: &[&str], is_key: IsKey<'_>) -> bool {
    let command = names::Command::from_line(argv);
    let is_flag_with_secret = |pair: &[&str]| {
        // If a two-character flag (`-a` or `-p`) announces a secret for this program, its value is certainly a
        // password.
        command.announces_secret(pair[0]) && is_secret_value(pair[0], pair[1], pair[0].len() == 2)
    };
    argv.windows(2).any(is_flag_with_secret) || argv.iter().any(|word| is_in_text(word, is_key))
}

/// Whether a file or a script has a secret in one of its lines.
pub fn is_in_text(text: &str, is_key: IsKey<'_>) -> bool {
    let mut lines = text.lines().map(str::trim).filter(|line| !line.starts_with('#'));
    text.contains("PRIVATE KEY-----") || lines.any(|line| is_in_line(line, is_key))
}

fn is_in_line(line: &str, is_key: IsKey<'_>) -> bool {
    let bare = |text: &str| text.trim().trim_end_matches([',', ';']).trim_matches(['"', '\'']).to_owned();
    let assigns_secret = line.split_once([':', '=']).is_some_and(|(name, value)| {
        let name = bare(name.trim_start_matches("- ").trim_start_matches("export "));
        let value = bare(value);
        let is_secret_key = is_key(&name);
        (is_secret_key || names::is_certainly_secret(&name)) && is_secret_value(&name, &value, is_secret_key)
    });
    let mut words = line.split_whitespace();
    let is_directive = matches!(words.next(), Some("requirepass" | "masterauth"));
    assigns_secret || has_password(line) || (is_directive && words.next().is_some_and(|word| is_word(&bare(word))))
}

/// Whether `value`, which is assigned to `name`, is a secret. The value must look random, unless `is_certain` is set or
/// the name contains `pass`.
fn is_secret_value(name: &str, value: &str, is_certain: bool) -> bool {
    let is_certain = is_certain || name.to_lowercase().contains("pass");
    is_word(value) && (is_certain || sentences::is_random(value))
}

/// Whether the value is a literal rather than a code expression.
fn is_word(value: &str) -> bool {
    is_literal(value) && !value.contains([' ', '(', '[', '{', '<', '.'])
}

/// Whether the value is neither a reference, a file path nor a word such as `disabled`.
fn is_literal(value: &str) -> bool {
    let is_path = value.starts_with('/') && !value.contains(['+', '=']);
    !harmless::is_harmless(value) && !is_path && !value.contains('$')
}

/// Whether a URL contains a password. A user name alone does not count.
fn has_password(text: &str) -> bool {
    let mut passwords = url::found(text).into_iter().filter(|span| text[..span.start].ends_with(':'));
    passwords.any(|span| !text[span].contains('$'))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_key(name: &str) -> bool {
        name == "SHOP_ENTRY"
    }

    #[test]
    fn variables_hold_secrets_by_their_names_and_their_values() {
        for (name, value, expected) in [
            ("API_KEY", "only-for-tests", true),
            ("DB_PASSWORD", "changeme", true),
            ("SHOP_ENTRY", "opensesame", true),
            ("DB_PASSWORD", "$(OTHER)", false),
            ("DB_PASSWORD", "", false),
            ("DB_PASSWORD_FILE", "/run/secrets/db", false),
            ("REDIS_TLS_KEY", "/etc/tls/tls.key", false),
            ("SORT_KEY", "price", false),
            ("REDIS_URL", "rediss://redis:6379", false),
            ("REDIS_URL", "rediss://:opensesame@redis:6379", true),
            ("DATABASE_URL", "postgres://app@db/shop", false),
            ("DATABASE_URL", "postgres://app:$(PASSWORD)@db/shop", false),
            ("DATABASE_URL", "postgres://$(USER):$(PASSWORD)@db/shop", false),
            ("LEVEL", "debug", false),
        ] {
            assert_eq!(is_in_variable(name, value, &is_key), expected, "{name}={value}");
        }
    }

    #[test]
    fn command_lines_hold_secrets_after_flags_and_in_scripts() {
        for (words, expected) in [
            (&["redis-server", "--requirepass", "opensesame"][..], true),
            (&["redis-server", "--requirepass", "$(REDIS_PASSWORD)"], false),
            (&["redis-cli", "-a", "opensesame", "PING"], true),
            (&["etcd", "--initial-cluster-token=shop"], false),
            (&["web", "--password=changeme"], true),
            (&["sh", "-c", "export SHOP_ENTRY=opensesame\nexec web"], true),
            (&["sh", "-c", "TOKEN=$(cat /run/token) exec web"], false),
        ] {
            assert_eq!(is_in_arguments(words, &is_key), expected, "{words:?}");
        }
    }

    #[test]
    fn files_hold_secrets_in_their_lines() {
        for (text, expected) in [
            ("port 6379\nrequirepass opensesame\n", true),
            ("port 6379\n# requirepass opensesame\n", false),
            ("echo \"requirepass $REDIS_PASSWORD\"\n", false),
            ("db:\n  password: \"changeme\"\n", true),
            ("db:\n  password: ${DB_PASSWORD}\n", false),
            ("    token = file.read()\n", false),
            ("-----BEGIN PRIVATE KEY-----\nMIIE\n", true),
            ("url: nats://app:opensesame@nats:4222\n", true),
        ] {
            assert_eq!(is_in_text(text, &is_key), expected, "{text}");
        }
    }
}
