//! Runs the `gauntlet` binary as a user does, with separate state and report directories for each test.

pub mod elsewhere;
pub mod host;
pub mod http;
pub mod machine;
pub mod releases;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

/// A command's exit code and output.
pub struct Ended {
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

impl Ended {
    /// Stdout and stderr with all whitespace collapsed to single spaces, so that line wrapping does not matter.
    pub fn words(&self) -> String {
        words(&format!("{}{}", self.stdout, self.stderr))
    }

    #[track_caller]
    pub fn assert_code(&self, code: i32) {
        assert_eq!(self.code, code, "{}{}", self.stdout, self.stderr);
    }

    /// Asserts the exit code, and that standard output has each of these texts.
    #[track_caller]
    pub fn assert_stdout(&self, code: i32, texts: &[&str]) {
        self.assert_in(&self.stdout, code, texts);
    }

    /// Asserts the exit code, and that standard error has each of these texts.
    #[track_caller]
    pub fn assert_stderr(&self, code: i32, texts: &[&str]) {
        self.assert_in(&self.stderr, code, texts);
    }

    /// Asserts the exit code, and that `output` has each of these texts, wherever its lines are wrapped.
    #[track_caller]
    fn assert_in(&self, output: &str, code: i32, texts: &[&str]) {
        self.assert_code(code);
        let unwrapped = words(output);
        for text in texts {
            let is_found = output.contains(text) || unwrapped.contains(&words(text));
            assert!(is_found, "{text:?} is not where it is expected:\n{}{}", self.stdout, self.stderr);
        }
    }
}

/// A text with single spaces between its words.
pub fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Asserts the exit code, and that the [words](Ended::words) of a command have each of these texts.
#[track_caller]
pub fn assert_says(ended: &Ended, code: i32, texts: &[&str]) {
    ended.assert_in(&ended.words(), code, texts);
}

/// A temporary directory for one test, which holds its input files, its cluster state and its reports.
pub struct Place {
    pub directory: tempfile::TempDir,
}

impl Place {
    pub fn new() -> Self {
        Self { directory: tempfile::tempdir().expect("a temporary directory") }
    }

    /// A place with these files.
    pub fn with_files(files: &[(&str, &str)]) -> Self {
        let place = Self::new();
        for (name, text) in files {
            place.write(name, text);
        }
        place
    }

    /// Writes a file, and makes its directory if that is missing.
    pub fn write(&self, name: &str, text: &str) {
        let path = self.path(name);
        std::fs::create_dir_all(path.parent().expect("a directory")).expect("the directory can be made");
        std::fs::write(path, text).expect("the file can be written");
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// The command, not yet started. Runs get `--verbose`, because tests wait for lines of that output.
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_gauntlet"));
        if arguments.first() == Some(&"run") {
            command.arg("--verbose");
        }
        command
            .args(arguments)
            .current_dir(self.directory.path())
            .env("GAUNTLET_STATE_DIR", self.path("state"))
            .env("GAUNTLET_PULL", "never")
            .env_remove("RUST_LOG")
            .env("CI", "1");
        command
    }

    pub fn gauntlet(&self, arguments: &[&str]) -> Ended {
        finish(&mut self.command(arguments))
    }

    /// Runs `gauntlet` with the words of this line as its arguments.
    pub fn run_line(&self, line: &str) -> Ended {
        self.gauntlet(&Vec::from_iter(line.split(' ')))
    }

    /// The directory of the only run below `reports`.
    pub fn only_run(&self, reports: &str) -> PathBuf {
        self.path(reports).read_dir().expect("reports").flatten().next().expect("a run").path()
    }

    /// A file in the report of the only run.
    pub fn report(&self, file: &str) -> String {
        std::fs::read_to_string(self.only_run("reports").join(file)).expect(file)
    }

    /// Copies a bundled system here, for changes to its files.
    pub fn copy_of(&self, system: &str) -> PathBuf {
        // Install kubectl for its kustomize. Without it, a run would read the pre-rendered manifests, which lack the
        // test's changes.
        releases::kubectl();
        let bundled = in_harness("../scenarios/systems").join(system);
        let copy = self.path("system");
        copy_directory(&bundled, &copy);
        copy
    }

    /// Copies Cordum here and changes its contract.
    pub fn system(&self, change: impl Fn(String) -> String) -> PathBuf {
        let copy = self.copy_of("cordum");
        let file = copy.join("system.yaml");
        let text = std::fs::read_to_string(&file).expect("the contract is there");
        std::fs::write(&file, change(text)).expect("the contract can be written");
        copy
    }
}

/// Requires root, and runs `gauntlet run` with the words of `arguments` in a place with these files.
pub fn run_as_root(files: &[(&str, &str)], arguments: &str) -> Ended {
    live_test::require_root();
    Place::with_files(files).run_line(&format!("run {arguments}"))
}

/// On drop, deletes the clusters that runs have kept in a test's directory, even after a failed assertion.
pub struct Retained<'a>(pub &'a Place);

