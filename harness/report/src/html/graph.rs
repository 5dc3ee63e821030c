//! The graph of connections as a drawing and a table. Callers are on the left, and the peers that they call are on the
//! right. With this layout no line passes through a box, even if the graph has cycles.

use gauntlet_findings::words::shortened;
use gauntlet_model::connections::{Edge, Graph, Peer};
use std::collections::{BTreeMap, BTreeSet};

/// The height of a box with the gap below it, in pixels.
const ROW_HEIGHT: usize = 48;

/// How many letters fit into a box.
const MAX_LABEL_CHARS: usize = 34;

pub struct Drawing {
    pub height: usize,
    pub boxes: Vec<PeerBox>,
    pub lines: Vec<Line>,
}

pub struct PeerBox {
    pub is_caller: bool,
    /// The vertical centre of the box.
    pub y: usize,
    pub name: String,
    pub detail: String,
}

pub struct Line {
    pub from_y: usize,
    pub to_y: usize,
    pub edge: Edge,
}

impl Drawing {
    /// `None` for a graph without edges.
    pub fn from_graph(graph: &Graph) -> Option<Self> {
        let edges = graph.edges();
        let callers = Vec::from_iter(edges.iter().map(|edge| &edge.from).collect::<BTreeSet<_>>());
        let mut peers = Vec::from_iter(edges.iter().map(|edge| &edge.to).collect::<BTreeSet<_>>());
        let height = ROW_HEIGHT * callers.len().max(peers.len());
        let left = spread(&callers, height);
        // Sort the peers by the mean vertical position of their callers, so that fewer lines cross.
        peers.sort_by_cached_key(|peer| {
            let heights: Vec<usize> =
                edges.iter().filter(|edge| edge.to == **peer).map(|edge| left[&edge.from]).collect();
            heights.iter().sum::<usize>() / heights.len()
        });
        let right = spread(&peers, height);
        let boxes = [(true, &left), (false, &right)].into_iter().flat_map(|(is_caller, column)| {
            column.iter().map(move |(peer, y)| {
                let separator = if peer.namespace.is_empty() { "" } else { " in " };
                let detail = shortened(&format!("{}{separator}{}", peer.kind, peer.namespace), MAX_LABEL_CHARS);
                PeerBox { is_caller, y: *y, name: shortened(&peer.name, MAX_LABEL_CHARS), detail }
            })
        });
        let line = |edge: &Edge| Line { from_y: left[&edge.from], to_y: right[&edge.to], edge: edge.clone() };
        let mut lines: Vec<Line> = edges.iter().map(line).collect();
        // The lines of blocked connections come first.
        lines.sort_by_key(|line| line.edge.obstacles.is_empty());
        (!edges.is_empty()).then(|| Self { height, boxes: boxes.collect(), lines })
    }

    pub fn has_obstacles(&self) -> bool {
        self.lines.iter().any(|line| !line.edge.obstacles.is_empty())
    }
}

/// The vertical centre of each peer's box, when the boxes are spread evenly over `height`.
fn spread<'a>(peers: &[&'a Peer], height: usize) -> BTreeMap<&'a Peer, usize> {
    peers.iter().enumerate().map(|(row, peer)| (*peer, (2 * row + 1) * height / (2 * peers.len()))).collect()
}
