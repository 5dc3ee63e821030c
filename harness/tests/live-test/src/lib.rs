//! A harness for tests that need something that a machine may lack: root, Docker, or an installed program. If a
//! requirement is missing, the test is reported as *ignored*, with the reason, and never as passed.
//!
//! Rust's built-in test harness decides at compile time which tests are ignored. Test binaries that use this crate
//! therefore set `harness = false` in their `Cargo.toml`, and each module lists its tests. A test that is not listed is
//! dead code, which the compiler reports.
//!
//! ```no_run
//! fn a_container_starts() {
//!     live_test::require_root();
//!     // …
//! }
//!
//! fn a_thousand_containers_start() {
//!     // …
//! }
//!
//! fn main() -> std::process::ExitCode {
//!     live_test::run([live_test::tests![a_container_starts, #[slow] a_thousand_containers_start]])
//! }
//! ```
//!
//! An asynchronous test has `#[tokio::main(flavor = "current_thread")]`, which makes it an ordinary function.

mod clusters;
mod list;
pub mod ordinary_user;
pub mod programs;

use std::panic::{AssertUnwindSafe, catch_unwind, panic_any, resume_unwind};

pub use libtest_mimic::Failed;
use libtest_mimic::{Completion, Trial};
pub use list::{Outcome, Test, concat, run};

/// If this environment variable is set, a missing requirement fails the test. This keeps a CI job that should meet all
/// requirements from passing by ignoring tests.
pub const REQUIRE_ALL: &str = "GAUNTLET_REQUIRE_ALL";

/// The reason why a test cannot run here, used as the payload of the panic that ends it.
struct Missing(String);

/// A test that may end with [`ignore`].
fn trial(name: impl Into<String>, test: impl FnOnce() -> Result<(), Failed> + Send + 'static) -> Trial {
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
/// Always unwinds, which is how the test ends. If [`REQUIRE_ALL`] is set, the test fails instead of being ignored.
pub fn ignore(reason: impl Into<String>) -> ! {
    let reason = reason.into();
    if std::env::var_os(REQUIRE_ALL).is_some() {
        panic_any(format!("{REQUIRE_ALL} is set, but: {reason}"));
    }
    // Unlike a panic, this prints nothing.
    resume_unwind(Box::new(Missing(reason)))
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

/// Ends the current test as ignored unless the machine has this program or can [install](programs) it.
///
/// # Panics
/// The installation fails.
pub fn require_program(name: &str) {
    match programs::ensure(name) {
        Ok(()) => {}
        Err(error) if error.kind() == std::io::ErrorKind::Unsupported => ignore(error.to_string()),
        Err(error) => panic!("cannot install {name}: {error}"),
    }
}

/// Ends the current test as ignored unless it has the rights and the packages that an embedded cluster needs.
pub fn require_cluster() {
    require_root();
    require_program("runc");
    require_program("nft");
}

#[cfg(test)]
mod tests {
    use super::*;
    use libtest_mimic::Arguments;

    fn conclusion(test: fn()) -> (u64, u64, u64) {
        let arguments = Arguments { logfile: Some("/dev/null".to_owned()), ..Arguments::default() };
        let test = trial("test", move || {
            test();
            Ok(())
        });
        let conclusion = libtest_mimic::run(&arguments, vec![test]);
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
