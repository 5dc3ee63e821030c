//! Tests of whole embedded clusters. A cluster's server is this program started again.

mod golden;
mod golden_rules;
mod lifecycle;
mod nodes;
mod support;

fn main() -> std::process::ExitCode {
    gauntlet_embedded::dispatch();
    lifecycle::dispatch();
    let (stage, replays) = golden::stage().expect("the recordings are readable");
    // The replays come last, since their cluster runs until the end.
    let exit = live_test::run([golden_rules::tests(), nodes::tests(), lifecycle::tests(), replays]);
    stage.clear();
    exit
}
