//! Lists the tests of a test binary, and declares how much of the machine each test needs.

use std::process::ExitCode;

use libtest_mimic::{Arguments, Trial};

use crate::{Failed, clusters, trial};

/// Lists functions of the current module as tests. An attribute names a method of [`Test`]: `#[slow]`, `#[busy]` or
/// `#[alone]`.
#[macro_export]
macro_rules! tests {
    ($($(#[$property:ident])* $test:ident),* $(,)?) => {
        vec![$($crate::Test::new(module_path!(), stringify!($test), $test)$(.$property())*),*]
    };
}

/// The return type of a test function: `()` if the test fails by panicking, or else a `Result`.
pub trait Outcome {
    /// # Errors
    /// The test has failed.
    fn into_result(self) -> Result<(), Failed>;
}

impl Outcome for () {
    fn into_result(self) -> Result<(), Failed> {
        Ok(())
    }
}

impl Outcome for Result<(), Failed> {
    fn into_result(self) -> Result<(), Failed> {
        self
    }
}

/// A test. It holds one of the machine's [slots](clusters) while it runs.
#[must_use]
pub struct Test {
    name: String,
    body: Box<dyn FnOnce() -> Result<(), Failed> + Send>,
    is_slow: bool,
    slots: usize,
}

impl Test {
    /// A test that is named as Rust's own harness would name it. `module` is the caller's `module_path!()`.
    pub fn new<O: Outcome>(module: &str, name: &str, body: impl FnOnce() -> O + Send + 'static) -> Self {
        let path: Vec<&str> = module.split("::").skip(1).chain([name]).collect();
        Self { name: path.join("::"), body: Box::new(|| body().into_result()), is_slow: false, slots: 1 }
    }

    /// Marks the test as slow, so that it runs only with `--ignored` or `--include-ignored`. A slow test reserves at
    /// least a whole processor, because on a busier machine a store might not recover within the time that its contract
    /// allows.
    pub fn slow(self) -> Self {
        Self { is_slow: true, slots: self.slots.max(clusters::SLOTS_PER_PROCESSOR), ..self }
    }

    /// Reserves a whole processor, for a test that is CPU-heavy, measures time, or starts two clusters.
    pub fn busy(self) -> Self {
        Self { slots: clusters::SLOTS_PER_PROCESSOR, ..self }
    }

    /// Makes the test run while no other test of the same program is running.
    pub fn alone(self) -> Self {
        Self { slots: clusters::total(), ..self }
    }
}

impl From<Test> for Trial {
    fn from(test: Test) -> Self {
        let body = move || {
            let _slots = clusters::reserve(test.slots);
            (test.body)()
        };
        trial(test.name, body).with_ignored_flag(test.is_slow)
    }
}

/// The tests of several modules as one list.
pub fn concat(modules: impl IntoIterator<Item = Vec<Test>>) -> Vec<Test> {
    modules.into_iter().flatten().collect()
}

/// Runs the tests that the command line selects. They start in the order in which they are listed.
pub fn run(modules: impl IntoIterator<Item = Vec<Test>>) -> ExitCode {
    let trials = modules.into_iter().flatten().map(Trial::from).collect();
    let mut arguments = Arguments::from_args();
    arguments.test_threads.get_or_insert(clusters::total());
    libtest_mimic::run(&arguments, trials).exit_code()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_have_the_path_of_their_module_and_slow_ones_are_listed_as_ignored() {
        fn short() {}
        fn long() {}
        let tests = tests![
            short,
            #[slow]
            long
        ];
        let trials: Vec<Trial> = tests.into_iter().map(Trial::from).collect();
        let listed: Vec<_> = trials.iter().map(|trial| (trial.name(), trial.has_ignored_flag())).collect();
        assert_eq!(listed, [("list::tests::short", false), ("list::tests::long", true)]);
    }
}
