//! Tests that a hostile repository cannot read anything outside itself, and that ordinary repositories keep working.
//!
//! - `files`: what is read, written and executed; `ignored`: files that git ignores; `network`: what is fetched

mod files;
mod ignored;
mod network;

use crate::support::{Place, finish};
use nix::libc;
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};
use std::process::Command;

/// The content of every file that must not be read. It is also a valid Kubernetes object name, so a leak can show up as
/// a name in the output.
const CANARY: &str = "canary-7f3a";

/// A pod that needs a missing ConfigMap, whose name `lint` prints.
fn pod(name: &str) -> String {
    let container = format!("{{name: web, image: 'shop/web:1', envFrom: [{{configMapRef: {{name: {name}}}}}]}}");
    format!("{{apiVersion: v1, kind: Pod, metadata: {{name: web}}, spec: {{containers: [{container}]}}}}")
}

/// A checkout named `shop`. Files with the canary text are in its `.git` directory, and in the sibling directory
/// `outside`.
struct Checkout(Place);

impl Checkout {
    /// Creates the checkout with these files. In their contents, `OUTSIDE` is replaced by the path of the directory
    /// `outside`. Content of the form `-> TARGET` creates a symbolic link.
    fn new(files: &[(&str, &str)]) -> Self {
        let place = Place::with_files(&[
            ("shop/.git/config", CANARY),
            ("outside/file", CANARY),
            ("outside/values.yaml", &format!("name: {CANARY}")),
            ("outside/base/pod.yaml", &pod(CANARY)),
            ("outside/base/kustomization.yaml", "resources: [pod.yaml]"),
            ("outside/chart/Chart.yaml", "{apiVersion: v2, name: private, version: 1.0.0}"),
            ("outside/chart/values.yaml", "{}"),
            ("outside/chart/templates/pod.yaml", &pod(CANARY)),
        ]);
        for (name, text) in files {
            let path = place.path("shop").join(name);
            let text = text.replace("OUTSIDE", &place.path("outside").to_string_lossy());
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            match text.strip_prefix("-> ") {
                Some(target) => std::os::unix::fs::symlink(target, path).unwrap(),
                None => std::fs::write(path, text).unwrap(),
            }
        }
        Self(place)
    }

    /// A `gauntlet` command that runs in the root of the checkout, with a canary in its environment.
    fn command(&self, line: &str) -> Command {
        let mut command = self.0.command(&line.split(' ').collect::<Vec<&str>>());
        command.current_dir(self.0.path("shop")).env("SECRET", CANARY);
        command
    }

    fn output(&self, line: &str) -> String {
        output_of(&mut self.command(line))
    }

    /// As [`Self::output`], on a kernel that seems to have no Landlock.
    fn output_without_landlock(&self, line: &str) -> String {
        let rules = [(libc::SYS_landlock_create_ruleset, vec![])].into();
        let missing = SeccompAction::Errno(libc::ENOSYS as u32);
        let filter =
            SeccompFilter::new(rules, SeccompAction::Allow, missing, std::env::consts::ARCH.try_into().unwrap());
        let filter = BpfProgram::try_from(filter.unwrap()).unwrap();
        // A seccomp filter applies only to the calling thread and its children, so use a separate thread.
        let filtered = || {
            seccompiler::apply_filter(&filter).unwrap();
            self.output(line)
        };
        std::thread::scope(|scope| scope.spawn(filtered).join().unwrap())
    }
}

/// A real git checkout with these files, in which `script` has run.
fn git_checkout(files: &[(&str, &str)], script: &str) -> Checkout {
    let checkout = Checkout::new(files);
    let script = format!("rm -r .git; git init -q; {script}");
    assert!(Command::new("sh").args(["-ec", &script]).current_dir(checkout.0.path("shop")).status().unwrap().success());
    checkout
}

/// All that a command prints, and its exit code.
fn output_of(command: &mut Command) -> String {
    let ended = finish(command);
    format!("{}{}exit code {}", ended.stdout, ended.stderr, ended.code)
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([files::tests(), ignored::tests(), network::tests()])
}
