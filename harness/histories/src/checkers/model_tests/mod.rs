//! Tests each checker against a brute-force model, on small random histories.
//!
//! The models share no code with the checkers. The store models try every order of the operations on a sequential
//! store; the timing models look at every instant. Seeds are fixed, and a failure prints its history.

mod pipelines;
mod shared;
mod stores;
mod times;

use std::fmt::Debug;

use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

use super::testing::attempt;
use crate::history::{Attempt, History, Operation, Outcome, Reply};

const CASES: u64 = 10_000;
const SECOND: u64 = 1_000_000;

struct Dice(StdRng);

impl Dice {
    fn below(&mut self, end: u64) -> u64 {
        self.0.random_range(0..end)
    }

    fn one_in(&mut self, times: u64) -> bool {
        self.below(times) == 0
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.0.random_range(0..choices.len())]
    }

    /// Generates a successful operation. Its times are small numbers of whole seconds, so that operations often touch
    /// or overlap.
    fn answered(&mut self, op: Operation, reply: Reply) -> Attempt {
        let begin = self.below(12) * SECOND;
        attempt(op, begin, Some(begin + self.below(4) * SECOND), Outcome::Ok, Some(reply))
    }

    /// Generates an operation with a random outcome.
    fn tried(&mut self, op: Operation, reply: Reply) -> Attempt {
        let answered = self.answered(op, reply);
        if self.below(5) < 3 {
            return answered;
        }
        let outcome = self.pick(&[Outcome::Unknown, Outcome::Unknown, Outcome::Failed, Outcome::Refused]);
        let completed = answered.completed.filter(|_| outcome != Outcome::Unknown || !self.one_in(3));
        Attempt { outcome, completed, reply: None, ..answered }
    }

    /// Returns the same history with distorted timestamps. Either the operations are split between two clients whose
    /// monotonic clocks differ, or the wall clock of the single client jumps back by 20 seconds at a random time.
    fn with_other_clocks(&mut self, history: &History) -> History {
        let mut history = history.clone();
        let has_two = self.one_in(2);
        let set_at = self.below(12) * SECOND;
        for attempt in &mut history.attempts {
            let is_second = has_two && self.one_in(2);
            if is_second {
                attempt.client = "d".into();
            }
            for stamp in std::iter::once(&mut attempt.invoked).chain(&mut attempt.completed) {
                stamp.wall_us += if !has_two && stamp.mono_us < set_at { 20 * SECOND } else { 0 };
                stamp.mono_us += if is_second { 20 * SECOND } else { 0 };
            }
        }
        history
    }
}

/// Runs `case` many times. Each call generates a random history and returns whether that history was correct. Asserts
/// that both correct and incorrect histories were common.
fn compare(case: impl Fn(&mut Dice) -> bool) {
    let correct = (0..CASES).filter(|seed| case(&mut Dice(StdRng::seed_from_u64(*seed)))).count() as u64;
    assert!(correct.min(CASES - correct) >= CASES / 20, "{correct} of {CASES} histories are correct");
}

/// Asserts that a checker has findings if and only if the model rejects the history. Returns `is_correct`.
#[track_caller]
fn agree(is_correct: bool, findings: &[impl Debug], history: &History) -> bool {
    assert_eq!(findings.is_empty(), is_correct, "{findings:?} in {history:#?}");
    is_correct
}

fn begin(attempt: &Attempt) -> u64 {
    attempt.invoked.mono_us
}

fn end(attempt: &Attempt) -> u64 {
    attempt.completed.map_or(u64::MAX, |at| at.mono_us)
}

/// A model of a system that executes one operation at a time.
struct Model<'a, State> {
    /// The state after an operation; `None` if its reply is impossible in this state.
    step: &'a dyn Fn(&State, &Attempt) -> Option<State>,
    /// Returns whether a state equals the final state that the client read back.
    is_final: &'a dyn Fn(&State) -> bool,
}

impl<State: Default> Model<'_, State> {
    /// Whether some sequential order explains the history. The order must contain every successful operation, may
    /// contain any operation with an unknown outcome, and must respect real time.
    fn explains(&self, history: &History) -> bool {
        let possible =
            history.attempts.iter().filter(|attempt| matches!(attempt.outcome, Outcome::Ok | Outcome::Unknown));
        self.search(&State::default(), &possible.collect::<Vec<_>>())
    }

    fn search(&self, state: &State, left: &[&Attempt]) -> bool {
        if !left.iter().any(|attempt| attempt.is_ok()) && (self.is_final)(state) {
            return true;
        }
        (0..left.len()).any(|place| {
            let mut rest = left.to_vec();
            let next = rest.remove(place);
            let is_too_early = rest.iter().any(|other| other.is_ok() && end(other) < begin(next));
            !is_too_early && (self.step)(state, next).is_some_and(|state| self.search(&state, &rest))
        })
    }
}
