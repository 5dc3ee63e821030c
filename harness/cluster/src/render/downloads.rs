//! Builds the error for a remote chart or kustomize base that cannot be fetched.

use super::NotRendered;
use gauntlet_findings::Error;
use gauntlet_machine::confinement::downloads::{VARIABLE, are_allowed};
use gauntlet_recording::Redactor;

/// Returns the error that says that `what` cannot be fetched. Credentials and tokens in URLs are removed from the
/// message.
pub(super) fn unavailable(what: &str, why: &str) -> NotRendered {
    let why = if are_allowed() { why } else { &format!("{VARIABLE}=never forbids it") };
    let message = without_credentials(&format!("{what} cannot be fetched: {why}"));
    NotRendered::Unavailable(Error::harness(Redactor::default().text(&message)))
}

fn without_credentials(text: &str) -> String {
    let parts = text.split("://").enumerate().map(|(at, part)| {
        let credentials = part.split(['/', ' ']).next().and_then(|authority| authority.rfind('@')).filter(|_| at > 0);
        credentials.map_or(part, |end| &part[end + 1..])
    });
    parts.collect::<Vec<&str>>().join("://")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_named_without_its_credentials() {
        let error = Error::from(unavailable("https://me:hunter2@example.com/a@b", "no"));
        assert!(error.message.starts_with("https://example.com/a@b cannot be fetched: "), "{error}");
        let error = Error::from(unavailable("https://example.com/a?ref=v1&token=hunter2", "no"));
        assert!(error.message.contains("ref=v1") && !error.message.contains("hunter2"), "{}", error.message);
    }
}
