//! One node's view of its cluster (`CLUSTER NODES`), and what several views agree on.

use gauntlet_cluster::exec::Unanswered;
use gauntlet_histories::history::SLOTS;
use std::collections::BTreeMap;

/// A node as another node sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Node {
    pub id: String,
    /// The address without port, and the announced host name where there is one.
    pub address: String,
    pub hostname: Option<String>,
    pub is_primary: bool,
    pub is_myself: bool,
    /// Flagged `fail` or `fail?`: considered dead, or suspected.
    pub is_failing: bool,
    /// The id of the primary that it replicates.
    pub primary: Option<String>,
    pub slots: Vec<(u16, u16)>,
}

/// The whole cluster as one node sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Topology {
    pub nodes: Vec<Node>,
}

impl Topology {
    /// Reads the answer to `CLUSTER NODES`.
    ///
    /// # Errors
    /// A line does not describe a node.
    pub fn parse(text: &str) -> Result<Self, Unanswered> {
        let nodes: Result<Vec<Node>, Unanswered> =
            text.lines().map(str::trim).filter(|line| !line.is_empty()).map(parse_node).collect();
        let nodes = nodes?;
        if nodes.is_empty() { Err(Unanswered::Unexpected("no nodes".to_owned())) } else { Ok(Self { nodes }) }
    }

    /// Primaries that serve slots.
    pub fn primaries(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| node.is_primary && !node.slots.is_empty())
    }

    pub fn node(&self, id: &str) -> Option<&Node> {
        self.nodes.iter().find(|node| node.id == id)
    }

    /// The number of slots that are served by healthy primaries.
    pub fn served(&self) -> u32 {
        let alive = self.primaries().filter(|node| !node.is_failing);
        alive.flat_map(|node| &node.slots).map(|(from, to)| u32::from(to - from) + 1).sum()
    }

    pub fn serves_all(&self) -> bool {
        self.served() == u32::from(SLOTS)
    }

    /// The primary that serves a slot.
    pub fn owner(&self, slot: u16) -> Option<&Node> {
        self.primaries().find(|node| node.slots.iter().any(|(from, to)| (*from..=*to).contains(&slot)))
    }
}

fn parse_node(line: &str) -> Result<Node, Unanswered> {
    let words: Vec<&str> = line.split_whitespace().collect();
    let [id, address, flags, primary, _, _, _, _, slots @ ..] = words.as_slice() else {
        return Err(Unanswered::Unexpected(format!("not a line of CLUSTER NODES: {line}")));
    };
    // ip:port@bus[,hostname[,aux=…]]
    let mut parts = address.split(',');
    let endpoint = parts.next().unwrap_or_default();
    let hostname = parts.next().filter(|name| !name.is_empty() && !name.contains('=')).map(str::to_owned);
    let flags: Vec<&str> = flags.split(',').collect();
    Ok(Node {
        id: (*id).to_owned(),
        address: endpoint.rsplit_once(':').map_or(endpoint, |(host, _)| host).to_owned(),
        hostname,
        is_primary: flags.contains(&"master"),
        is_myself: flags.contains(&"myself"),
        is_failing: flags.contains(&"fail") || flags.contains(&"fail?"),
        primary: (*primary != "-").then(|| (*primary).to_owned()),
        slots: slots
            .iter()
            .filter(|word| !word.starts_with('['))
            .map(|word| parse_slots(word))
            .collect::<Result<_, _>>()?,
    })
}

fn parse_slots(word: &str) -> Result<(u16, u16), Unanswered> {
    let (from, to) = word.split_once('-').unwrap_or((word, word));
    let number =
        |text: &str| text.parse::<u16>().map_err(|_| Unanswered::Unexpected(format!("not a range of slots: {word}")));
    Ok((number(from)?, number(to)?))
}

/// The id of the working node that serves all these slots according to a majority of `views`.
pub fn elected(views: &[Topology], slots: &[(u16, u16)]) -> Option<String> {
    let mut votes: BTreeMap<String, usize> = BTreeMap::new();
    for view in views {
        let mut owners =
            slots.iter().map(|(from, _)| view.owner(*from).filter(|n| !n.is_failing).map(|n| n.id.clone()));
        if let Some(Some(first)) = owners.next()
            && owners.all(|owner| owner.as_deref() == Some(&first))
        {
            *votes.entry(first).or_default() += 1;
        }
    }
    votes.into_iter().find(|(_, count)| count * 2 > views.len()).map(|(id, _)| id)
}

