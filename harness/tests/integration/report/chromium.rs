//! Headless Chromium: loads a page and returns its DOM and console output.

use gauntlet_recording::Record;
use gauntlet_report::{RunModel, html};
use serde_json::Value;
use std::process::{Command, Stdio};
use std::sync::OnceLock;

const NAMES: [&str; 3] = ["chromium", "chromium-browser", "google-chrome"];

pub struct Loaded {
    /// The page as it was after its scripts had run.
    pub dom: String,
    pub console: Vec<String>,
}

/// The HTML report of these records.
pub fn report(records: &[Record]) -> String {
    html::render(&RunModel::from_records(records)).unwrap()
}

/// The page with a script at the end of its body.
pub fn with_script(page: &str, script: &str) -> String {
    let end = page.rfind("</body>").unwrap();
    format!("{}<script>{script}</script>{}", &page[..end], &page[end..])
}

pub fn load(page: &str) -> Loaded {
    load_with(page, &["--window-size=1280,1600"])
}

/// Loads the page in a frame of that width. `data-width` of the outer page holds the page's resulting width and how
/// much of the timeline was drawn.
pub fn load_at_width(page: &str, width: u32) -> Loaded {
    let escaped = page.replace('&', "&amp;").replace('"', "&quot;");
    let outer = format!(
        "<body><iframe width={width} height=800 style=\"border:0\" srcdoc=\"{escaped}\"></iframe><script>
        onload = () => setTimeout(() => {{
          const inner = document.querySelector('iframe').contentDocument,
            all = (what) => [...inner.querySelectorAll(what)];
          const widest = (list) => Math.max(0, ...list.map((one) => one.getBoundingClientRect().right));
          document.body.dataset.width = JSON.stringify({{ page: inner.documentElement.scrollWidth,
            pods: all('.tracks rect.pod').length, charts: all('.timeline canvas').length,
            drawn: widest(all('.tracks, .timeline canvas')) }});
        }}, 1000)
        </script></body>"
    );
    load(&outer)
}

/// Loads a page with extra Chromium options, such as a window size or a dark scheme.
pub fn load_with(page: &str, options: &[&str]) -> Loaded {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("index.html");
    std::fs::write(&file, page).unwrap();
    let output = Command::new(program())
        .args(["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run"])
        .args(["--enable-logging=stderr", "--virtual-time-budget=10000", "--dump-dom"])
        .args(options)
        .arg(format!("--user-data-dir={}", directory.path().join("profile").display()))
        .arg(format!("file://{}", file.display()))
        .stdin(Stdio::null())
        .output()
        .unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    let dom = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(dom.contains("</html>"), "the browser gave no page: {stderr}");
    Loaded { dom, console: stderr.lines().filter(|line| line.contains("CONSOLE")).map(str::to_owned).collect() }
}

impl Loaded {
    /// Parses the JSON that a script stored in a `data-…` attribute of the body.
    pub fn json(&self, name: &str) -> Value {
        let start = format!("data-{name}=\"");
        let text = self.dom.split_once(&start).and_then(|(_, rest)| rest.split_once('"'));
        let (text, _) = text.unwrap_or_else(|| panic!("no data-{name}; the console: {:?}", self.console));
        serde_json::from_str(&text.replace("&quot;", "\"").replace("&amp;", "&")).unwrap()
    }
}

/// Finds a Chromium browser on this machine, or installs one. If neither works, the test is ignored.
fn program() -> &'static str {
    static FOUND: OnceLock<Option<&'static str>> = OnceLock::new();
    let runs = |name: &&str| Command::new(name).arg("--version").output().is_ok_and(|output| output.status.success());
    FOUND.get_or_init(|| NAMES.into_iter().find(runs)).unwrap_or_else(|| {
        live_test::require_program("chromium");
        "chromium"
    })
}
