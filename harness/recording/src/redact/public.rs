//! Decides whether the value of a setting is shown to be harmless. Every other value is withheld.

use super::{REDACTED, compiled, harmless, names, vocabulary};
use regex::Regex;
use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::sync::LazyLock;

/// A quantity or a duration with its unit, a decimal fraction or a version, or a date.
static MEASURE: LazyLock<Regex> = LazyLock::new(|| {
    compiled(concat!(
        r"^(?:(?:[0-9]{1,5}(?:\.[0-9]{1,3})?(?i:[kmgt]i?b?|[nmu]?s|min|[bhd%]))+",
        r"|v?[0-9]{1,4}(?:\.[0-9]{1,3}){1,2}|v[0-9]{1,2}",
        r"|[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.+Z-]+)$"
    ))
});

static HOST: LazyLock<Regex> = LazyLock::new(|| compiled(r"^(?:\*\.)?[a-z0-9-]+(?:\.[a-z0-9-]+)*\.?$"));

/// The scheme, the user info, the host with its port, and the rest.
static URL: LazyLock<Regex> = LazyLock::new(|| {
    compiled(
        r"^((?:jdbc:)?[a-z][a-z0-9+]*://)(?:(\S*)@)?((?:[a-z0-9.-]+|\$\([A-Za-z0-9_]+\))(?::[0-9]{1,5})?)([/?]\S*)?$",
    )
});

/// The last labels by which a name without a scheme is known to be a host.
const DOMAINS: [&str; 11] = ["svc", "local", "internal", "test", "example", "com", "org", "net", "io", "dev", "cloud"];

/// The top directories of a container's file system.
const DIRECTORIES: [&str; 16] = [
    "app", "bin", "data", "dev", "etc", "home", "lib", "mnt", "opt", "proc", "run", "sbin", "srv", "tmp", "usr", "var",
];

/// What a deployment shows of itself outside of its settings: the names of objects, labels, images, ports, mount
/// paths and the like, in lower case. Reports have these anyway.
#[derive(Debug, Clone, Default)]
pub struct Public(BTreeSet<String>);

impl Public {
    pub fn extend(&mut self, names: impl IntoIterator<Item = String>) {
        self.0.extend(names.into_iter().map(|name| name.to_lowercase()));
    }

    pub fn is_name(&self, text: &str) -> bool {
        self.0.contains(&text.to_lowercase())
    }

    /// The value of the setting `name` as it may be saved. A URL keeps its harmless parts.
    pub fn shown(&self, name: &str, value: &str) -> String {
        if self.is_harmless_as(name, value) {
            return value.to_owned();
        }
        let url = URL.captures(value).filter(|_| !names::is_secret_variable(name));
        let Some(url) = url else { return REDACTED.to_owned() };
        let shown = |part: &str| if self.is_harmless(part) { part.to_owned() } else { REDACTED.to_owned() };
        let secret = |part: &str| if harmless::is_reference(part) { part.to_owned() } else { REDACTED.to_owned() };
        let user_info = match url.get(2).map(|info| (info.as_str(), info.as_str().split_once(':'))) {
            Some((_, Some((user, password)))) => format!("{}:{}@", shown(user), secret(password)),
            Some((user, None)) => format!("{}@", shown(user)),
            None => String::new(),
        };
        let rest = url.get(4).map_or("", |rest| rest.as_str());
        let (path, query) = rest.split_at(rest.find('?').unwrap_or(rest.len()));
        let path: Vec<String> = path.split('/').map(shown).collect();
        let query = if query.is_empty() { String::new() } else { format!("?{REDACTED}") };
        format!("{}{user_info}{}{}{query}", &url[1], &url[3], path.join("/"))
    }

    /// Whether the value of the setting `name` is harmless. A name such as `password` makes even `1234` a secret.
    pub fn is_harmless_as(&self, name: &str, value: &str) -> bool {
        let value = value.trim_end_matches('\n');
        let lower_case = name.to_lowercase();
        if names::is_secret_variable(name) && !lower_case.ends_with("existingsecret") {
            let is_file = harmless::is_key_file(value) && !names::is_certainly_secret(name);
            return harmless::is_reference(value) || ["true", "false"].contains(&value) || is_file;
        }
        (lower_case.ends_with("port") && value.parse::<u16>().is_ok()) || self.is_harmless(value)
    }

    /// Whether the value is harmless by its form, or is a list of such values.
    pub fn is_harmless(&self, value: &str) -> bool {
        self.is_item(value) || value.split([',', ' ']).all(|item| self.is_item(item))
    }

    fn is_item(&self, item: &str) -> bool {
        (harmless::is_reference(item) && !item.contains(REDACTED))
            || item == REDACTED
            || vocabulary::is_choice(item)
            || self.is_name(item)
            || is_plain_number(item)
            || MEASURE.is_match(item)
            || self.is_address(item)
            || self.is_path(item)
            || self.is_plain_url(item)
    }

    fn is_address(&self, item: &str) -> bool {
        let network = item.split_once('/').filter(|(_, bits)| bits.parse::<u8>().is_ok());
        if network.map_or(item, |(address, _)| address).parse::<IpAddr>().is_ok() || item.parse::<SocketAddr>().is_ok()
        {
            return true;
        }
        let with_port = item.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
        let host = with_port.map_or(item, |(host, _)| host);
        let labels: Vec<&str> = host.trim_end_matches('.').split('.').collect();
        let has_domain = labels.len() > 1 && labels.last().is_some_and(|last| DOMAINS.contains(last));
        // A pod of a StatefulSet has a number after the name.
        let is_own = |label: &&str| {
            self.is_name(label) || self.is_name(label.trim_end_matches(char::is_numeric).trim_end_matches('-'))
        };
        let is_local = with_port.is_some() && ["", "localhost"].contains(&host);
        let has_form = with_port.is_some() || host.contains(['.', '-']);
        is_local || (has_form && HOST.is_match(host) && (has_domain || labels.iter().all(is_own)))
    }

    /// Whether the item is an absolute path below a usual directory, or below one that the deployment names.
    fn is_path(&self, item: &str) -> bool {
        let Some(relative) = item.strip_prefix('/') else { return false };
        let top = relative.split('/').next().unwrap_or_default();
        let is_plain = relative.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/._-".contains(&byte));
        is_plain && (top.is_empty() || DIRECTORIES.contains(&top) || self.is_name(&format!("/{top}")))
    }

    fn is_plain_url(&self, item: &str) -> bool {
        let Some(url) = URL.captures(item).filter(|url| url.get(2).is_none()) else { return false };
        url.get(4).is_none_or(|rest| rest.as_str().split('/').all(|segment| self.is_item(segment)))
    }
}

/// Whether the text is a number that is too short or too round to be a PIN.
fn is_plain_number(text: &str) -> bool {
    let Ok(number) = text.trim_start_matches('-').parse::<u64>() else { return false };
    text.trim_start_matches('-').trim_end_matches('0').len() <= 3 || number.is_power_of_two()
}
