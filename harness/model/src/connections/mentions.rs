//! Finds the network addresses that a workload mentions in its variables, arguments and mounted ConfigMaps. Secrets are
//! not read.

use super::separate_ports::SeparatePorts;
use gauntlet_manifests::address::{self, Address};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifests, arguments, list};
use serde_json::Value;
use std::collections::BTreeMap;

/// If a setting's name ends with one of these, its value is a host, with or without a port.
const HOST_SUFFIXES: [&str; 4] = ["host", "hosts", "addr", "address"];

/// If a setting's name ends with one of these, a value of the form `name:port` is certainly an address.
const ADDRESS_SUFFIXES: [&str; 13] = [
    "url",
    "urls",
    "uri",
    "endpoint",
    "endpoints",
    "server",
    "servers",
    "broker",
    "brokers",
    "addresses",
    "hostname",
    "upstream",
    "upstreams",
];

/// If a setting's name contains one of these, its value is not an address that the workload calls. For example,
/// `LISTEN_ADDRESS` is the workload's own address.
const NOT_CALLED: [&str; 20] = [
    "advertise",
    "allow",
    "audience",
    "bind",
    "callback",
    "cors",
    "image",
    "issuer",
    "listen",
    "no_proxy",
    "origin",
    "password",
    "public",
    "redirect",
    "san=",
    "secret",
    "trusted",
    "vhost",
    "virtual",
    "whitelist",
];

/// In `name:number`, a number below this one is not taken as a port. It is more often a version, as in `redis:7`.
const LOWEST_PORT: u16 = 21;

/// A word in a workload's settings that may be a network address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mention {
    pub host: String,
    pub port: Option<u16>,
    /// The setting that contains the word, such as `variable DB_HOST`.
    pub setting: String,
    /// Whether the word is certainly an address, even if no Service has that name.
    pub is_certain: bool,
    /// Whether the word comes from a ConfigMap that is mounted, or imported with `envFrom`. Other workloads may share
    /// such a ConfigMap, so the address may be meant only for them.
    pub may_be_shared: bool,
}

/// Everything in the settings of a workload that may be an address that it calls.
pub fn in_workload(manifests: &Manifests<'_>, workload: &Workload<'_>) -> Vec<Mention> {
    let mut all_mentions = Vec::new();
    let files = files(manifests, workload);
    let spec = workload.spec().to_string().replace("\\\"", "");
    let ports = SeparatePorts::from_texts(files.iter().map(|(_, text)| *text).chain([spec.as_str()]));
    for container in workload.all_containers() {
        let mut variables = manifests.environment(workload.namespace, container);
        let is_namespace = |variable: &&Value| variable["valueFrom"]["fieldRef"]["fieldPath"] == "metadata.namespace";
        let names = list(container, "env").filter(is_namespace).filter_map(|variable| variable["name"].as_str());
        variables.extend(names.map(|name| (name.to_owned(), workload.namespace.to_owned())));
        let declared_names = list(container, "env").filter_map(|variable| variable["name"].as_str());
        let sibling_names: Vec<&str> =
            declared_names.chain(variables.keys().map(String::as_str)).filter(|name| *name != "PORT").collect();
        for (name, value) in variables.iter().filter(|(name, _)| !is_disabled(name, &variables)) {
            let may_be_shared = !list(container, "env").any(|variable| variable["name"] == *name);
            let setting = format!("variable {name}");
            let value = expanded(value, &variables);
            let mut mentions =
                in_line(name, &value, port_beside(name, &variables), &setting, &|key| ports.of(key, &sibling_names));
            if let Some((host, port)) = in_connection_string(&value).filter(|_| may_be_called(&name.to_lowercase())) {
                mentions.retain(|mention| mention.host != host || mention.port.is_some());
                // A connection string states its host, so `is_host` and `is_address` are both true.
                mentions.extend(mention(host, Some(port), true, true, &setting));
            }
            all_mentions.extend(mentions.into_iter().map(|mention| Mention { may_be_shared, ..mention }));
        }
        let command = expanded(&arguments(container).collect::<Vec<&str>>().join(" "), &variables);
        let setting = format!("command of {}", container["name"].as_str().unwrap_or_default());
        all_mentions.extend(in_text(&command, &setting, &ports));
    }
    for (setting, text) in files {
        // In nginx's `proxy_pass http://backend`, the name `backend` may be an upstream that the file defines, and not
        // a host. So a name without a dot is dropped if it has a port that the file does not write after it, such as
        // the scheme's default.
        let is_host = |mention: &Mention| {
            mention.host.contains('.')
                || mention.port.is_none_or(|port| text.contains(&format!("{}:{port}", mention.host)))
        };
        all_mentions.extend(in_text(text, &setting, &ports).into_iter().filter(is_host).map(|mention| {
            let is_certain = mention.is_certain
                && (address::is_qualified(&mention.host)
                    || mention.port.is_some_and(|port| ![80, 443].contains(&port)));
            Mention { is_certain, may_be_shared: true, ..mention }
        }));
    }
    all_mentions
}

