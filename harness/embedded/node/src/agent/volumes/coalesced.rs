//! Lets concurrent callers that need the same work share one execution of it, called a *run*.

use parking_lot::{Condvar, Mutex};

/// Runs the work on one thread at a time. A caller that arrives during a run waits for the next run, since the current
/// one may have missed what the caller changed. All such callers share that next run.
#[derive(Debug, Default)]
pub struct Coalesced {
    counts: Mutex<RunCounts>,
    changed: Condvar,
}

/// The numbers of started and finished runs. A run is in progress while they differ.
#[derive(Debug, Default)]
struct RunCounts {
    begun: u64,
    ended: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Turn {
    Work,
    Wait,
    Done,
}

impl RunCounts {
    /// Decides whether a caller must do the work, wait or return. The caller needs the run with the number `wanted` to
    /// finish.
    fn turn(&mut self, wanted: u64) -> Turn {
        if self.ended >= wanted {
            return Turn::Done;
        }
        if self.begun > self.ended {
            return Turn::Wait;
        }
        self.begun += 1;
        Turn::Work
    }
}

impl Coalesced {
    /// Returns once a run that started after this call has finished, on this or another thread.
    pub fn run(&self, work: impl FnOnce()) {
        let mut counts = self.counts.lock();
        let wanted = counts.begun + 1;
        loop {
            match counts.turn(wanted) {
                Turn::Done => return,
                Turn::Wait => self.changed.wait(&mut counts),
                Turn::Work => break,
            }
        }
        drop(counts);
        let _guard = RunGuard(self);
        work();
    }
}

/// Notifies the waiting callers when the run ends. A run that panics does not count, and a waiting caller repeats it.
struct RunGuard<'a>(&'a Coalesced);

impl Drop for RunGuard<'_> {
    fn drop(&mut self) {
        let mut counts = self.0.counts.lock();
        match std::thread::panicking() {
            true => counts.begun -= 1,
            false => counts.ended += 1,
        }
        self.0.changed.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn callers_during_a_run_share_the_next_run() {
        let mut counts = RunCounts::default();
        assert_eq!(counts.turn(1), Turn::Work);
        // Three callers arrive now and need the second run.
        let wanted = counts.begun + 1;
        assert_eq!([(); 3].map(|()| counts.turn(wanted)), [Turn::Wait; 3]);
        counts.ended += 1;
        assert_eq!([(); 3].map(|()| counts.turn(wanted)), [Turn::Work, Turn::Wait, Turn::Wait]);
        counts.ended += 1;
        assert_eq!([(); 2].map(|()| counts.turn(wanted)), [Turn::Done; 2]);
        assert_eq!((counts.begun, counts.ended), (2, 2));
    }

    #[test]
    fn a_panicking_run_does_not_count_or_block_others() {
        let coalesced = Coalesced::default();
        let panics = || coalesced.run(|| panic!("on purpose"));
        std::panic::catch_unwind(std::panic::AssertUnwindSafe(panics)).unwrap_err();
        let mut is_done = false;
        coalesced.run(|| is_done = true);
        assert!(is_done);
    }
}
