//! Third-party parsers from PyPI for report files, installed in a directory of the tests.

use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use test_servers::stdout_of;

const PACKAGES: [&str; 3] = ["junitparser==5.0.3", "xmlschema==4.3.2", "jsonschema==4.26.0"];

/// Runs `read.py` with these arguments and returns its output. Without pip the test is ignored.
pub fn read(arguments: &[&Path]) -> Value {
    static DIRECTORY: LazyLock<PathBuf> = LazyLock::new(install);
    live_test::require_program("pip3");
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/integration/report/readers/read.py");
    serde_json::from_str(&stdout_of(python(&DIRECTORY).arg(script).args(arguments))).unwrap()
}

fn python(packages: &Path) -> Command {
    let mut command = Command::new("python3");
    command.env("PYTHONPATH", packages);
    command
}

/// Installs the parsers unless this Python can import them, and returns their directory.
fn install() -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("readers");
    let imported = python(&directory).args(["-c", "import junitparser, xmlschema, jsonschema"]).output().unwrap();
    if !imported.status.success() {
        let pip = ["-m", "pip", "install", "--quiet", "--upgrade", "--target"];
        stdout_of(python(&directory).args(pip).arg(&directory).args(PACKAGES));
    }
    directory
}