/// Returns the files that the workload mounts from ConfigMaps. Each file is a description, such as
/// `nginx.conf of ConfigMap web`, and the file's text.
fn files<'a>(manifests: &Manifests<'a>, workload: &Workload<'_>) -> Vec<(String, &'a str)> {
    let volumes =
        list(workload.spec(), "volumes").flat_map(|volume| list(&volume["projected"], "sources").chain([volume]));
    let mut found = Vec::new();
    for source in volumes.map(|volume| &volume["configMap"]) {
        let Some(name) = source["name"].as_str() else { continue };
        let Some(map) = manifests.find("ConfigMap", workload.namespace, name) else { continue };
        for (key, text) in map.object["data"].as_object().into_iter().flatten() {
            if source["items"].is_null() || list(source, "items").any(|item| item["key"] == *key) {
                found.extend(text.as_str().map(|text| (format!("{key} of ConfigMap {}", map.name()), text)));
            }
        }
    }
    found
}

/// Replaces `$(NAME)` and `${NAME}` in `text` with the values of the variables.
fn expanded(text: &str, variables: &BTreeMap<String, String>) -> String {
    // Variables whose values refer to other variables are not substituted, so that the text cannot grow exponentially.
    let used = variables.iter().filter(|(name, value)| text.contains(*name) && !value.contains('$'));
    used.fold(text.to_owned(), |text, (name, value)| {
        text.replace(&format!("$({name})"), value).replace(&format!("${{{name}}}"), value)
    })
}

/// The port from the variable that accompanies `name`, such as the value of `DB_PORT` for `DB_HOST`.
fn port_beside(name: &str, variables: &BTreeMap<String, String>) -> Option<u16> {
    let endings = ["HOST", "HOSTNAME", "ADDR", "ADDRESS", "SERVER", "URL"];
    // `PORT` alone is where the program listens.
    let stem = endings.iter().find_map(|ending| name.strip_suffix(ending)).filter(|stem| !stem.is_empty())?;
    ["PORT", "PORT_NUMBER"].iter().find_map(|ending| variables.get(&format!("{stem}{ending}"))?.parse().ok())
}

/// Returns the host and the port of a connection string that is not a URL, such as `host=db port=5432` (libpq and
/// ADO.NET) or `@tcp(db:3306)/` (Go's MySQL driver).
fn in_connection_string(text: &str) -> Option<(&str, u16)> {
    let pairs = || address::words(text).filter_map(|word| word.split_once('='));
    let value_of =
        |keys: &[&str]| Some(pairs().find(|(key, _)| keys.iter().any(|wanted| key.eq_ignore_ascii_case(wanted)))?.1);
    let from_go_dsn = || text.split_once("tcp(")?.1.split_once(')')?.0.split_once(':');
    let (host, port) = value_of(&["host", "server"]).zip(value_of(&["port"])).or_else(from_go_dsn)?;
    Some((host, port.parse().ok()?))
}

/// Whether the value of a setting may be an address that the workload calls. `name` is the setting's name in lower
/// case.
fn may_be_called(name: &str) -> bool {
    !NOT_CALLED.iter().any(|part| name.contains(part))
}

/// Whether the variable `name` belongs to a feature that is switched off. For example, `TRACING_URL` does if
/// `TRACING_ENABLED`, `ENABLE_TRACING` or `TRACING` is false.
fn is_disabled(name: &str, variables: &BTreeMap<String, String>) -> bool {
    let false_variables =
        variables.iter().filter(|(_, value)| ["false", "0", "no"].iter().any(|word| value.eq_ignore_ascii_case(word)));
    let mut stems =
        false_variables.map(|(switch, _)| switch.trim_end_matches("_ENABLED").trim_start_matches("ENABLE_"));
    stems.any(|stem| name.strip_prefix(stem).is_some_and(|rest| rest.starts_with('_')))
}

