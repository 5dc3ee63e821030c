//! The delay queue: holds each packet until it is due, and keeps their order.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// The maximum number of held packets; the queues of real networks are bounded too.
const LIMIT: usize = 50_000;

/// The packets of one delay.
pub struct Held {
    delay: Duration,
    /// The packets in the order of their arrival, each with the time at which it is due.
    packets: VecDeque<(Instant, Vec<u8>)>,
}

impl Held {
    pub fn new(delay: Duration) -> Self {
        Self { delay, packets: VecDeque::new() }
    }

    /// Holds a packet that arrived `now`; false when the queue is full.
    pub fn hold(&mut self, packet: &[u8], now: Instant) -> bool {
        if self.packets.len() >= LIMIT {
            return false;
        }
        self.packets.push_back((now + self.delay, packet.to_vec()));
        true
    }

    /// Removes and returns the oldest packet if it is due.
    pub fn due(&mut self, now: Instant) -> Option<Vec<u8>> {
        self.next_due().filter(|due| *due <= now)?;
        self.packets.pop_front().map(|(_, packet)| packet)
    }

    pub fn next_due(&self) -> Option<Instant> {
        self.packets.front().map(|(due, _)| *due)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[test]
    fn packets_wait_for_their_time_and_no_longer_and_keep_their_order() {
        let mut held = Held::new(MS * 100);
        let now = Instant::now();
        assert!(held.hold(&[7], now) && held.hold(&[1], now));
        assert_eq!(held.next_due(), Some(now + MS * 100));
        assert_eq!(held.due(now + MS * 99), None);
        assert_eq!(held.due(now + MS * 100), Some(vec![7]));
        assert_eq!(held.due(now + MS * 100), Some(vec![1]));
        assert_eq!((held.due(now + MS * 200), held.next_due()), (None, None));
    }
}
