//! Measures the load of this machine during a run, to decide how many clusters can run at once.
//!
//! Scenarios mostly wait, but the CPU use of a cluster depends on the deployment: from a tenth of a processor to two.
//! Each *worker* runs scenarios on a cluster of its own. A run begins with one worker, adds a worker whenever the
//! measured load leaves room for another, and pauses one when the processors are saturated. If saturation makes a
//! scenario inconclusive, the rest of the run uses one worker less.

use crate::options::Schedule;
use parking_lot::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit};

/// The interval between two samples.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);

/// The CPU utilization that the workers should stay below, and the utilization that counts as saturated.
const TARGET_LOAD: f64 = 0.85;
const SATURATED_LOAD: f64 = 0.95;

/// The CPU utilization allowed if all workers peaked at once. It exceeds 1 because peaks seldom coincide.
const MAX_LOAD_AT_PEAKS: f64 = 1.2;

/// The number of samples over which a peak is averaged.
const PEAK_SAMPLES: usize = 20;

/// The number of samples that are averaged for the present load, the sustained load and the usual load, respectively.
const PRESENT_SAMPLES: usize = 3;
const SUSTAINED_SAMPLES: usize = 8;
const USUAL_SAMPLES: usize = 30;

/// The memory to leave free, in bytes.
const SPARE_BYTES: u64 = 1 << 30;

/// The number of processors that a control plane keeps busy during the few seconds of its start.
const PROCESSORS_PER_LAUNCH: usize = 2;

/// The load of the machine in one second.
#[derive(Debug, Clone, Copy)]
struct Sample {
    /// The share of the processors that were busy.
    busy: f64,
    workers: usize,
    /// Whether a control plane was starting. The load of such a sample does not show what scenarios need.
    has_launch: bool,
}

pub(crate) struct Capacity {
    /// Whether the number of workers follows the measured load. See [`Schedule::adapts`].
    adapts: bool,
    processors: usize,
    /// Whether scenarios will run clients that write, and no sample includes the load of such clients yet.
    is_load_unknown: AtomicBool,
    free_bytes_before: Option<u64>,
    workers: AtomicUsize,
    max_workers: AtomicUsize,
    launches: Semaphore,
    max_launches: usize,
    samples: Mutex<Vec<Sample>>,
}

/// A worker's permission to run scenarios. Dropping it frees the slot.
pub(crate) struct Admission<'a>(&'a Capacity);

