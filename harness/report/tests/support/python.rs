//! Third-party parsers from PyPI for report files, installed in a virtual environment for the tests.

use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

const PACKAGES: [&str; 3] = ["junitparser==5.0.3", "xmlschema==4.3.2", "jsonschema==4.26.0"];

/// Runs `read.py` with these arguments and returns its output. Without the parsers the test is ignored.
pub fn read(arguments: &[&Path]) -> Value {
    static PYTHON: OnceLock<Option<PathBuf>> = OnceLock::new();
    let python = PYTHON.get_or_init(environment).as_ref();
    let python = python.unwrap_or_else(|| live_test::ignore(format!("needs {} from PyPI", PACKAGES.join(", "))));
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/readers/read.py");
    let output = Command::new(python).arg(script).args(arguments).stdin(Stdio::null()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

fn environment() -> Option<PathBuf> {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("readers");
    let python = folder.join("bin/python3");
    let has_them = || run(Command::new(&python).args(["-c", "import junitparser, xmlschema, jsonschema"]));
    if has_them() {
        return Some(python);
    }
    let made = run(Command::new("python3").args(["-m", "venv", "--clear"]).arg(&folder))
        && run(Command::new(&python)
            .args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check"])
            .args(PACKAGES));
    (made && has_them()).then_some(python)
}

fn run(command: &mut Command) -> bool {
    command
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .is_ok_and(|status| status.success())
}
