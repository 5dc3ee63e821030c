//! The kubelet with a fake runtime, and the runtime with real containers.

mod agent;
mod runc;

fn main() -> std::process::ExitCode {
    embedded_node::runtime::dispatch();
    runc::reader::dispatch();
    live_test::run([agent::tests(), runc::tests()])
}