impl Drop for Admission<'_> {
    fn drop(&mut self) {
        self.0.workers.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Capacity {
    pub fn new(schedule: &Schedule, has_writers: bool) -> Self {
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        let max_launches =
            if schedule.adapts { processors.div_ceil(PROCESSORS_PER_LAUNCH) } else { schedule.parallel.max(1) };
        Self {
            adapts: schedule.adapts,
            processors,
            is_load_unknown: AtomicBool::new(has_writers),
            free_bytes_before: free_bytes(),
            workers: AtomicUsize::new(0),
            max_workers: AtomicUsize::new(usize::MAX),
            launches: Semaphore::new(max_launches),
            max_launches,
            samples: Mutex::default(),
        }
    }

    /// Samples the load forever. No additional worker is admitted unless this future is polled.
    pub async fn measure(&self) {
        loop {
            let is_launching = || self.launches.available_permits() < self.max_launches;
            let before = Ticks::read();
            let was_launching = is_launching();
            tokio::time::sleep(SAMPLE_INTERVAL).await;
            let Some(busy) = Ticks::read().zip(before).map(|(now, before)| now.busy_since(before)) else { continue };
            let workers = self.workers.load(Ordering::Relaxed);
            let has_launch = was_launching || is_launching();
            self.samples.lock().push(Sample { busy: busy / self.processors as f64, workers, has_launch });
        }
    }

    /// Waits until the machine has room for another worker. The first worker ignores the load, and waits only while
    /// `max_workers` workers are running. Returns `None` as soon as `needed` returns false.
    pub async fn admit(&self, is_first: bool, needed: impl Fn() -> bool) -> Option<Admission<'_>> {
        while needed() {
            let workers = self.workers.load(Ordering::Relaxed);
            let fits =
                || has_room(&self.samples.lock(), workers) && self.has_memory(workers) && self.has_reserve(workers);
            if workers < self.max_workers.load(Ordering::Relaxed) && (is_first || !self.adapts || fits()) {
                self.workers.fetch_add(1, Ordering::Relaxed);
                return Some(Admission(self));
            }
            tokio::time::sleep(SAMPLE_INTERVAL / 4).await;
        }
        None
    }

    /// Whether the number of processors allows one more worker besides these `workers`. An idle deployment does not
    /// show how much CPU it needs once clients write to it. Until that has been measured, there is at most one worker
    /// per processor.
    fn has_reserve(&self, workers: usize) -> bool {
        workers < self.processors || !self.is_load_unknown.load(Ordering::Relaxed)
    }

    /// Notes that the samples now include a scenario with its clients.
    pub fn load_was_seen(&self) {
        self.is_load_unknown.store(false, Ordering::Relaxed);
    }

    /// Whether the free memory covers [`SPARE_BYTES`] plus twice the average that a worker has used so far.
    fn has_memory(&self, workers: usize) -> bool {
        let Some((before, now)) = self.free_bytes_before.zip(free_bytes()) else { return false };
        now >= SPARE_BYTES + 2 * before.saturating_sub(now) / workers.max(1) as u64
    }

    /// Waits until a control plane may start. Hold the permit until the control plane is up.
    pub async fn launch(&self) -> Option<SemaphorePermit<'_>> {
        self.launches.acquire().await.ok()
    }

    /// Whether a worker should pause. The first worker pauses only if the limit on the number of workers is exceeded.
    pub fn is_too_many(&self, is_first: bool) -> bool {
        let is_saturated =
            self.adapts && mean(&self.samples.lock(), SUSTAINED_SAMPLES, |sample| sample.busy) >= SATURATED_LOAD;
        self.workers.load(Ordering::Relaxed) > self.max_workers.load(Ordering::Relaxed) || (is_saturated && !is_first)
    }

    /// Lowers the limit to one worker less than are running, but not below one.
    pub fn shrink(&self) {
        let fewer = self.workers.load(Ordering::Relaxed).saturating_sub(1).max(1);
        self.max_workers.fetch_min(fewer, Ordering::Relaxed);
    }

    /// Marks the current time, to be passed to [`Self::was_crowded_since`].
    pub fn mark(&self) -> usize {
        self.samples.lock().len()
    }

    /// Whether automatically added workers have saturated the processors since `mark`.
    pub fn was_crowded_since(&self, mark: usize) -> bool {
        self.adapts && is_crowded(self.samples.lock().get(mark..).unwrap_or_default())
    }
}

/// The mean of a value over the last `count` samples in which no control plane was starting.
fn mean(samples: &[Sample], count: usize, value: impl Fn(&Sample) -> f64) -> f64 {
    let values: Vec<f64> = samples.iter().rev().filter(|sample| !sample.has_launch).take(count).map(value).collect();
    values.iter().sum::<f64>() / values.len().max(1) as f64
}

/// Whether the latest samples were taken with exactly `workers` workers, and show enough idle CPU for one more.
fn has_room(samples: &[Sample], workers: usize) -> bool {
    let is_measured = samples
        .last_chunk::<PRESENT_SAMPLES>()
        .is_some_and(|last| last.iter().all(|sample| sample.workers == workers && !sample.has_launch));
    let load_per_worker = |count| mean(samples, count, |sample| sample.busy / sample.workers.max(1) as f64);
    let with_one_more = (workers + 1) as f64;
    is_measured
        && load_per_worker(PRESENT_SAMPLES).max(load_per_worker(USUAL_SAMPLES)) * with_one_more <= TARGET_LOAD
        && peak_per_worker(samples) * with_one_more <= MAX_LOAD_AT_PEAKS
}

/// The highest sustained load of one worker in the whole run. Old peaks count too, because a deployment that has needed
/// that much CPU once will need it again.
fn peak_per_worker(samples: &[Sample]) -> f64 {
    let load_per_worker: Vec<f64> = samples
        .iter()
        .filter(|sample| !sample.has_launch)
        .map(|sample| sample.busy / sample.workers.max(1) as f64)
        .collect();
    load_per_worker
        .windows(PEAK_SAMPLES)
        .map(|window| window.iter().sum::<f64>() / PEAK_SAMPLES as f64)
        .fold(0.0, f64::max)
}

fn is_crowded(samples: &[Sample]) -> bool {
    samples
        .windows(PRESENT_SAMPLES)
        .any(|window| window.iter().all(|sample| sample.workers > 1 && sample.busy >= SATURATED_LOAD))
}

/// The total and the idle CPU time of all processors, from `/proc/stat`.
#[derive(Clone, Copy)]
struct Ticks {
    all: u64,
    idle: u64,
    processors: usize,
}

