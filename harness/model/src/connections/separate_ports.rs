//! Finds ports that are configured separately from their URL, as in `--db-url=http://db --db-port=8080`. The default
//! port of the URL's scheme must not be assumed then.

use gauntlet_manifests::address;
use regex::Regex;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// Matches a variable that is followed by a port, as in `$backend:8080`, or by a second variable that holds the port,
/// as in `$backend:$port`.
static APPENDED: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"(?-u)\$[({]?(\w+)[)}]?"?:(\d+|"?\$)"#).expect("it is a pattern"));

/// The ports that a workload's settings append to variables, as in `proxy_pass $backend:8080`.
pub(super) struct SeparatePorts {
    by_variable: BTreeMap<String, Option<u16>>,
}

impl SeparatePorts {
    pub fn from_texts<'t>(texts: impl Iterator<Item = &'t str>) -> Self {
        let mut by_variable = BTreeMap::new();
        for found in texts.flat_map(|text| APPENDED.captures_iter(text)) {
            let port = found[2].parse().ok();
            let known = by_variable.entry(found[1].to_owned()).or_insert(port);
            *known = known.filter(|known| Some(*known) == port);
        }
        Self { by_variable }
    }

    /// Finds the separately configured port for the address in the variable, key or option `name`. Returns `Some(None)`
    /// if there is such a port but its number is unknown. `beside` holds the neighbouring settings, which are searched
    /// for a matching name, such as `db-port` for `db-url`.
    pub fn of(&self, name: &str, beside: &[&str]) -> Option<Option<u16>> {
        const ENDINGS: [&str; 8] = ["url", "uri", "host", "hostname", "endpoint", "addr", "address", "server"];
        let name = name.trim_matches(['$', '=', ':']);
        if let Some(port) = self.by_variable.get(name) {
            return Some(*port);
        }
        let name = name.to_lowercase();
        let wanted = format!("{}port", ENDINGS.iter().find_map(|ending| name.strip_suffix(ending))?);
        let words = beside.iter().flat_map(|line| address::words(line));
        let mut keys = words.filter_map(|word| word.split(['=', ':']).next());
        // `--port` alone is where the program listens.
        keys.any(|key| key != "--port" && key.eq_ignore_ascii_case(&wanted)).then_some(None)
    }
}
