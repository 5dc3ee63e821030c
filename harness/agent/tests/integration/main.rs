//! Tests the agent binary against real servers and processes.

#[cfg(feature = "containers")]
mod contained;
mod etcd;
mod jobs;
mod migrations;
mod nats;
mod node;
mod postgres;
mod redis;
mod services;
mod tools;

use test_servers::agent::Agent;

const PROGRAM: &str = env!("CARGO_BIN_EXE_gauntlet-agent");
const AGENT: Agent = Agent(PROGRAM);

fn main() -> std::process::ExitCode {
    live_test::run([
        etcd::tests(),
        jobs::tests(),
        migrations::tests(),
        nats::tests(),
        node::tests(),
        postgres::tests(),
        redis::tests(),
        tools::tests(),
        services::tests(),
        #[cfg(feature = "containers")]
        contained::tests(),
    ])
}
