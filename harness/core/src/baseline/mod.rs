//! Metrics of earlier runs, and whether those of a new one are worse than noise explains.
//!
//! - [`measurement`]: one metric of one run, as a line of the file that keeps them
//! - [`rank`]: how likely it is by chance alone that new values are as large as they are
//! - [`mod@compare`]: distinguishes regressions from noise, over all metrics together
//!
//! # The method
//! Runs take minutes, so there are few of them; and their measurements have heavy tails: a split election, a slow node.
//! So no distribution is assumed. Each metric is tested with the exact one-sided Wilcoxon-Mann-Whitney rank test: if
//! both systems were the same, every ordering of old and new values would be equally likely. Holm's procedure applies
//! one significance level to all metrics together: it bounds the probability that a healthy system raises any false
//! alarm in one comparison. Small changes are ignored, however significant: a time must be a quarter longer and half a
//! second longer, as the median over all pairs of a new and an old value; the mean loss must rise by 0.05 percent or by
//! one.
//!
//! The price is that one new value can never show a regression: against twenty earlier runs it is the largest by chance
//! once in 21 times. With twenty earlier runs, twelve metrics, noise of 10 to 25 % and a level of 5 %, a doubled time
//! is found within five repetitions at least 95 times in 100, even with heavy tails (`tests/baseline.rs` in this
//! crate).

mod compare;
mod measurement;
pub mod rank;

pub use compare::{Baseline, Change, Comparison, MetricComparison, Sample, compare, repeats_needed};
pub use measurement::{Kind, Measurement, MetricKey, Origin, parse, render};
