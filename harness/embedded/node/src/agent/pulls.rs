//! Simulated image pull times. The first container on a node that needs an image waits for the pull, as do others that
//! need it meanwhile; afterwards the image is present on that node.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use embedded_apimachinery::delays::{DelaySampler, MetDelays};
use parking_lot::Mutex;

/// The minimum pull time. It is the fastest pull that was measured: an image of 5 MB from a local registry.
const SHORTEST: Duration = Duration::from_millis(900);

/// The images on the nodes of a cluster.
#[derive(Debug, Default)]
pub struct Pulls {
    /// The longest pull time; with zero all images are present on all nodes.
    longest: Duration,
    draw: DelaySampler,
    /// Records the pods that waited.
    pub met: MetDelays,
    /// When each pull finishes, by node and image.
    finish_times: Mutex<HashMap<(String, String), Instant>>,
}

impl Pulls {
    pub fn new(longest: Duration, draw: DelaySampler, met: MetDelays) -> Self {
        Self { longest, draw, met, finish_times: Mutex::default() }
    }

    /// Starts a simulated pull at `now`, unless the node has requested the image before. Returns the time at which the
    /// pull finishes, or `None` if the image is already present.
    pub fn request(&self, node: &str, image: &str, now: Instant) -> Option<Instant> {
        if self.longest.is_zero() {
            return None;
        }
        let mut finish_times = self.finish_times.lock();
        let finishes_at = finish_times.entry((node.to_owned(), image.to_owned())).or_insert_with(|| {
            let label = format!("pull {image} {node}");
            now + self.draw.skewed_short(&label, SHORTEST.min(self.longest), self.longest)
        });
        Some(*finishes_at).filter(|finishes_at| now < *finishes_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_containers_of_a_node_wait_for_an_image() {
        let longest = Duration::from_secs(4);
        let now = Instant::now();
        let pulls = Pulls::new(longest, DelaySampler { seed: 1 }, MetDelays::default());
        let finish_times = pulls.request("a", "redis:7", now).unwrap();
        assert!((SHORTEST..=longest).contains(&(finish_times - now)));
        let later = now + Duration::from_millis(1);
        assert_eq!(pulls.request("a", "redis:7", later), Some(finish_times));
        assert_eq!(pulls.request("a", "redis:7", finish_times), None);
        assert!(pulls.request("b", "redis:7", finish_times).is_some());
        assert_eq!(Pulls::default().request("a", "redis:7", now), None);
    }
}
