//! Chooses HTTP proxies from environment variables such as `HTTPS_PROXY`. Requests to this machine never use a proxy.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use http::Uri;
use hyper_util::client::proxy::matcher::Matcher;
use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, percent_encode};

/// Each pair lists the variable that takes precedence first.
const HTTPS: [&str; 2] = ["HTTPS_PROXY", "https_proxy"];
const HTTP: [&str; 2] = ["HTTP_PROXY", "http_proxy"];
const ALL: [&str; 2] = ["ALL_PROXY", "all_proxy"];
const EXCEPTIONS: [&str; 2] = ["NO_PROXY", "no_proxy"];

/// The names of this machine. 127.0.0.1 is listed by itself because not every program understands ranges, and `0.0.0.0`
/// because kind may write it into a kubeconfig.
const THIS_MACHINE: [&str; 5] = ["localhost", "127.0.0.1", "127.0.0.0/8", "::1", "0.0.0.0"];

/// The proxy variables that are set and not empty. The type does not implement `Debug`, because the values may contain
/// passwords.
#[derive(Clone)]
pub struct Proxies(Arc<BTreeMap<&'static str, String>>);

impl Proxies {
    pub fn from_environment() -> Self {
        Self::from_variables(|name| std::env::var(name).ok())
    }

    fn from_variables(value: impl Fn(&str) -> Option<String>) -> Self {
        let names = [HTTPS, HTTP, ALL, EXCEPTIONS].into_iter().flatten();
        Self(Arc::new(names.filter_map(|name| Some((name, value(name).filter(|text| !text.is_empty())?))).collect()))
    }

    /// The proxy for a pull or a download, with its credentials.
    pub fn for_url(&self, url: &str) -> Option<Uri> {
        self.choose(&url.parse().ok()?, &ALL)
    }

    /// The proxy for an API server. Like kubectl and Helm, it ignores `ALL_PROXY`.
    pub fn for_cluster(&self, server: &Uri) -> Option<Uri> {
        self.choose(server, &[])
    }

    /// Returns the names of the variables that are ignored because their value is not a URL.
    pub fn invalid(&self) -> impl Iterator<Item = &'static str> {
        self.urls().filter(|(_, url)| url.is_none()).map(|(name, _)| name)
    }

    /// The proxy variables in a form that other libraries and programs accept, with this machine added to `NO_PROXY`. A
    /// variable whose value is `None` has no effect.
    pub fn normalised(&self) -> Vec<(&'static str, Option<String>)> {
        let exceptions = self.exceptions();
        let is_off = exceptions.contains(&"*");
        let urls = self.urls().map(|(name, url)| (name, url.filter(|_| !is_off).map(|url| url.to_string())));
        let list = if is_off { "*".to_owned() } else { exceptions.join(",") };
        let lists = EXCEPTIONS.into_iter().filter(|_| !self.0.is_empty()).map(|name| (name, Some(list.clone())));
        urls.chain(lists).collect()
    }

    fn urls(&self) -> impl Iterator<Item = (&'static str, Option<Uri>)> {
        self.0.iter().filter(|(name, _)| !EXCEPTIONS.contains(name)).map(|(name, value)| (*name, proxy_url(value)))
    }

    fn choose(&self, url: &Uri, fallback: &[&str]) -> Option<Uri> {
        let (names, usual_port) = if url.scheme_str() == Some("http") { (HTTP, 80) } else { (HTTPS, 443) };
        let proxy = names.iter().chain(fallback).find_map(|name| proxy_url(self.0.get(name)?))?;
        // Rewrite the `NO_PROXY` entries for `Matcher`, which supports neither ports nor a leading `*.`, and does not
        // apply `*` to IP addresses.
        let port = format!(":{}", url.port_u16().unwrap_or(usual_port));
        let hosts = self.exceptions().into_iter().map(|entry| match entry {
            "*" => "*,0.0.0.0/0,::/0",
            _ => entry.strip_suffix(&port).unwrap_or(entry).trim_matches(['*', '[', ']']),
        });
        let matcher = Matcher::builder().all(proxy.to_string()).no(hosts.collect::<Vec<_>>().join(",")).build();
        matcher.intercept(url).map(|_| proxy)
    }

    /// The hosts that bypass the proxy. Combines `NO_PROXY` and `no_proxy`, since programs differ in which one they
    /// read.
    fn exceptions(&self) -> Vec<&str> {
        let lists = EXCEPTIONS.iter().filter_map(|name| self.0.get(name));
        let entries = lists.flat_map(|list| list.split([',', ';', ' ', '\t', '\n']));
        let mut kept = Vec::new();
        for entry in entries.filter(|entry| is_exception(entry)).chain(THIS_MACHINE) {
            if !kept.contains(&entry) {
                kept.push(entry);
            }
        }
        kept
    }
}

