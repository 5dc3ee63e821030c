//! This machine's CPU pressure over an interval, and whether it explains a probe timeout.

use std::time::Duration;

/// The typical duration of an exec probe on an idle machine; other probes take less.
const PROBE_DURATION: Duration = Duration::from_millis(200);

/// Pressure is averaged over at least this interval, because any machine is busy for a few seconds when pods start.
const SHORTEST_US: u64 = 10_000_000;

/// The number of runnable tasks is sampled only at instants. The samples count as representative of an interval only if
/// tasks waited for a CPU during at least this percentage of it.
const WAITED_PERCENT: f64 = 90.0;

/// A sample of the kernel's CPU counters.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Reading {
    /// Microseconds since 1970.
    pub at_us: u64,
    /// For how long at least one task had to wait for a processor, in microseconds.
    pub waited_us: u64,
    /// Total CPU time and steal time, in ticks.
    pub ticks: u64,
    pub stolen: u64,
    /// Tasks that run or wait for a processor at this moment.
    pub runnable: u64,
    pub processors: u64,
}

impl Reading {
    /// Parses `/proc/pressure/cpu`, which not every kernel has, and `/proc/stat`. `None` if `/proc/stat` is malformed.
    pub fn parse(at_us: u64, pressure: &str, stat: &str) -> Option<Self> {
        let some = pressure.lines().find(|line| line.starts_with("some "));
        let total = some.and_then(|line| line.rsplit_once("total=")?.1.trim().parse().ok());
        let times = stat.lines().find_map(|line| line.strip_prefix("cpu "))?;
        // User, nice, system, idle, iowait, irq, softirq, steal. The later guest fields are included in user and nice.
        let times: Vec<u64> = times.split_whitespace().take(8).map_while(|time| time.parse().ok()).collect();
        let is_processor = |line: &&str| {
            line.strip_prefix("cpu").is_some_and(|rest| rest.starts_with(|character: char| character.is_ascii_digit()))
        };
        Some(Self {
            at_us,
            waited_us: total.unwrap_or(0),
            ticks: times.iter().sum(),
            stolen: *times.get(7)?,
            runnable: stat.lines().find_map(|line| line.strip_prefix("procs_running "))?.trim().parse().ok()?,
            processors: u64::try_from(stat.lines().filter(is_processor).count()).ok().filter(|count| *count > 0)?,
        })
    }
}

/// CPU pressure over an interval.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Pressure {
    /// The share of the time in which at least one task waited for a CPU.
    pub waited_percent: f64,
    /// The share of CPU time stolen by the hypervisor.
    pub stolen_percent: f64,
    /// The average number of runnable tasks.
    pub runnable: f64,
    pub processors: u64,
}

impl Pressure {
    /// The slowdown factor compared with a dedicated CPU.
    fn slowdown(&self) -> f64 {
        let is_queue = self.waited_percent >= WAITED_PERCENT;
        let queue = if is_queue { (self.runnable / self.processors as f64).max(1.0) } else { 1.0 };
        queue / (1.0 - self.stolen_percent / 100.0).max(0.01)
    }

    /// Whether everything took at least five times as long as usual.
    pub fn is_overload(&self) -> bool {
        self.slowdown() >= 5.0
    }

    /// Whether everything took at least fifteen times as long as usual, which no deadline allows for.
    pub fn explains_any_delay(&self) -> bool {
        self.slowdown() >= 15.0
    }

    /// Whether CPU contention alone can explain a probe exceeding `timeout`.
    pub fn explains_timeout(&self, timeout: Duration) -> bool {
        self.explains_any_delay() || PROBE_DURATION.as_secs_f64() * self.slowdown() >= timeout.as_secs_f64()
    }
}

/// Samples in chronological order.
#[derive(Debug, Default)]
pub struct Readings(Vec<Reading>);

impl Readings {
    pub fn add(&mut self, reading: Reading) {
        self.0.push(reading);
    }

    /// Whether sampling had begun by this time, in microseconds since 1970.
    pub fn began_by(&self, at_us: u64) -> bool {
        self.0.first().is_some_and(|first| first.at_us <= at_us)
    }

