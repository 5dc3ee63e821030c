//! Finds the hosts that a workload may call. The graph of connections is not enough for this: it has only the hosts
//! that are certainly called, and it ignores Secrets.

use gauntlet_manifests::Manifests;
use gauntlet_manifests::address::{self, Address};
use gauntlet_manifests::container::Container;
use gauntlet_manifests::secret_source::{Part, SecretSource};
use gauntlet_manifests::workload::Workload;
use std::collections::BTreeSet;

/// A word with one of these endings, such as `--host` or `DB_ADDR`, is probably followed by a host name.
const BEFORE_HOSTS: [&str; 9] = ["-h", "addr", "address", "host", "hostname", "hosts", "nslookup", "server", "servers"];

/// The hosts in a workload's commands, variables and files, and in the templates of its Secrets.
pub(super) fn in_settings(
    manifests: &Manifests<'_>,
    sources: &[SecretSource<'_>],
    workload: &Workload<'_>,
) -> BTreeSet<String> {
    let mut texts = vec![workload.commands()];
    for spec in workload.all_containers() {
        let container = Container { manifests, workload, spec };
        texts.extend(container.variables().into_iter().map(|(name, value)| format!("{name}={value}")));
        texts.extend(container.files().into_iter().filter_map(|(_, file)| file.text));
    }
    for used in workload.secrets() {
        let matching_sources =
            sources.iter().filter(|source| (source.namespace, source.name) == (workload.namespace, used.name));
        for (key, parts) in matching_sources
            .flat_map(|source| &source.keys)
            .filter(|(key, _)| used.key.is_none_or(|wanted| wanted == *key))
        {
            let plain = parts.iter().map(|part| if let Part::Plain(text) = part { text.as_str() } else { "_" });
            texts.push(format!("{key}={}", String::from_iter(plain)));
        }
    }
    let lines = texts.iter().flat_map(|text| text.lines());
    lines.filter(|line| !line.trim_start().starts_with('#')).flat_map(in_line).collect()
}

/// The words of a line that look like hosts: they have a port or a qualified name, or follow a word such as `host`.
fn in_line(line: &str) -> Vec<String> {
    let words = address::words(line).flat_map(|word| word.split('='));
    let words: Vec<&str> = words.filter(|word| !["", ":"].contains(word)).collect();
    let host = |(at, word): (usize, &&str)| {
        let address = Address::parse(word)?;
        let before = words[..at].last().map(|word| word.trim_end_matches(':').to_lowercase()).unwrap_or_default();
        let is_host = address.port_or_default().is_some()
            || address::is_qualified(address.host)
            || BEFORE_HOSTS.iter().any(|ending| before.ends_with(ending))
            || words.get(at + 1).is_some_and(|port| port.len() > 1 && port.parse::<u16>().is_ok());
        is_host.then(|| address.host.to_owned())
    };
    words.iter().enumerate().filter_map(host).collect()
}