/// Whether an entry is `*`, a range, an address or a name, which may have a port.
fn is_exception(entry: &str) -> bool {
    let (host, bits) = entry.split_once('/').unwrap_or((entry, "0"));
    match host.parse::<IpAddr>() {
        Ok(address) => bits.parse::<u8>().is_ok_and(|bits| bits <= if address.is_ipv4() { 32 } else { 128 }),
        Err(_) => entry == "*" || entry.parse::<Uri>().is_ok_and(|url| url.host().is_some()),
    }
}

/// Parses the value of a proxy variable as a URL. Adds `http://` if the value has no scheme, and escapes special
/// characters in its credentials.
fn proxy_url(value: &str) -> Option<Uri> {
    let (scheme, rest) = value.trim().split_once("://").unwrap_or(("http", value.trim()));
    let escaped = |part| percent_encode(&Vec::from_iter(percent_decode_str(part)), NON_ALPHANUMERIC).to_string();
    let rest = match rest.rsplit_once('@') {
        Some((credentials, host)) => {
            format!("{}@{host}", credentials.splitn(2, ':').map(escaped).collect::<Vec<_>>().join(":"))
        }
        None => rest.to_owned(),
    };
    format!("{scheme}://{rest}").parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proxies(variables: &[(&str, &str)]) -> Proxies {
        Proxies::from_variables(|name| {
            variables.iter().find(|variable| variable.0 == name).map(|variable| variable.1.to_owned())
        })
    }

    #[test]
    fn this_machine_and_the_exceptions_are_reached_directly() {
        for (exceptions, host, is_direct) in [
            ("", "127.0.0.2:6443", true),
            ("", "[::1]:6443", true),
            ("", "localhost", true),
            ("", "api.shop.example", false),
            ("proxy.example", "api.shop.example", false),
            ("shop.example", "api.shop.example:6443", true),
            ("shop.example", "workshop.example", false),
            (",<local>; *.shop.example,", "api.shop.example", true),
            ("shop.example:6443", "shop.example:6443", true),
            ("shop.example:6443", "shop.example", false),
            ("192.0.2.0/24", "192.0.2.7", true),
            ("*", "192.0.2.7", true),
        ] {
            let proxies = proxies(&[("https_proxy", "proxy.example:3128"), ("no_proxy", exceptions)]);
            assert_eq!(proxies.for_url(&format!("https://{host}/")).is_none(), is_direct, "{exceptions} {host}");
        }
    }

    #[test]
    fn the_scheme_chooses_the_variable_and_clusters_ignore_the_general_one() {
        let proxies = proxies(&[("HTTP_PROXY", ""), ("http_proxy", "plain:1"), ("ALL_PROXY", "socks5://all:2")]);
        assert_eq!(proxies.for_url("http://shop.example").unwrap(), "http://plain:1/");
        assert_eq!(proxies.for_url("https://shop.example").unwrap(), "socks5://all:2/");
        assert_eq!(proxies.for_cluster(&Uri::from_static("https://shop.example")), None);
    }

    #[test]
    fn odd_values_are_mended_or_left_out() {
        assert!(proxies(&[]).normalised().is_empty());
        let odd = [("HTTPS_PROXY", "me:a#b%40@proxy:1"), ("http_proxy", "no url"), ("NO_PROXY", "a,,10.0.0.0/99,<b>")];
        let found = BTreeMap::from_iter(proxies(&odd).normalised());
        assert_eq!(found["HTTPS_PROXY"].as_deref(), Some("http://me:a%23b%40@proxy:1/"));
        assert_eq!(found["no_proxy"], Some(format!("a,{}", THIS_MACHINE.join(","))));
        assert_eq!((&found["http_proxy"], proxies(&odd).invalid().collect()), (&None, vec!["http_proxy"]));
    }
}