impl Drop for Retained<'_> {
    fn drop(&mut self) {
        for cluster in self.0.path("state/clusters").read_dir().into_iter().flatten().flatten() {
            self.0.gauntlet(&["cluster", "down", &cluster.file_name().to_string_lossy()]);
        }
    }
}

/// Starts a run and waits until it prints a line that starts with `moment`. Returns the run id and the process.
pub fn run_until(mut command: Command, moment: &str) -> (String, Child) {
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("the program starts");
    let mut lines = BufReader::new(child.stderr.take().expect("standard error is piped")).lines();
    let mut run = None;
    let mut printed = String::new();
    for line in lines.by_ref().map_while(Result::ok) {
        if let Some(rest) = line.strip_prefix("run ") {
            run = rest.split(':').next().map(str::to_owned);
        }
        printed.push_str(&line);
        printed.push('\n');
        if line.starts_with(moment) {
            // Keep draining stderr, so that the run does not block on it.
            std::thread::spawn(move || lines.for_each(drop));
            return (run.expect("a run prints its id first"), child);
        }
    }
    let ended = child.wait().expect("the run has closed its output, so it ends");
    panic!("the run ended with {ended} before it reached `{moment}`:\n{printed}");
}

/// Sends a signal to a run, and returns the exit code with which it ends.
pub fn end_with(run: &mut Child, signal: Signal) -> Option<i32> {
    let process = Pid::from_raw(i32::try_from(run.id()).expect("a process id"));
    kill(process, signal).expect("the run can be signalled");
    run.wait().expect("the run ends").code()
}

/// A Deployment in the namespace `shop`. `pod` is the spec of its pods, as a line of YAML.
pub fn deployment(name: &str, replicas: Option<u32>, pod: &str) -> String {
    let replicas = replicas.map(|count| format!("replicas: {count}, ")).unwrap_or_default();
    format!(
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: {name}, namespace: shop}}\n\
         spec: {{{replicas}selector: {{matchLabels: {{app: {name}}}}}, \
         template: {{metadata: {{labels: {{app: {name}}}}}, spec: {{{pod}}}}}}}\n"
    )
}

/// Runs a command to its end.
pub fn finish(command: &mut Command) -> Ended {
    ended(command.output().expect("the program starts"))
}

pub fn ended(output: Output) -> Ended {
    Ended {
        code: output.status.code().unwrap_or(-1),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    }
}

/// A path below the directory `harness`.
pub fn in_harness(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

/// The root of the repository.
pub fn root() -> PathBuf {
    in_harness("..")
}

/// The text of a file, by its path from the root of the repository.
pub fn text_of(file: &str) -> String {
    std::fs::read_to_string(root().join(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
}

/// The sorted files with this extension below a directory, except those in directories that end as one of `left_out`.
pub fn files_below(directory: &Path, extension: &str, left_out: &[&str]) -> Vec<PathBuf> {
    let mut files = Vec::new();
    // Skip unreadable directories: only the owner of a run's directory may read it.
    for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() && !left_out.iter().any(|end| path.ends_with(end)) {
            files.extend(files_below(&path, extension, left_out));
        } else if path.extension().is_some_and(|found| found == extension) {
            files.push(path);
        }
    }
    files.sort();
    files
}

/// The Markdown files below a directory, except those in `target` and those of the bundled systems.
pub fn markdown_files(directory: &Path) -> Vec<PathBuf> {
    files_below(directory, "md", &[".git", "target", "scenarios/systems"])
}

/// Asserts that a generated file has this text. With `GAUNTLET_BLESS` it writes the file first.
pub fn assert_published(file: &Path, text: &str) {
    if std::env::var_os("GAUNTLET_BLESS").is_some() {
        std::fs::write(file, text).unwrap();
    }
    let is_current = std::fs::read_to_string(file).is_ok_and(|published| published == text);
    assert!(is_current, "{} is stale: run this test with GAUNTLET_BLESS=1", file.display());
}

pub fn copy_directory(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("a directory can be made");
    for entry in std::fs::read_dir(from).expect("the directory is there").flatten() {
        let target = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy_directory(&entry.path(), &target);
        } else {
            std::fs::copy(entry.path(), target).expect("a file can be copied");
        }
    }
}
