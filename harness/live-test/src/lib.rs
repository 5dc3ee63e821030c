//! Test programs whose tests need something that a machine may lack: root, Docker, an installed program. Where it is
//! missing, a test is reported as *ignored*, with the reason, and never as passed.
//!
//! The test harness of Rust decides at compile time what is ignored. So these programs have `harness = false` in their
//! `Cargo.toml`, and name their tests themselves. A test that is not named is dead code, which the compiler reports.
//!
//! ```
//! fn a_container_starts() {
//!     live_test::require_root();
//!     // …
//! }
//!
//! live_test::main![a_container_starts];
//! ```
//!
//! An asynchronous test has the attribute `#[tokio::main(flavor = "current_thread")]`, which makes it an ordinary function.

pub mod clusters;
pub mod ordinary_user;

use std::panic::{AssertUnwindSafe, catch_unwind, panic_any, resume_unwind};
use std::path::PathBuf;
use std::process::ExitCode;

pub use libtest_mimic::{Arguments, Failed, Trial};
use libtest_mimic::{Completion, run as run_trials};

/// Where this environment variable is set, a missing requirement fails the test: a continuous integration job that has
/// everything must not become green by ignoring tests.
pub const REQUIRE_ALL: &str = "GAUNTLET_REQUIRE_ALL";

/// The reason why a test cannot run here, used as the payload of the panic that ends it.
struct Missing(String);

/// The `main` function of a test program with these tests.
#[macro_export]
macro_rules! main {
    ($($test:path),* $(,)?) => {
        fn main() -> ::std::process::ExitCode {
            $crate::run(&[$((stringify!($test), $test)),*])
        }
    };
}

/// Like [`main!`], for tests that mostly wait for child processes: runs more tests concurrently than there are CPUs.
#[macro_export]
macro_rules! main_of_waiting_tests {
    ($($test:path),* $(,)?) => {
        fn main() -> ::std::process::ExitCode {
            $crate::run_with(&$crate::waiting_arguments(), &[$((stringify!($test), $test)),*])
        }
    };
}

/// Concurrent waiting tests per CPU. Each begins by starting a control plane.
const WAITING_PER_PROCESSOR: usize = 2;

/// The command-line arguments, with a default of three test threads per CPU.
pub fn waiting_arguments() -> Arguments {
    let mut arguments = Arguments::from_args();
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    arguments.test_threads.get_or_insert(WAITING_PER_PROCESSOR * processors);
    arguments
}

/// Runs the tests that the command line selects.
pub fn run(tests: &[(&'static str, fn())]) -> ExitCode {
    run_with(&Arguments::from_args(), tests)
}

/// Runs the tests that the arguments select.
pub fn run_with(arguments: &Arguments, tests: &[(&'static str, fn())]) -> ExitCode {
    let trial = |(name, test): &(&'static str, fn())| {
        let test = *test;
        trial(name.replace(' ', ""), move || {
            test();
            Ok(())
        })
    };
    run_trials(arguments, tests.iter().map(trial).collect()).exit_code()
}

/// A test that may end with [`ignore`], for programs with a `main` function of their own.
pub fn trial(name: impl Into<String>, test: impl FnOnce() -> Result<(), Failed> + Send + 'static) -> Trial {
    Trial::ignorable_test(name, move || match catch_unwind(AssertUnwindSafe(test)) {
        Ok(outcome) => outcome.map(|()| Completion::Completed),
        Err(payload) => match payload.downcast::<Missing>() {
            Ok(missing) => Ok(Completion::ignored_with(missing.0)),
            Err(payload) => resume_unwind(payload),
        },
    })
}

/// Ends the current test and reports it as ignored. It must be called on the test's own thread.
///
/// # Panics
/// Always: that is how the test ends. With [`REQUIRE_ALL`] it is a failure.
pub fn ignore(reason: impl Into<String>) -> ! {
    let reason = reason.into();
    if std::env::var_os(REQUIRE_ALL).is_some() {
        panic_any(format!("{REQUIRE_ALL} is set, but: {reason}"));
    }
    // Unlike a panic, this prints nothing.
    resume_unwind(Box::new(Missing(reason)))
}

/// Ends the current test as ignored unless the command line has `--include-ignored`. For slow tests that run nightly.
/// Nothing is missing, so [`REQUIRE_ALL`] does not make it a failure.
pub fn only_when_asked() {
    if !std::env::args().any(|argument| argument == "--include-ignored" || argument == "--ignored") {
        resume_unwind(Box::new(Missing("slow, runs nightly: add --include-ignored".to_owned())));
    }
}

/// Ends the current test as ignored unless `condition` holds.
pub fn require(condition: bool, reason: &str) {
    if !condition {
        ignore(reason);
    }
}

/// Ends the current test as ignored unless this process runs as root.
pub fn require_root() {
    require(rustix::process::geteuid().is_root(), "needs root");
}

/// Ends the current test as ignored unless this program is installed.
pub fn require_program(name: &str) {
    let path = std::env::var_os("PATH").unwrap_or_default();
    // Servers are installed in sbin folders, which an ordinary user's `PATH` may lack.
    let folders = std::env::split_paths(&path).chain(["/usr/local/sbin", "/usr/sbin", "/sbin"].map(PathBuf::from));
    let is_installed = folders.map(|folder| folder.join(name)).any(|file| file.is_file());
    require(is_installed, &format!("needs {name}"));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn conclusion(test: fn()) -> (u64, u64, u64) {
        let arguments = Arguments { quiet: true, ..Arguments::default() };
        let test = trial("test", move || {
            test();
            Ok(())
        });
        let conclusion = run_trials(&arguments, vec![test]);
        (conclusion.num_passed, conclusion.num_failed, conclusion.num_ignored)
    }

    #[test]
    fn a_missing_requirement_is_reported_as_ignored() {
        assert_eq!(conclusion(|| require(false, "needs a unicorn")), (0, 0, 1));
        assert_eq!(conclusion(|| require_program("no-such-program")), (0, 0, 1));
        assert_eq!(conclusion(|| require_program("sh")), (1, 0, 0));
    }

    #[test]
    fn a_panic_is_a_failure() {
        assert_eq!(conclusion(|| assert_eq!(1, 2, "on purpose")), (0, 1, 0));
    }
}
