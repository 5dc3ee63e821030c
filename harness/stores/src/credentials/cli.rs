//! Builds the command that queries a server from inside its own container. No secret appears in the arguments: the
//! container reads the secrets that it already has, and gets the others on stdin.

use super::given::Given;
use gauntlet_model::credentials::{Credentials, Identity, VARIABLE};

/// A script that passes a certificate and its key to the command through pipes. It is used if the container does not
/// already have them as files. Temporary files would not work, since the container may have no writable directory.
const PIPED: &str = r#"certificate=/proc/self/fd/3 key=/proc/self/fd/0
printf %b "$certificate_text" | { printf %b "$key_text" | ask "$@"; } 3<&0"#;

/// A command that queries a server from inside its container.
pub struct Cli {
    pub command_line: Vec<String>,
    /// The value that the command needs in [`VARIABLE`].
    pub input: Option<String>,
}

/// Wraps `command`, one of the [`CliScripts`](crate::driver::credentials::CliScripts), in a shell script that sets the
/// variables for these credentials.
pub(super) fn new(command: &str, credentials: &Credentials, server: &Given) -> Cli {
    let [user, database] =
        [&credentials.user, &credentials.database].map(|value| quoted(value.as_deref().unwrap_or_default()));
    let mut lines = vec![format!("# asks {}", server.name), format!("user={user} database={database}")];
    let mut input = Vec::new();
    let password = credentials.password.as_deref().unwrap_or_default();
    match reference(password, server) {
        Some(word) => lines.push(format!("password={word}")),
        None => input.push(format!("password={}", quoted(password))),
    }
    let mut call = r#"ask "$@""#;
    if let Some(Identity { certificate, key, .. }) = credentials.tls.as_ref().and_then(|tls| tls.identity.as_ref()) {
        if let Some((certificate, key)) = server.path_of(certificate).zip(server.path_of(key)) {
            lines.push(format!("certificate={} key={}", quoted(certificate), quoted(key)));
        } else {
            let [certificate, key] = [certificate, key].map(|text| quoted(&text.replace('\n', r"\n")));
            input.push(format!("certificate_text={certificate} key_text={key}"));
            call = PIPED;
        }
    }
    lines.extend([format!(r#"eval "${VARIABLE}""#), format!("ask() {{ {command}; }}"), call.to_owned()]);
    Cli {
        command_line: ["sh", "-c", &lines.join("\n"), "sh"].map(str::to_owned).into(),
        input: (!input.is_empty()).then(|| input.join(" ")),
    }
}

/// A shell expression that yields `value` inside the server's container, if the container already has that value.
fn reference(value: &str, server: &Given) -> Option<String> {
    if value.is_empty() {
        return Some(String::new());
    }
    let is_identifier =
        |name: &str| name.chars().all(|character| character.is_ascii_alphanumeric() || character == '_');
    let variable = server.variables.iter().find(|(name, known)| known == value && is_identifier(name));
    let from_file = || server.path_of(value).map(|path| format!("$(cat {})", quoted(path)));
    variable.map(|(name, _)| format!("${name}")).or_else(from_file)
}

fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::super::given::Relation;
    use super::*;
    use gauntlet_model::credentials::Tls;
    use std::process::Command;

    #[test]
    fn a_command_gets_its_secrets_without_naming_them() {
        let identity = Identity { origin: String::new(), certificate: "a\nb\n".into(), key: "sesame\n".into() };
        let tls = Some(Tls { identity: Some(identity), is_first: false });
        let credentials = Credentials { password: Some("it's $sesame".into()), tls, ..Credentials::default() };
        for items in [&["WORD=it's $sesame"][..], &[]] {
            let server = Given::from_items(Relation::Server, items);
            let cli = new(r#"echo "$password" "$@"; cat "$certificate" "$key""#, &credentials, &server);
            assert!(!cli.command_line.concat().contains("sesame"));
            let mut command = Command::new(&cli.command_line[0]);
            command.args(&cli.command_line[1..]).arg("PING").envs(server.variables).env(VARIABLE, cli.input.unwrap());
            let printed = String::from_utf8(command.output().unwrap().stdout).unwrap();
            assert_eq!(printed, "it's $sesame PING\na\nb\nsesame\n");
        }
    }
}
