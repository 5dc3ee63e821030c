//! The work queue: which keys to reconcile, and when.
//!
//! Pure: the time is an argument. A key is queued at most once and has at most one timer. The queue belongs to one
//! worker, so nothing can be added during a reconcile, and no wake-up is lost.

use std::collections::{BTreeSet, HashMap, HashSet, VecDeque};
use std::time::{Duration, Instant};

use embedded_apimachinery::ObjectKey;

/// First wait after a failure; doubles with each failure in a row.
const FIRST_BACKOFF: Duration = Duration::from_millis(5);
/// Kubernetes waits up to 1000 s, which is too long for clusters that live for minutes.
const LONGEST_BACKOFF: Duration = Duration::from_secs(30);
/// A reconcile that takes at most this long causes no cooldown.
const CHEAP: Duration = Duration::from_millis(1);
/// A key's cooldown as a multiple of the duration of its last reconcile: keys with many objects are reconciled once per
/// burst of changes instead of once per change.
const REST_FACTOR: u32 = 4;
/// The maximum cooldown, however slow the machine is.
pub const LONGEST_REST: Duration = Duration::from_millis(500);

#[derive(Default)]
pub struct Queue {
    ready: VecDeque<ObjectKey>,
    in_line: HashSet<ObjectKey>,
    timers: BTreeSet<(Instant, ObjectKey)>,
    timer_of: HashMap<ObjectKey, Instant>,
    failures: HashMap<ObjectKey, u32>,
    rests_until: HashMap<ObjectKey, Instant>,
}

impl Queue {
    /// Enqueues a key unless it is already queued. A key in cooldown is enqueued when the cooldown ends.
    pub fn add(&mut self, key: ObjectKey, now: Instant) {
        match self.rests_until.get(&key) {
            Some(until) if *until > now => self.add_at(key, *until),
            _ => {
                if self.in_line.insert(key.clone()) {
                    self.ready.push_back(key);
                }
            }
        }
    }

    /// Enqueues a key at the given time; the earlier of two times applies.
    pub fn add_at(&mut self, key: ObjectKey, at: Instant) {
        match self.timer_of.get(&key) {
            Some(earlier) if *earlier <= at => return,
            Some(later) => {
                self.timers.remove(&(*later, key.clone()));
            }
            None => {}
        }
        self.timer_of.insert(key.clone(), at);
        self.timers.insert((at, key));
    }

    /// The next key to reconcile. Cancels its timer: the reconcile sets a new one if needed.
    pub fn pop(&mut self, now: Instant) -> Option<ObjectKey> {
        while let Some((at, key)) = self.timers.first().cloned()
            && at <= now
        {
            self.drop_timer(&key);
            self.rests_until.remove(&key);
            self.add(key, now);
        }
        let key = self.ready.pop_front()?;
        self.in_line.remove(&key);
        self.drop_timer(&key);
        Some(key)
    }

    /// When the next timer is due.
    pub fn next_due(&self) -> Option<Instant> {
        self.timers.first().map(|(at, _)| *at)
    }

    /// Requeues a key with exponential backoff after a failed reconcile.
    pub fn failed(&mut self, key: &ObjectKey, now: Instant) {
        let failures = self.failures.entry(key.clone()).or_default();
        let wait = FIRST_BACKOFF.saturating_mul(1 << (*failures).min(20)).min(LONGEST_BACKOFF);
        *failures += 1;
        self.add_at(key.clone(), now + wait);
    }

    pub fn succeeded(&mut self, key: &ObjectKey) {
        self.failures.remove(key);
    }

    /// Records how long the reconcile of this key took.
    pub fn took(&mut self, key: &ObjectKey, duration: Duration, now: Instant) {
        if duration > CHEAP {
            self.rests_until.insert(key.clone(), now + (duration * REST_FACTOR).min(LONGEST_REST));
        } else {
            self.rests_until.remove(key);
        }
    }

    fn drop_timer(&mut self, key: &ObjectKey) {
        if let Some(at) = self.timer_of.remove(key) {
            self.timers.remove(&(at, key.clone()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(name: &str) -> ObjectKey {
        ObjectKey::new("ns", name)
    }

    fn ms(n: u64) -> Duration {
        Duration::from_millis(n)
    }

    #[test]
    fn a_key_is_queued_once() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        queue.add(key("a"), now);
        queue.add(key("b"), now);
        queue.add(key("a"), now);
        assert_eq!(queue.pop(now), Some(key("a")));
        queue.add(key("a"), now);
        assert_eq!(queue.pop(now), Some(key("b")));
        assert_eq!(queue.pop(now), Some(key("a")));
        assert_eq!(queue.pop(now), None);
    }

    #[test]
    fn the_earlier_timer_counts() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        queue.add_at(key("a"), now + ms(50));
        queue.add_at(key("a"), now + ms(20));
        queue.add_at(key("a"), now + ms(90));
        assert_eq!(queue.next_due(), Some(now + ms(20)));
        assert_eq!(queue.pop(now + ms(19)), None);
        assert_eq!(queue.pop(now + ms(20)), Some(key("a")));
        assert_eq!(queue.next_due(), None);
    }

    #[test]
    fn waits_after_failures_double_up_to_a_limit_and_start_over_after_success() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        let wait_after_failure = |queue: &mut Queue| {
            queue.failed(&key("a"), now);
            let wait = queue.next_due().unwrap() - now;
            assert_eq!(queue.pop(now + wait), Some(key("a")));
            wait
        };
        assert_eq!(wait_after_failure(&mut queue), ms(5));
        assert_eq!(wait_after_failure(&mut queue), ms(10));
        for _ in 0..40 {
            wait_after_failure(&mut queue);
        }
        assert_eq!(wait_after_failure(&mut queue), LONGEST_BACKOFF);
        queue.succeeded(&key("a"));
        assert_eq!(wait_after_failure(&mut queue), ms(5));
    }

    #[test]
    fn an_expensive_key_is_delayed_but_not_dropped() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        queue.took(&key("a"), ms(10), now);
        queue.add(key("a"), now);
        assert_eq!(queue.pop(now), None);
        assert_eq!(queue.pop(now + ms(40)), Some(key("a")));
        queue.took(&key("a"), ms(1), now);
        queue.add(key("a"), now);
        assert_eq!(queue.pop(now), Some(key("a")));
    }
}
