//! Whether renderers may fetch charts and bases, and the error for one that cannot be had.

use super::NotRendered;
use gauntlet_core::{Error, Redactor};
use gauntlet_programs::source::upstream::VARIABLE;
use std::net::IpAddr;

/// A proxy that cannot exist, since nothing listens on port 0.
const NO_SERVER: &str = "http://127.0.0.1:0";

fn is_forbidden() -> bool {
    std::env::var(VARIABLE).is_ok_and(|value| value == "never")
}

/// The error for a chart or a base, which `what` names. Logins and tokens in addresses are left out.
pub(super) fn unavailable(what: &str, why: &str) -> NotRendered {
    let message = without_logins(&format!("{what} cannot be fetched: {why}"));
    NotRendered::Unavailable(Error::harness(Redactor::default().text(&message)))
}

/// Refuses to fetch `what` from another machine if downloads are turned off.
pub(super) fn check_allowed(what: &str, url: &str) -> Result<(), NotRendered> {
    match is_forbidden() && !is_on_loopback(url) {
        true => Err(unavailable(what, &format!("{VARIABLE}=never forbids it"))),
        false => Ok(()),
    }
}

/// The variables that keep Go's programs and git on loopback if downloads are turned off. They cover the addresses
/// that only a renderer learns: from a remote base, an index of charts or a redirect.
pub(super) fn environment() -> Vec<(&'static str, String)> {
    if !is_forbidden() {
        return vec![];
    }
    let proxies = ["HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"].map(|name| (name, NO_SERVER.to_owned()));
    let direct = ["NO_PROXY", "no_proxy"].map(|name| (name, "localhost,127.0.0.1,127.0.0.0/8,::1".to_owned()));
    let git = [
        ("GIT_ALLOW_PROTOCOL", "https:http".to_owned()),
        ("GIT_CONFIG_PARAMETERS", format!("'http.proxy={NO_SERVER}'")),
    ];
    proxies.into_iter().chain(direct).chain(git).collect()
}

fn is_on_loopback(url: &str) -> bool {
    let is_own = |host: &str| {
        host == "localhost" || host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok_and(|it| it.is_loopback())
    };
    url.trim_start_matches("git::").parse::<http::Uri>().is_ok_and(|url| url.host().is_some_and(is_own))
}

fn without_logins(text: &str) -> String {
    let parts = text.split("://").enumerate().map(|(at, part)| {
        let login = part.split(['/', ' ']).next().and_then(|authority| authority.rfind('@')).filter(|_| at > 0);
        login.map_or(part, |end| &part[end + 1..])
    });
    parts.collect::<Vec<&str>>().join("://")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repository_on_this_machine_is_no_download() {
        for (url, expected) in
            [("http://127.0.0.1:80/a", true), ("oci://localhost/a", true), ("http://localhost@example.com", false)]
        {
            assert_eq!(is_on_loopback(url), expected, "{url}");
        }
    }

    #[test]
    fn an_address_is_named_without_its_login() {
        let error = Error::from(unavailable("https://me:hunter2@example.com/a@b", "no"));
        assert_eq!(error.message, "https://example.com/a@b cannot be fetched: no");
        let error = Error::from(unavailable("https://example.com/a?ref=v1&token=hunter2", "no"));
        assert!(error.message.contains("ref=v1") && !error.message.contains("hunter2"), "{}", error.message);
    }
}
