//! Records which nodes each workload's pods run on. The Kubernetes scheduler breaks ties at random, so a rerun cannot
//! reproduce a placement. Instead, the rerun command carries the earlier placement, and the rerun reports where its own
//! placement differs.

use std::collections::BTreeMap;

/// Maps each workload's `namespace/name` to the sorted names of the nodes on which its pods run.
pub type Placement = BTreeMap<String, Vec<String>>;

/// The characters that encode the worker nodes, in order. Any other node is `0`.
const DIGITS: &str = "123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNO";

/// Encodes a placement as the value of `--expect-placement`, such as `12.3.123`. Dots separate the workloads, and each
/// character stands for the node of one pod.
pub fn encode(placement: &Placement, workers: &[String]) -> String {
    let digit = |node: &String| {
        workers.iter().zip(DIGITS.chars()).find(|(worker, _)| *worker == node).map_or('0', |pair| pair.1)
    };
    placement.values().map(|nodes| nodes.iter().map(digit).collect::<String>()).collect::<Vec<_>>().join(".")
}

/// Compares `now` with `earlier`, which is a result of [`encode`]. Returns the workloads whose pods are on different
/// nodes, each with its earlier and its current nodes. Returns `None` if the number of workloads differs.
pub fn differences(earlier: &str, now: &Placement, workers: &[String]) -> Option<BTreeMap<String, [Vec<String>; 2]>> {
    let encoded = encode(now, workers);
    if earlier.split('.').count() != encoded.split('.').count() {
        return None;
    }
    let node = |digit: char| {
        DIGITS.find(digit).and_then(|at| workers.get(at)).map_or("another node", String::as_str).to_owned()
    };
    let pairs = now
        .iter()
        .zip(earlier.split('.').zip(encoded.split('.')))
        .filter(|(_, (earlier_digits, now))| earlier_digits != now);
    Some(
        pairs
            .map(|((name, nodes), (earlier_digits, _))| {
                (name.clone(), [earlier_digits.chars().map(node).collect(), nodes.clone()])
            })
            .collect(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_workloads_on_other_nodes_differ() {
        let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
        let workers = names(&["a", "b", "c"]);
        let now = Placement::from([("ns/db".to_owned(), names(&["c"])), ("ns/web".to_owned(), names(&["a", "b"]))]);
        assert_eq!(encode(&now, &workers), "3.12");
        assert_eq!(differences("3.12", &now, &workers), Some([].into()));
        let moved = ("ns/web".to_owned(), [names(&["a", "c"]), names(&["a", "b"])]);
        assert_eq!(differences("3.13", &now, &workers), Some([moved].into()));
        assert_eq!(differences("3", &now, &workers), None);
    }
}
