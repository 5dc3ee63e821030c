//! Simulates the delay with which nodes start pods. Each node has its own delay, so that pods created at the same time
//! start in an order that depends on where they run.

use std::time::Duration;

use embedded_apimachinery::delays::DelaySampler;

/// The shortest start delay. A kubelet checks at this interval whether the volumes of a new pod are mounted, and every
/// pod has a volume for its service account (`podAttachAndMountRetryInterval`, pkg/kubelet/volumemanager).
const SHORTEST: Duration = Duration::from_millis(300);

/// The speeds of the nodes of a cluster.
#[derive(Debug, Default)]
pub struct Speeds {
    /// The upper bound of a node's start delay. With zero, all pods start at once.
    pub longest: Duration,
    pub draw: DelaySampler,
}

impl Speeds {
    /// The time from a pod's arrival on this node until its network and volumes are set up.
    pub fn start_delay(&self, node: &str) -> Duration {
        self.draw.uniform(&format!("start {node}"), SHORTEST.min(self.longest), self.longest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_node_keeps_a_speed_of_its_own() {
        let speeds = Speeds { longest: Duration::from_secs(1), draw: DelaySampler { seed: 1 } };
        let [a, b, a_again] = ["a", "b", "a"].map(|node| speeds.start_delay(node));
        assert!([a, b].iter().all(|delay| (SHORTEST..=speeds.longest).contains(delay)), "{a:?} {b:?}");
        assert_ne!(a, b);
        assert_eq!(a, a_again);
        assert_eq!(Speeds::default().start_delay("a"), Duration::ZERO);
    }
}