    /// The pressure between these times, which are in microseconds since 1970. A shorter interval is extended to the
    /// ten seconds before `to_us`. `None` if the samples cover less than five seconds.
    pub fn during(&self, from_us: u64, to_us: u64) -> Option<Pressure> {
        let from_us = from_us.min(to_us.saturating_sub(SHORTEST_US));
        let first = self.0.partition_point(|reading| reading.at_us <= from_us).saturating_sub(1);
        let end = self.0.partition_point(|reading| reading.at_us < to_us).saturating_add(1).min(self.0.len());
        let readings = self.0.get(first..end)?;
        let first = readings.first()?;
        let last = readings.last()?;
        let lasted_us = last.at_us.saturating_sub(first.at_us);
        if lasted_us < SHORTEST_US / 2 {
            return None;
        }
        let percent = |part: u64, of: u64| (part as f64 * 100.0 / of.max(1) as f64).min(100.0);
        // Exclude the sampling task itself.
        let runnable: u64 = readings.iter().map(|reading| reading.runnable.saturating_sub(1)).sum();
        Some(Pressure {
            waited_percent: percent(last.waited_us.saturating_sub(first.waited_us), lasted_us),
            stolen_percent: percent(last.stolen.saturating_sub(first.stolen), last.ticks.saturating_sub(first.ticks)),
            runnable: runnable as f64 / readings.len() as f64,
            processors: last.processors,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_kernel_counters() {
        let pressure =
            "some avg10=72.65 avg60=24.72 avg300=6.05 total=20503337\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=0\n";
        let stat =
            "cpu  10 0 20 30 1 0 2 7 5 5\ncpu0 5 0 10 15 1 0 1 3 0 0\ncpu1 5 0 10 15 0 0 1 4 0 0\nprocs_running 3\n";
        let read = Reading { at_us: 9, waited_us: 20_503_337, ticks: 70, stolen: 7, runnable: 3, processors: 2 };
        assert_eq!(Reading::parse(9, pressure, stat), Some(read));
        assert_eq!(Reading::parse(9, "", stat), Some(Reading { waited_us: 0, ..read }), "a kernel without pressure");
        assert_eq!(Reading::parse(9, pressure, ""), None);
    }

    #[test]
    fn only_a_machine_that_is_far_too_busy_explains_a_timeout() {
        for (why, waited_percent, stolen_percent, runnable, timeout, expected) in [
            ("two processors that one cluster keeps busy", 60.0, 0.0, 4.0, 1, false),
            ("the same, without a free moment", 100.0, 0.0, 6.0, 1, false),
            ("the same, with a host that takes some", 100.0, 10.0, 6.0, 1, false),
            ("many tasks at single moments only", 40.0, 0.0, 40.0, 1, false),
            ("several clusters", 100.0, 0.0, 16.0, 1, true),
            ("several clusters, and a probe that waits longer", 100.0, 0.0, 16.0, 5, false),
            ("extreme pressure, which explains any other timeout too", 100.0, 0.0, 40.0, 5, true),
            ("some clusters, and a host that takes half", 98.0, 50.0, 6.0, 1, true),
            ("a host that takes nearly everything", 10.0, 90.0, 1.0, 1, true),
        ] {
            let pressure = Pressure { waited_percent, stolen_percent, runnable, processors: 2 };
            assert_eq!(pressure.explains_timeout(Duration::from_secs(timeout)), expected, "{why}");
        }
    }

    #[test]
    fn the_pressure_is_that_of_the_time_that_is_asked_for() {
        let mut readings = Readings::default();
        assert_eq!(readings.during(0, 20_000_000), None);
        // Idle for 20 s, then overloaded for as long.
        for second in 0..=40_u64 {
            let busy = second.saturating_sub(20);
            readings.add(Reading {
                at_us: second * 1_000_000,
                waited_us: busy * 1_000_000,
                ticks: second * 200,
                stolen: busy * 100,
                runnable: if second > 20 { 17 } else { 1 },
                processors: 2,
            });
        }
        let shares = |from: u64, to: u64| {
            let pressure = readings.during(from * 1_000_000, to * 1_000_000)?;
            Some((pressure.waited_percent.round(), pressure.stolen_percent.round()))
        };
        assert_eq!(shares(0, 20), Some((0.0, 0.0)));
        assert_eq!(shares(20, 40), Some((100.0, 50.0)));
        assert_eq!(shares(10, 30), Some((50.0, 25.0)));
        assert_eq!(shares(29, 30), Some((100.0, 50.0)), "the ten seconds before a moment");
        assert_eq!(shares(21, 22), Some((20.0, 10.0)), "a burst is not enough");
        assert_eq!(shares(60, 70), None, "nothing was measured then");
    }
}
