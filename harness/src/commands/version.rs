//! `gauntlet version`: prints the version of this program, and the version of Kubernetes that it runs by default.

use crate::console::{print_json, print_line};
use gauntlet_cluster::Kubernetes;
use gauntlet_findings::ExitCode;
use serde_json::json;

pub fn version() -> ExitCode {
    let version = env!("CARGO_PKG_VERSION");
    let kubernetes = Kubernetes::NEWEST.to_string();
    let packaged = Kubernetes::PACKAGED;
    print_line(format!(
        "gauntlet {version}\ndefault Kubernetes version: {kubernetes}, or {packaged} without downloads"
    ));
    print_json(|| json!({"version": version, "default_kubernetes": kubernetes}));
    ExitCode::Passed
}