/// The view that most nodes share, since a single node's view may be out of date. Two views are equal if they agree on
/// the role, the slots and the health of every node.
pub fn majority_view(views: &[Topology]) -> Option<&Topology> {
    let is_in = |node: &Node, view: &Topology| {
        view.node(&node.id).is_some_and(|other| {
            (&other.primary, &other.slots, other.is_failing) == (&node.primary, &node.slots, node.is_failing)
        })
    };
    let agree = |one: &Topology, other: &Topology| {
        one.nodes.len() == other.nodes.len() && one.nodes.iter().all(|node| is_in(node, other))
    };
    views.iter().min_by_key(|view| views.iter().filter(|other| !agree(view, other)).count())
}

#[cfg(test)]
mod tests {
    use super::*;

    const A: &str = "aaa 10.0.0.1:6379@16379,r-0.svc myself,master - 0 0 1 connected 0-5460\n";
    const B: &str = "bbb 10.0.0.2:6379@16379,r-1.svc master - 0 0 2 connected 5461-10922\n";
    const C: &str = "ccc 10.0.0.3:6379@16379,r-2.svc master - 0 0 3 connected 10923-16383\n";
    const D: &str = "ddd 10.0.0.4:6379@16379,r-3.svc slave bbb 0 0 2 connected\n";
    const B_DEAD: &str = "bbb 10.0.0.2:6379@16379,r-1.svc master,fail - 0 0 2 connected 5461-10922\n";
    const B_LOST: &str = "bbb 10.0.0.2:6379@16379,r-1.svc master,fail - 0 0 2 connected\n";
    const D_PROMOTED: &str = "ddd 10.0.0.4:6379@16379,r-3.svc master - 0 0 4 connected 5461-10922\n";

    fn view(lines: &[&str]) -> Topology {
        Topology::parse(&lines.concat()).unwrap()
    }

    #[test]
    fn the_view_of_a_node_that_lags_behind_is_outvoted() {
        let views = [view(&[A, B, C, D]), view(&[A, B_LOST, C, D_PROMOTED]), view(&[D_PROMOTED, C, B_LOST, A])];
        assert_eq!(majority_view(&views), Some(&views[1]));
        assert_eq!(majority_view(&views[..1]), Some(&views[0]));
        assert_eq!(majority_view(&[]), None);
    }

    #[test]
    fn nodes_are_read_with_role_name_and_slots() {
        let view = view(&[A, B, C, D]);
        assert_eq!(view.primaries().count(), 3);
        assert_eq!(view.served(), 16_384);
        let replica = view.node("ddd").unwrap();
        assert_eq!(replica.primary.as_deref(), Some("bbb"));
        assert_eq!(replica.hostname.as_deref(), Some("r-3.svc"));
        assert_eq!(replica.address, "10.0.0.4");
        assert!(view.nodes[0].is_myself);
    }

    #[test]
    fn slots_of_a_failing_primary_are_not_served() {
        assert!(!view(&[A, B_DEAD, C, D]).serves_all());
        assert!(view(&[A, B_LOST, C, D_PROMOTED]).serves_all());
    }

    #[test]
    fn a_successor_needs_the_majority() {
        let before = view(&[A, B_DEAD, C, D]);
        let after = view(&[A, B_LOST, C, D_PROMOTED]);
        let slots = [(5461, 10922)];
        assert_eq!(elected(&[before.clone(), before.clone(), after.clone()], &slots), None);
        assert_eq!(elected(&[before, after.clone(), after], &slots).as_deref(), Some("ddd"));
    }

    #[test]
    fn single_and_migrating_slots_are_understood() {
        let line = "aaa 10.0.0.1:6379@16379 master - 0 0 1 connected 7 9-10 [93-<-bbb]\n";
        assert_eq!(view(&[line]).nodes[0].slots, [(7, 7), (9, 10)]);
        assert_eq!(view(&[line]).nodes[0].hostname, None);
    }

    #[test]
    fn an_error_reply_is_no_topology() {
        assert!(Topology::parse("NOAUTH Authentication required.").is_err());
        assert!(Topology::parse("").is_err());
    }
}
