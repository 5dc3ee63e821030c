//! Secrets in the user info of URLs.

use super::compiled;
use super::harmless;
use super::spans::{Span, shifted};
use regex::Regex;
use std::sync::LazyLock;

static URL: LazyLock<Regex> = LazyLock::new(|| compiled(r#"\b([a-zA-Z][a-zA-Z0-9+.-]*)://([^\s"'<>]+)"#));
/// The start of the next URL in a list.
static NEXT: LazyLock<Regex> = LazyLock::new(|| compiled(r"[,;|][a-zA-Z][a-zA-Z0-9+.-]*://"));
/// `user:password@tcp(host)`, the DSN format of Go drivers.
static DRIVER: LazyLock<Regex> = LazyLock::new(|| compiled(r#"\b[\w.-]+:([^\s"'<>]+)@(?:tcp|unix)\("#));

/// The secrets of all URLs of a line.
pub fn found(line: &str) -> Vec<Span> {
    let mut spans = Vec::new();
    let mut from = 0;
    while let Some(url) = URL.captures_at(line, from) {
        let scheme = url.get(1).map_or("", |part| part.as_str());
        let rest = url.get(2).map_or(0..0, |part| part.range());
        let end = NEXT.find(&line[rest.clone()]).map_or(rest.end, |next| rest.start + next.start());
        spans.extend(secret(scheme, &line[rest.start..end]).map(|span| shifted(&span, rest.start)));
        from = end.max(rest.start + 1);
    }
    let drivers = DRIVER.captures_iter(line).filter_map(|found| found.get(1)).map(|found| found.range());
    spans.extend(drivers);
    spans.retain(|span| !harmless::is_reference(&line[span.clone()]));
    spans
}

/// Finds the secret in `rest`, the part of a URL after `scheme://`. In `user:password@host`, it is the text between the
/// first colon and the last `@`. In `token@host`, it is everything before the `@`.
fn secret(scheme: &str, rest: &str) -> Option<Span> {
    let is_web = ["http", "https", "ws", "wss"].contains(&scheme.to_lowercase().as_str());
    let authority_end = rest.find(['/', '?', '#']).unwrap_or(rest.len());
    // Paths of non-web URLs contain no `@`, so an `@` after a slash means that the password contains a slash.
    let path_end = rest.find('?').unwrap_or(rest.len());
    let end = if is_web { rest[..authority_end].rfind('@') } else { rest[..path_end].rfind('@') };
    let end = end.or_else(|| rest.rfind('@').filter(|_| is_broken(&rest[..authority_end])))?;
    let colon = rest[..end].find(':').filter(|colon| !rest[..*colon].contains('@'));
    let span = match colon {
        Some(colon) => colon + 1..end,
        None => 0..rest[..authority_end].rfind('@')?,
    };
    (!span.is_empty()).then_some(span)
}

/// Whether an apparent `host:port` is invalid, because the port is not a number or the host is empty. This happens if a
/// password contains a slash: in `https://user:pa/ss@host`, the authority seems to be `user:pa`.
fn is_broken(authority: &str) -> bool {
    let Some((host, port)) = authority.split_once(':') else { return false };
    let is_port = (1..6).contains(&port.len()) && port.bytes().all(|byte| byte.is_ascii_digit());
    let is_ipv6 = host.starts_with('[');
    host.is_empty() || !(is_port || is_ipv6)
}
