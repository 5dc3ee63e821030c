//! Tests of the embedded cluster: the kubelet with a fake runtime, the runtime with real containers, the network with
//! real namespaces, and whole clusters. A cluster's server is this program started again.

mod golden;
mod golden_rules;
mod kubelet;
mod lifecycle;
mod network;
mod nodes;
mod runc;
mod support;

fn main() -> std::process::ExitCode {
    gauntlet_embedded::dispatch();
    runc::reader::dispatch();
    lifecycle::dispatch();
    let (shared, replays) = golden::shared().expect("the recordings are readable");
    let exit = live_test::run([
        nodes::tests(),
        lifecycle::tests(),
        replays,
        network::tests(),
        runc::tests(),
        kubelet::tests(),
        golden_rules::tests(),
    ]);
    shared.clear();
    exit
}