fn in_text(text: &str, setting: &str, ports: &SeparatePorts) -> Vec<Mention> {
    let lines =
        text.lines().map(str::trim).filter(|line| !["#", "//", ";"].iter().any(|marker| line.starts_with(marker)));
    let lines: Vec<&str> = lines.map(|line| line.split(" # ").next().unwrap_or(line)).collect();
    let mut found = Vec::new();
    // Inside a `map` block of nginx, this holds the variable that the block sets, such as `$backend`.
    let mut map_variable = None;
    for (at, line) in lines.iter().enumerate() {
        map_variable = line.strip_prefix("map ").and_then(|rest| rest.split_whitespace().nth(1)).or(map_variable);
        let adjacent_lines = &lines[at.saturating_sub(1)..lines.len().min(at + 2)];
        found.extend(in_line("", line, None, setting, &|key| ports.of(map_variable.unwrap_or(key), adjacent_lines)));
        map_variable = map_variable.filter(|_| !line.ends_with('}'));
    }
    found
}

/// Finds the addresses in `line`, which is the value of the setting `name`. An option or key within the line, such as
/// `--db-host`, is treated as the setting name of the words that follow it.
///
/// For a URL without a port, `separate_port` is called with the preceding word to look up a port that is configured
/// elsewhere (see [`SeparatePorts::of`]).
fn in_line(
    name: &str,
    line: &str,
    port: Option<u16>,
    setting: &str,
    separate_port: &dyn Fn(&str) -> Option<Option<u16>>,
) -> Vec<Mention> {
    let mut key = name.to_lowercase();
    let mut is_first = true;
    let mut found = Vec::new();
    let line = line.replace("\":", ":").replace(" = ", "=");
    let mut previous_word = name;
    for word in address::words(&line) {
        let (option, value) = match word.split("://").next().and_then(|start| start.rfind('=')) {
            Some(at) => word.split_at(at + 1),
            None if word.starts_with('-') || word.ends_with(':') => (word, ""),
            None => ("", word),
        };
        if !option.is_empty() {
            (key, is_first) = (format!("{name} {option}").to_lowercase(), true);
            previous_word = option;
        }
        if !value.is_empty() && may_be_called(&key) {
            let key_ends_with =
                |endings: &[&str]| endings.iter().any(|ending| key.trim_end_matches(['=', ':']).ends_with(ending));
            let is_host = std::mem::take(&mut is_first) && (key_ends_with(&HOST_SUFFIXES) || port.is_some());
            let ends_with_host = value.split_once("://").is_some_and(|(_, rest)| !rest.contains([':', '/']));
            let separate = if ends_with_host && port.is_none() { separate_port(previous_word) } else { None };
            let mention = mention(
                value,
                port,
                is_host,
                key_ends_with(&HOST_SUFFIXES) || key_ends_with(&ADDRESS_SUFFIXES),
                setting,
            );
            found.extend(mention.map(|mention| Mention { port: separate.unwrap_or(mention.port), ..mention }));
        }
        previous_word = word;
    }
    found
}

/// Parses a word as a possible address. `is_host` and `is_address` say whether the name of the word's setting suggests
/// a host or an address.
fn mention(word: &str, port: Option<u16>, is_host: bool, is_address: bool, setting: &str) -> Option<Mention> {
    let address = Address::parse(word.strip_prefix("dns:///").unwrap_or(word))?;
    let host = address.host;
    let port = address.port.or(port);
    let is_mail = address.scheme.is_none() && address.port.is_none() && word.contains('@');
    let is_name =
        host.starts_with(|c: char| c.is_ascii_alphabetic()) && !["localhost", "true", "false"].contains(&host);
    let has_port = port.is_some_and(|port| port >= LOWEST_PORT);
    // A host setting may also hold a word such as `auto` or `none`, so a bare word is certainly a host only if it
    // contains a dash.
    let is_certain = address.has_known_scheme()
        || address::is_qualified(host)
        || (is_address && has_port)
        || (is_host && host == word && host.contains('-'));
    let port = port.or(address.port_or_default());
    (is_name && !is_mail && (is_certain || has_port || (is_host && host == word))).then(|| Mention {
        host: host.to_owned(),
        port,
        setting: setting.to_owned(),
        is_certain,
        may_be_shared: false,
    })
}
