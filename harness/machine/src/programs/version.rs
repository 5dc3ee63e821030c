//! Asks programs for their versions, and parses the answers.

use std::path::Path;
use std::time::Duration;

/// How long a program may take to print its version.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The first line that a program prints about its version; `None` if it cannot be run or prints nothing.
pub async fn reported(program: &Path) -> Option<String> {
    let arguments: &[&str] = match program.file_name()?.to_str()? {
        "busybox" => &["--help"],
        "helm" => &["version", "--short"],
        "kubectl" => &["version", "--client"],
        "kyverno" | "traefik" => &["version"],
        _ => &["--version"],
    };
    let mut command = tokio::process::Command::new(program);
    // etcd 3.4 refuses to run on Arm without this variable.
    command.args(arguments).env("ETCD_UNSUPPORTED_ARCH", "arm64").kill_on_drop(true);
    let output = tokio::time::timeout(TIMEOUT, command.output()).await.ok()?.ok()?;
    let text = String::from_utf8_lossy(&output.stdout);
    // Midnight Commander is also called `mc`, like MinIO's client.
    if text.contains("Midnight Commander") {
        return None;
    }
    let mut lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    lines.clone().find(|line| line.contains('.')).or_else(|| lines.next()).map(str::to_owned)
}

/// Major and minor of the first version in a text.
pub fn numbers(text: &str) -> Option<(u32, u32)> {
    let mut numbers = first(text)?.split('.').map(|number| number.parse().ok());
    Some((numbers.next()??, numbers.next()??))
}

/// The first version in a text.
pub fn first(text: &str) -> Option<&str> {
    let is_number = |number: &str| number.parse::<u32>().is_ok();
    let words = text.split(|c: char| !c.is_ascii_digit() && c != '.').map(|word| word.trim_end_matches('.'));
    words.into_iter().find(|word| word.contains('.') && word.split('.').take(2).all(is_number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_number_with_a_dot_is_the_version() {
        for (text, expected) in [
            ("Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0", Some("7.0.15")),
            ("nats-server: v2.12.8", Some("2.12.8")),
            ("psql (PostgreSQL) 15.18 (Debian 15.18-0+deb12u1)", Some("15.18")),
            ("version 7.", None),
        ] {
            assert_eq!(first(text), expected, "{text}");
        }
        assert_eq!(numbers("v2.12.8"), Some((2, 12)));
    }
}
