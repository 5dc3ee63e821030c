//! The sentences for cells of the network matrix: expected and observed results, and the effect of policies.

use super::{Cell, CellFinding, Tally};
use gauntlet_findings::Outcome;
use gauntlet_model::connections::effect::{ConnectionEnd, Effect, PolicyEffect};
use gauntlet_model::contract::network::Expected;

/// The probe results of a cell, such as `open` or `2 open, 1 timeout`.
pub fn seen(cell: &Cell) -> String {
    match cell.seen.iter().next() {
        None => "not probed".to_owned(),
        Some((seen, _)) if cell.seen.len() == 1 => seen.to_string(),
        Some(_) => cell.seen.iter().map(|(seen, n)| format!("{n} {seen}")).collect::<Vec<String>>().join(", "),
    }
}

/// The port and protocol of a cell, such as `6379/tcp`.
pub fn port(cell: &Cell) -> String {
    format!("{}/{}", cell.port, cell.protocol)
}

/// The connection of a cell, such as `from → to 6379/tcp`.
pub fn connection(cell: &Cell) -> String {
    format!("{} → {} {}", cell.from, cell.to, port(cell))
}

/// How many cells are of each kind.
pub fn tally(tally: &Tally) -> String {
    let Tally { passed, failed, inconclusive, warnings, open } = tally;
    let cells = passed + failed + inconclusive + warnings + open;
    let text =
        format!("{cells} cells: {passed} as expected, {failed} failed, {inconclusive} inconclusive, {open} skipped");
    if *warnings > 0 { format!("{text}, {warnings} with a warning") } else { text }
}

/// Why a cell did not pass; empty without a finding.
pub fn finding(finding: Option<&CellFinding>) -> String {
    match finding {
        None => String::new(),
        Some(CellFinding::Unexpected { count, of, example, seen }) => {
            format!("{count} of {of} probes, such as {example} ({seen})")
        }
        Some(CellFinding::Unclear { example, doubt }) => format!("{example}: {doubt}"),
        Some(CellFinding::NotProbed { reason }) => reason.to_string(),
        Some(CellFinding::AsUnconfirmed) => "matches an unconfirmed table".to_owned(),
    }
}

/// Describes the effect of policies at one end of a connection.
pub fn policy(effect: &PolicyEffect) -> String {
    let (end, direction) = match effect.end {
        ConnectionEnd::Source => ("the source", "egress"),
        ConnectionEnd::Destination => ("the destination", "ingress"),
    };
    let policies = effect.policies.join(", ");
    match effect.effect {
        Effect::NotSelected => format!("no policy selects {end} for {direction}, so it is open there"),
        Effect::Allowed => format!("{direction} of {end} is allowed by {policies}"),
        Effect::Unclear => format!("{direction} of {end} may be allowed by {policies}: its address is rewritten"),
        Effect::Denied => format!("{direction} of {end} is denied: no rule of {policies} allows it"),
    }
}

pub fn policies(cell: &Cell) -> Vec<String> {
    cell.policies.iter().map(policy).collect()
}

/// Describes a connection that is not as promised, as one item in the list of such connections from the same source.
pub(super) fn unexpected(cell: &Cell) -> String {
    let port = port(cell);
    let expected = cell.expected.word();
    let seen = seen(cell);
    let finding = finding(cell.finding.as_ref());
    let policies = policies(cell).join("; ");
    let policies = if policies.is_empty() { policies } else { format!(" ({policies})") };
    format!("{} {port}: expected {expected}, seen {seen}: {finding}{policies}", cell.to)
}

/// Summarizes the unexpected connections from one source in a sentence, which describes `first` and counts the
/// `others`.
pub(super) fn reached(first: &Cell, others: usize) -> String {
    let from = &first.from;
    let to = &first.to;
    let port = port(first);
    let more = if others > 0 { format!("; {others} more of its connections went wrong") } else { String::new() };
    if first.outcome == Some(Outcome::Inconclusive) {
        let why = finding(first.finding.as_ref());
        return format!("the connection from {from} to {to} on {port} could not be checked: {why}{more}");
    }
    match &first.expected {
        Expected::Allowed(why) => format!("{from} got no answer from {to} on {port} ({why}){more}"),
        Expected::Denied(_) | Expected::Open(_) => {
            format!("{from} reached {to} on {port}, which no rule allows{more}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::matrix::ProbeResult;

    #[test]
    fn probe_counts_are_shown_only_for_mixed_results() {
        let cell = |seen| crate::matrix::tests::cell(seen, None);
        assert_eq!(seen(&cell(&[(ProbeResult::Open, 4)])), "open");
        assert_eq!(seen(&cell(&[(ProbeResult::Open, 4), (ProbeResult::Timeout, 1)])), "4 open, 1 timeout");
        assert_eq!(seen(&cell(&[])), "not probed");
    }

    #[test]
    fn an_effect_names_its_policies() {
        let effect = |effect, policies: &[&str]| PolicyEffect {
            end: ConnectionEnd::Destination,
            effect,
            policies: policies.iter().map(|name| (*name).to_owned()).collect(),
        };
        for (effect, text) in [
            (effect(Effect::NotSelected, &[]), "no policy selects the destination for ingress, so it is open there"),
            (effect(Effect::Allowed, &["a", "b"]), "ingress of the destination is allowed by a, b"),
            (effect(Effect::Denied, &["a"]), "ingress of the destination is denied: no rule of a allows it"),
        ] {
            assert_eq!(policy(&effect), text);
        }
    }
}
