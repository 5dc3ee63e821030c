//! Decides which scenarios are worth the time of `--budget`. Does no I/O.

use std::time::Duration;

/// Orders scenarios so that each family, such as `drain` or `redis`, has one turn before any has a second. Within a
/// round, those of `most_telling` come first.
pub fn by_value<'a>(mut names: Vec<&'a str>, most_telling: &[&str]) -> Vec<&'a str> {
    names.sort_by_key(|name| most_telling.iter().position(|telling| telling == name).unwrap_or(usize::MAX));
    let family = |name: &'a str| name.split('.').next();
    let round = |at: usize| names[..at].iter().filter(|other| family(other) == family(names[at])).count();
    let mut order: Vec<usize> = (0..names.len()).collect();
    order.sort_by_key(|at| round(*at));
    order.into_iter().map(|at| names[at]).collect()
}

/// The expected and the measured time of the experiments that have ended.
#[derive(Debug, Default)]
pub(crate) struct Spent {
    pub expected: Duration,
    pub measured: Duration,
}

impl Spent {
    /// How long a scenario will take on this deployment and machine. It is never assumed to be quicker than usual.
    pub fn estimate(&self, usual: Duration) -> Duration {
        if self.expected.is_zero() || self.measured < self.expected {
            return usual;
        }
        usual.mul_f64(self.measured.div_duration_f64(self.expected))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_family_has_a_turn_before_any_has_a_second() {
        let ordered = by_value(vec!["a.1", "a.2", "b.1", "b.2", "c.1"], &["b.2", "b.1", "absent"]);
        assert_eq!(ordered, ["b.2", "a.1", "c.1", "b.1", "a.2"]);
    }

    #[test]
    fn estimates_grow_with_the_measured_times() {
        let seconds = Duration::from_secs;
        for (expected, measured, estimate) in [(0, 0, 40), (0, 9, 40), (60, 30, 40), (60, 90, 60)] {
            let spent = Spent { expected: seconds(expected), measured: seconds(measured) };
            assert_eq!(spent.estimate(seconds(40)), seconds(estimate), "{spent:?}");
        }
    }
}