impl Ticks {
    fn read() -> Option<Self> {
        let stat = std::fs::read_to_string("/proc/stat").ok()?;
        let mut lines = stat.lines().filter(|line| line.starts_with("cpu"));
        // User, nice, system, idle, iowait, irq, softirq, steal.
        let times: Vec<u64> =
            lines.next()?.split_whitespace().skip(1).take(8).map_while(|field| field.parse().ok()).collect();
        Some(Self { all: times.iter().sum(), idle: times.get(3..5)?.iter().sum(), processors: lines.count() })
    }

    /// The number of processors that were busy.
    fn busy_since(self, before: Self) -> f64 {
        let all = self.all.saturating_sub(before.all);
        let idle = self.idle.saturating_sub(before.idle);
        all.saturating_sub(idle) as f64 / all.max(1) as f64 * self.processors as f64
    }
}

/// The memory that the machine has available, or less in a container with a limit.
fn free_bytes() -> Option<u64> {
    let number = |file: &str, key: &str| -> Option<u64> {
        let text = std::fs::read_to_string(file).ok()?;
        text.lines().find_map(|line| line.strip_prefix(key))?.split_whitespace().next()?.parse().ok()
    };
    let in_container = number("/sys/fs/cgroup/memory.max", "").zip(number("/sys/fs/cgroup/memory.stat", "anon "));
    let available = number("/proc/meminfo", "MemAvailable:")? * 1024;
    Some(in_container.map_or(available, |(limit, used)| available.min(limit.saturating_sub(used))))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds samples from `(seconds, load, workers)` periods. A full load marks the start of a control plane.
    fn samples(periods: &[(usize, f64, usize)]) -> Vec<Sample> {
        periods
            .iter()
            .flat_map(|&(seconds, busy, workers)| vec![Sample { busy, workers, has_launch: busy == 1.0 }; seconds])
            .collect()
    }

    #[test]
    fn a_worker_is_admitted_only_if_those_that_work_were_seen_to_leave_room() {
        for (why, periods, workers, expected) in [
            ("nothing is known", &[][..], 1, false),
            ("a launch does not count", &[(6, 1.0, 1), (3, 0.2, 1)], 1, true),
            ("a launch goes on", &[(9, 0.2, 1), (1, 1.0, 1)], 1, false),
            ("the last one has just come", &[(9, 0.1, 1)], 2, false),
            ("one needs more than half", &[(30, 0.6, 1)], 1, false),
            ("a short lull", &[(27, 0.7, 1), (3, 0.1, 1)], 1, false),
            ("a long lull after a heavy start", &[(25, 0.9, 1), (60, 0.1, 1)], 1, false),
            ("a long lull after a short start", &[(5, 0.9, 1), (60, 0.1, 1)], 1, true),
            ("the load has just begun", &[(27, 0.1, 1), (3, 0.7, 1)], 1, false),
            ("five wait", &[(30, 0.6, 5)], 5, true),
        ] {
            assert_eq!(has_room(&samples(periods), workers), expected, "{why}");
        }
    }

    #[test]
    fn only_several_workers_crowd_the_machine() {
        assert!(is_crowded(&samples(&[(9, 0.5, 2), (3, 0.99, 2), (9, 0.5, 1)])));
        assert!(!is_crowded(&samples(&[(30, 0.99, 1), (30, 0.8, 2)])));
    }

    #[test]
    fn workers_outnumber_the_processors_only_once_the_load_of_writers_was_seen() {
        let capacity = Capacity::new(&Schedule { parallel: 8, adapts: true, ..Schedule::default() }, true);
        assert!(capacity.has_reserve(capacity.processors - 1) && !capacity.has_reserve(capacity.processors));
        capacity.load_was_seen();
        assert!(capacity.has_reserve(capacity.processors));
    }

    #[tokio::test]
    async fn after_a_shrink_even_the_first_worker_leaves_until_there_is_room() {
        let capacity = Capacity::new(&Schedule { parallel: 2, adapts: false, ..Schedule::default() }, false);
        let first = capacity.admit(true, || true).await;
        let second = capacity.admit(false, || true).await;
        capacity.shrink();
        assert!(capacity.is_too_many(true));
        drop(first);
        assert!(!capacity.is_too_many(false));
        assert!(futures::poll!(std::pin::pin!(capacity.admit(true, || true))).is_pending());
        drop(second);
        assert!(capacity.admit(true, || true).await.is_some());
    }
}
