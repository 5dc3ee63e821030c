//! Limits the number of clusters that the tests of one test binary run at the same time.
//!
//! These tests mostly wait, so they run on more threads than there are processors. Too many clusters would starve each
//! other of CPU, so a test reserves a *slot* for each cluster that it starts.

use std::sync::{Condvar, LazyLock, Mutex, MutexGuard, PoisonError};

/// Clusters can share a processor, because a cluster needs a whole one only while it starts.
pub(crate) const SLOTS_PER_PROCESSOR: usize = 2;

static SLOTS: LazyLock<Slots> = LazyLock::new(|| Slots::new(total()));

/// Returns the number of slots on this machine. It includes one extra slot, so that one test can use the CPU while the
/// others wait for their clusters.
pub fn total() -> usize {
    SLOTS_PER_PROCESSOR * std::thread::available_parallelism().map_or(1, usize::from) + 1
}

/// Blocks until `count` slots are free, and reserves them. If the machine has fewer slots, it reserves all. Callers are
/// served in the order of their arrival. A test must reserve only once: waiting for more slots while holding some can
/// deadlock.
pub fn reserve(count: usize) -> Reservation {
    SLOTS.reserve(count)
}

/// Slots that are in use until this value is dropped.
#[must_use = "the slots are released when the reservation is dropped"]
pub struct Reservation {
    slots: &'static Slots,
    count: usize,
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.slots.queue().free += self.count;
        self.slots.changed.notify_all();
    }
}

struct Slots {
    total: usize,
    queue: Mutex<Queue>,
    changed: Condvar,
}

struct Queue {
    free: usize,
    arrived: usize,
    served: usize,
}

impl Slots {
    const fn new(total: usize) -> Self {
        Self { total, queue: Mutex::new(Queue { free: total, arrived: 0, served: 0 }), changed: Condvar::new() }
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn reserve(&'static self, count: usize) -> Reservation {
        let count = count.min(self.total);
        let mut queue = self.queue();
        let ticket = queue.arrived;
        queue.arrived += 1;
        let must_wait = |queue: &mut Queue| queue.served != ticket || queue.free < count;
        let mut queue = self.changed.wait_while(queue, must_wait).unwrap_or_else(PoisonError::into_inner);
        queue.served += 1;
        queue.free -= count;
        self.changed.notify_all();
        Reservation { slots: self, count }
    }
}

#[cfg(test)]
mod tests {
    use std::thread::{JoinHandle, spawn, yield_now};

    use super::*;

    /// Spawns a thread that reserves `count` slots, and returns as soon as that thread has joined the queue.
    fn enqueue(slots: &'static Slots, count: usize) -> JoinHandle<Reservation> {
        let before = slots.queue().arrived;
        let thread = spawn(move || slots.reserve(count));
        while slots.queue().arrived == before {
            yield_now();
        }
        thread
    }

    #[test]
    fn a_request_for_more_than_all_slots_gets_all_and_is_not_overtaken() {
        static SLOTS: Slots = Slots::new(2);
        let first = SLOTS.reserve(1);
        let large = enqueue(&SLOTS, 3);
        let small = enqueue(&SLOTS, 1);
        assert_eq!(SLOTS.queue().served, 1);

        drop(first);
        let large = large.join().unwrap();
        assert_eq!(SLOTS.queue().served, 2);

        drop(large);
        drop(small.join().unwrap());
        assert_eq!(SLOTS.queue().free, 2);
    }
}
