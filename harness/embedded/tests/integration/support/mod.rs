//! What the tests share: a state directory of their own, a client, and a look at the host before and after.

pub mod client;
pub mod host;
pub mod kubernetes;
pub mod pods;

use std::path::PathBuf;
use std::time::Duration;

use gauntlet_embedded::Config;
use live_test::{Failed, Outcome, Test};

/// How long anything may take on a busy machine.
pub const DEADLINE: Duration = Duration::from_secs(60);

/// A test that has the module and the name of the function `body`. `run` sets up what `body` needs, and calls it.
pub fn named_after<T: Send + 'static, O: Outcome>(body: T, run: impl FnOnce(T) -> O + Send + 'static) -> Test {
    let (module, name) = std::any::type_name::<T>().rsplit_once("::").expect("a function has a path");
    Test::new(module, name, move || run(body))
}

/// A private state directory.
pub struct Sandbox {
    directory: tempfile::TempDir,
}

impl Sandbox {
    pub fn new() -> Result<Self, Failed> {
        Ok(Self { directory: tempfile::tempdir()? })
    }

    pub fn state_dir(&self) -> PathBuf {
        self.directory.path().join("state")
    }

    pub fn config(&self, id: &str) -> Config {
        Config { state_dir: self.state_dir(), kubernetes: kubernetes::programs(), ..Config::new(id, 2) }
    }
}
