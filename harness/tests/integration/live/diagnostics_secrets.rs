//! Tests that secrets appear neither in a run's files nor in its output, and that the text around them is kept. The
//! secrets are planted, plain and encoded, wherever a system can leak them: in Secrets, ConfigMaps, environment
//! variables, command lines, annotations and logs.

use crate::support::Place;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Strings that no file may contain. The first eight are prefixes of the planted secrets: plain, in the three base64
/// alignments, URL-encoded, in double base64 and in hex. The last two are from the middle of the long secret, plain and
/// in base64, and match even if that secret is wrapped over several lines.
const PLANTED: [&str; 10] = [
    "plnt-",
    "plntprivate",
    "cGxudC",
    "BsbnQt",
    "wbG50L",
    "plnt%2D",
    "Y0d4dWRD",
    "706c6e742d",
    "eeeeeeeeee",
    "ZWVlZWVl",
];

/// Markers that each file must contain, to prove that its content was collected.
const MARKERS: [(&str, &str); 12] = [
    ("objects/planted.configmaps.json", "example.com/marker"),
    ("objects/planted.configmaps.json", "app.conf"),
    ("objects/planted.pods.json", "MARKER"),
    ("objects/planted.pods.json", "--requirepass"),
    ("logs/planted.talker-", "marker-log REDACTED"),
    ("logs/planted.talker-", "marker-bare REDACTED"),
    ("logs/planted.talker-", "marker-hex REDACTED"),
    ("logs/planted.talker-", "twice REDACTED"),
    ("missing.txt", "SHORT of planted/planted-secret"),
    ("stores/planted.cache-", "redis_version"),
    ("stores/planted.bus-", "\"server_name\": \"REDACTED\""),
    ("network/planted.talker-", "cache.planted.svc: "),
];

fn files(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path());
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

fn no_planted_secret_is_in_the_run_directory_or_output() {
    live_test::require_root();
    let place = Place::new();
    let system = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/planted");
    let system = system.to_str().expect("the path is UTF-8");
    let ended = place.gauntlet(&["run", system, "--only", "network.matrix", "--verbose"]);
    ended.assert_stdout(1, &["its last log line: REDACTED"]);
    let all = files(&place.path("reports"));
    let read = |path: &PathBuf| String::from_utf8_lossy(&std::fs::read(path).unwrap()).into_owned();
    let mut outputs: Vec<(String, String)> = all.iter().map(|path| (path.display().to_string(), read(path))).collect();
    for (file, marker) in MARKERS {
        let has_marker = |(path, text): &(String, String)| path.contains(file) && text.contains(marker);
        assert!(outputs.iter().any(has_marker), "{marker:?} is in no file {file}: {:?}\n{}", all, ended.stderr);
    }
    for file in [
        "index.html",
        "events.jsonl",
        "junit.xml",
        "summary.txt",
        "events.txt",
        "network/cluster.txt",
        "versions.txt",
        "system/system.yaml",
    ] {
        assert!(outputs.iter().any(|(path, text)| path.ends_with(file) && !text.is_empty()), "there is no {file}");
    }
    outputs.push(("standard output".to_owned(), ended.stdout));
    outputs.push(("standard error".to_owned(), ended.stderr));
    for (path, text) in outputs {
        // The script that prints the secrets contains them too. It is saved with the manifests, so they must be
        // redacted there as well.
        for planted in PLANTED {
            let at = text.find(planted).map(|at| text[..at].chars().rev().take(60).collect::<String>());
            let around: Option<String> = at.map(|before| before.chars().rev().collect());
            assert_eq!(around, None, "{path} leaks {planted}…");
        }
    }
}

/// An independent secret scanner, which does not know the planted values.
const SCANNER: &str = "detect-secrets==1.5.0";

/// The scanner's results for a directory, as JSON. Entropy detectors are disabled: they would flag digests and ids.
fn scanned(scanner: &Path, directory: &Path) -> serde_json::Value {
    let output = Command::new("python3")
        .env("PYTHONPATH", scanner)
        .args(["-m", "detect_secrets", "scan", "--all-files", "--exclude-secrets", "REDACTED"])
        .args(["--disable-plugin", "Base64HighEntropyString", "--disable-plugin", "HexHighEntropyString", "."])
        .current_dir(directory)
        .output()
        .expect("python3 runs");
    let found: serde_json::Value = serde_json::from_slice(&output.stdout).expect("it prints JSON");
    found["results"].clone()
}

fn another_scanner_finds_no_secret_in_the_run_directory() {
    live_test::require_program("pip3");
    live_test::require_root();
    let place = Place::new();
    let scanner = place.path("scanner");
    let mut pip = Command::new("python3");
    pip.args(["-m", "pip", "install", "--quiet", SCANNER, "--target"]).arg(&scanner);
    live_test::require(pip.status().is_ok_and(|status| status.success()), "needs pip and its packages");
    let system = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/planted");
    assert_ne!(scanned(&scanner, &system), serde_json::json!({}), "it finds what is planted");
    place.gauntlet(&["run", system.to_str().expect("the path is UTF-8"), "--only", "network.matrix"]);
    assert!(place.path("reports").read_dir().is_ok_and(|mut runs| runs.next().is_some()), "there is a run");
    assert_eq!(scanned(&scanner, &place.path("reports")), serde_json::json!({}));
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        no_planted_secret_is_in_the_run_directory_or_output,
        #[slow]
        another_scanner_finds_no_secret_in_the_run_directory,
    ]
}
