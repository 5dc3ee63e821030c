//! Finds leftovers of a run on the host.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

/// Lists the processes, mounts, cgroups and state files that the state directory or the run still has on the host.
fn leftovers(state: &Path, run: &str) -> Vec<String> {
    let mut left = processes(state);
    let mounts = std::fs::read_to_string("/proc/self/mountinfo").expect("mounts can be read");
    let here = state.to_str().expect("a temporary path is text");
    left.extend(mounts.lines().filter(|line| line.contains(here)).map(|line| format!("mount: {line}")));
    left.extend(cgroups(Path::new("/sys/fs/cgroup"), run, 5));
    for directory in ["clusters", "runs"] {
        let entries = std::fs::read_dir(state.join(directory)).into_iter().flatten().flatten();
        left.extend(entries.map(|entry| format!("state: {}", entry.path().display())));
    }
    left
}

/// Asserts that the run has no leftovers, at the latest when `deadline` has passed.
#[track_caller]
pub fn assert_nothing_is_left(state: &Path, run: &str, deadline: Duration) {
    let until = Instant::now() + deadline;
    while let left @ [_, ..] = &leftovers(state, run)[..] {
        assert!(Instant::now() < until, "this was left:\n{}", left.join("\n"));
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// Lists the processes whose `GAUNTLET_STATE_DIR` is this state directory.
fn processes(state: &Path) -> Vec<String> {
    let variable = format!("GAUNTLET_STATE_DIR={}", state.display());
    let belongs = |process: &Path| {
        let environment = std::fs::read(process.join("environ")).unwrap_or_default();
        environment.split(|byte| *byte == 0).any(|entry| entry == variable.as_bytes())
    };
    let processes = std::fs::read_dir("/proc").expect("processes can be listed").flatten().map(|entry| entry.path());
    let left = processes.filter(|process| belongs(process));
    left.map(|process| {
        let command = std::fs::read_to_string(process.join("cmdline")).unwrap_or_default().replace('\0', " ");
        format!("process: {} {command}", process.display())
    })
    .collect()
}

fn cgroups(directory: &Path, run: &str, depth: u32) -> Vec<String> {
    let mut left = Vec::new();
    for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_symlink() || !path.is_dir() {
            continue;
        }
        if entry.file_name().to_string_lossy().contains(run) {
            left.push(format!("cgroup: {}", path.display()));
        } else if depth > 0 {
            left.extend(cgroups(&path, run, depth - 1));
        }
    }
    left
}

/// The host's links, routes and nftables rules, which Gauntlet must never change.
pub fn network() -> String {
    live_test::require_program("nft");
    let rules = Command::new("nft").args(["--stateless", "list", "ruleset"]).output().expect("nft starts");
    let links = std::fs::read_dir("/sys/class/net").into_iter().flatten().flatten();
    let mut links: Vec<String> = links.map(|link| link.file_name().to_string_lossy().into_owned()).collect();
    links.sort();
    let routes = std::fs::read_to_string("/proc/net/route").unwrap_or_default();
    format!("{}\n{routes}\n{}", links.join("\n"), String::from_utf8_lossy(&rules.stdout))
}
