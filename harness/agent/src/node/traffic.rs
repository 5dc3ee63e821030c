//! Network faults in pods: one nftables table per fault, with counters.
//!
//! Packets are filtered inside the pod's own network namespace, where an incoming packet has its sender's address even
//! if it was sent to a Service.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::Path;

use anyhow::{Context, Result, bail};
use embedded_traffic::rules::{COUNTERS, read_counters};
use gauntlet_recording::node_agent::{Direction, Response, Rule};

use super::netns::{self, Network};

/// The network faults in effect, by id, each with the network namespaces of the pods that it affects.
pub struct Faults {
    /// Name prefix of all tables of the run.
    prefix: String,
    by_id: BTreeMap<String, BTreeMap<String, Network>>,
}

impl Faults {
    /// # Errors
    /// The run's name is not valid in a table name.
    pub fn new(run: &str) -> Result<Self> {
        check_name(run)?;
        Ok(Self { prefix: format!("gauntlet-{run}-"), by_id: BTreeMap::new() })
    }

    fn table(&self, id: &str) -> Result<String> {
        check_name(id)?;
        Ok(format!("{}{id}", self.prefix))
    }

    /// # Errors
    /// The rules could not be applied in some pods, which the error lists. The rules are in effect in the other pods.
    pub fn put(&mut self, proc: &Path, id: &str, rules: Vec<Rule>) -> Result<()> {
        let table = self.table(id)?;
        let networks_by_pod = self.by_id.entry(id.to_owned()).or_default();
        let pods: BTreeSet<String> = rules.iter().map(|rule| rule.pod.clone()).collect();
        let mut failed = Vec::new();
        for (pod, network) in std::mem::take(networks_by_pod) {
            if pods.contains(&pod) {
                networks_by_pod.insert(pod, network);
            } else {
                // If the namespace is gone, so is the table.
                let _ = remove_from(&network, &table);
            }
        }
        for pod in pods {
            let pod_rules: Vec<&Rule> = rules.iter().filter(|rule| rule.pod == pod).collect();
            let network = networks_by_pod.get(&pod).cloned().map_or_else(|| netns::find_for_pod(proc, &pod), Ok);
            let put =
                network.and_then(|network| network.nft(&["-f", "-"], &render(&table, &pod_rules)).map(|_| network));
            match put {
                Ok(network) => drop(networks_by_pod.insert(pod, network)),
                Err(error) => failed.push(format!("pod {pod}: {error:#}")),
            }
        }
        if failed.is_empty() { Ok(()) } else { bail!("not in effect everywhere: {}", failed.join("; ")) }
    }

    /// Removes a fault. Returns whether it existed.
    ///
    /// # Errors
    /// The fault could not be removed from some pods, which the error lists. A later call tries those pods again.
    pub fn remove(&mut self, id: &str) -> Result<bool> {
        let table = self.table(id)?;
        let Some(pods) = self.by_id.remove(id) else { return Ok(false) };
        let mut left = BTreeMap::new();
        let mut failed = Vec::new();
        for (pod, network) in pods {
            if let Err(error) = remove_from(&network, &table) {
                failed.push(format!("pod {pod}: {error:#}"));
                left.insert(pod, network);
            }
        }
        if failed.is_empty() {
            return Ok(true);
        }
        self.by_id.insert(id.to_owned(), left);
        bail!("still in effect: {}", failed.join("; "))
    }

    /// Removes all faults and returns how many there were.
    pub fn remove_all(&mut self) -> usize {
        let ids: Vec<String> = self.by_id.keys().cloned().collect();
        for id in &ids {
            if let Err(error) = self.remove(id) {
                tracing::error!(error = format!("{error:#}"), "a network fault could not be removed");
            }
        }
        ids.len()
    }

    /// # Errors
    /// This node has no fault with this id, or its counters cannot be read.
    pub fn count(&self, id: &str) -> Result<Response> {
        let pods = self.by_id.get(id).with_context(|| format!("there is no fault {id} here"))?;
        let table = self.table(id)?;
        let mut seen = 0;
        let mut dropped = 0;
        for network in pods.values() {
            let answer = network.nft(&["-j", "list", "counters", "table", "inet", &table], "")?;
            let counters = read_counters(&serde_json::from_str(&answer).context("`nft` printed invalid JSON")?);
            seen += counters.seen;
            dropped += counters.dropped;
        }
        Ok(Response::Packets { seen, dropped })
    }

    /// Removes the run's nftables tables from the network namespaces of all containers, including tables that an
    /// earlier instance of the agent has left.
    ///
    /// # Errors
    /// A removal failed. All namespaces are still processed, and the first error is returned.
    pub fn remove_left(&self, proc: &Path) -> Result<()> {
        let mut result = Ok(());
        for network in netns::all(proc) {
            let removed = network.nft(&["list", "tables"], "").and_then(|tables| {
                let names = tables.lines().filter_map(|line| line.strip_prefix("table inet "));
                let mut left = names.filter(|name| name.starts_with(&self.prefix));
                left.try_for_each(|table| remove_from(&network, table))
            });
            result = result.and(removed);
        }
        result
    }
}

fn remove_from(network: &Network, table: &str) -> Result<()> {
    network.nft(&["-f", "-"], &format!("table inet {table} {{}}\ndelete table inet {table}\n")).map(drop)
}

/// Validates a name that becomes part of a table name.
fn check_name(name: &str) -> Result<()> {
    let letter = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if (1..=48).contains(&name.len()) && name.chars().all(letter) {
        return Ok(());
    }
    bail!("the name {name:?} must be 1 to 48 characters of a-z, 0-9 and -")
}

/// Renders the whole table. If it already exists, its rules are replaced atomically and its counters are kept.
fn render(table: &str, rules: &[&Rule]) -> String {
    let mut text = format!("table inet {table} {{\n{COUNTERS}");
    for direction in [Direction::Input, Direction::Output] {
        let hook = hook(direction);
        let _ = writeln!(text, "\tchain {hook} {{ type filter hook {hook} priority -150; }}");
    }
    let _ = writeln!(text, "}}\nflush chain inet {table} input\nflush chain inet {table} output");
    for Rule { direction, rule, .. } in rules {
        let _ = writeln!(text, "add rule inet {table} {} {rule}", hook(*direction));
    }
    text
}

fn hook(direction: Direction) -> &'static str {
    match direction {
        Direction::Input => "input",
        Direction::Output => "output",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_that_is_there_keeps_its_counters() {
        let rule = Rule { pod: "u".into(), direction: Direction::Input, rule: "ip saddr 10.0.0.1 drop".into() };
        let text = render("gauntlet-a", &[&rule]);
        assert!(text.starts_with("table inet gauntlet-a {\n\tcounter seen {}"), "{text}");
        assert!(!text.contains("delete"), "{text}");
        assert!(text.contains("flush chain inet gauntlet-a input"), "{text}");
        assert!(text.contains("add rule inet gauntlet-a input ip saddr 10.0.0.1 drop"), "{text}");
    }

    #[test]
    fn invalid_table_names_are_rejected() {
        assert!(check_name("traffic-0a").is_ok());
        for bad in ["", "a b", "a;b", "A"] {
            assert!(check_name(bad).is_err(), "{bad}");
        }
    }
}
