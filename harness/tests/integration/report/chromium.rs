//! Headless Chromium: loads a page and returns its DOM and console output.

use serde_json::Value;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::OnceLock;

const NAMES: [&str; 3] = ["chromium", "chromium-browser", "google-chrome"];

pub struct Browser {
    program: &'static str,
}

pub struct Loaded {
    /// The page as it was after its scripts had run.
    pub dom: String,
    pub console: Vec<String>,
}

impl Browser {
    /// Finds a Chromium browser on this machine, or installs one. If neither works, the test is ignored.
    pub fn find() -> Self {
        static FOUND: OnceLock<Option<&'static str>> = OnceLock::new();
        let program = FOUND.get_or_init(installed).unwrap_or_else(|| {
            live_test::require_program("chromium");
            "chromium"
        });
        Self { program }
    }

    pub fn load(&self, page: &str) -> Loaded {
        self.load_with(page, &["--window-size=1280,1600"])
    }

    /// Loads a page with extra Chromium options, such as a window size or a dark scheme.
    pub fn load_with(&self, page: &str, options: &[&str]) -> Loaded {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("index.html");
        std::fs::write(&file, page).unwrap();
        self.open(directory.path(), &file, options)
    }

    /// Loads the page in a frame of that width. `data-width` of the outer page holds the page's resulting width and how
    /// much of the timeline was drawn.
    pub fn load_at_width(&self, page: &str, width: u32) -> Loaded {
        let directory = tempfile::tempdir().unwrap();
        let escaped = page.replace('&', "&amp;").replace('"', "&quot;");
        let outer = format!(
            "<body><iframe width={width} height=800 style=\"border:0\" srcdoc=\"{escaped}\"></iframe><script>
            onload = () => setTimeout(() => {{
              const inner = document.querySelector('iframe').contentDocument, all = (what) => [...inner.querySelectorAll(what)];
              const widest = (list) => Math.max(0, ...list.map((one) => one.getBoundingClientRect().right));
              document.body.dataset.width = JSON.stringify({{ page: inner.documentElement.scrollWidth,
                pods: all('.tracks rect.pod').length, charts: all('.timeline canvas').length,
                drawn: widest(all('.tracks, .timeline canvas')) }});
            }}, 1000)
            </script></body>"
        );
        let file = directory.path().join("outer.html");
        std::fs::write(&file, outer).unwrap();
        self.open(directory.path(), &file, &["--window-size=1280,1600"])
    }

    fn open(&self, directory: &Path, file: &Path, options: &[&str]) -> Loaded {
        let output = Command::new(self.program)
            .args(["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run"])
            .args(["--enable-logging=stderr", "--virtual-time-budget=10000", "--dump-dom"])
            .args(options)
            .arg(format!("--user-data-dir={}", directory.join("profile").display()))
            .arg(format!("file://{}", file.display()))
            .stdin(Stdio::null())
            .output()
            .unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
        let dom = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(dom.contains("</html>"), "the browser gave no page: {stderr}");
        Loaded { dom, console: stderr.lines().filter(|line| line.contains("CONSOLE")).map(str::to_owned).collect() }
    }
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

fn installed() -> Option<&'static str> {
    let runs = |name: &&&str| Command::new(name).arg("--version").output().is_ok_and(|output| output.status.success());
    NAMES.iter().find(runs).copied()
}
