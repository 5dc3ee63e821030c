//! Tests the script of Cordum's Redis init Job against six real servers on loopback. The first cluster handshakes are
//! dropped, and the cluster must still form.

use gauntlet_manifests::yaml;
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use test_servers::{Process, free_port, strings, wait_until};

const MANIFESTS: &str = include_str!("../../../../scenarios/systems/cordum/deploy/k8s/production/redis.yaml");

/// A server's address is this prefix followed by the server's number: server 3 listens on 127.0.0.13.
const ADDRESS_PREFIX: &str = "127.0.0.1";

/// Types of messages on the cluster bus, for `DEBUG DROP-CLUSTER-PACKET-FILTER`.
const MEET: &str = "2";
const NONE: &str = "-1";

const DEADLINE: Duration = Duration::from_secs(120);

/// Writes the scripts with the addresses of the test, and without TLS.
fn write_scripts(directory: &Path, port: u16) {
    let objects = yaml::parse_all("redis.yaml", MANIFESTS).unwrap();
    for (name, script) in objects[0]["data"].as_object().expect("the ConfigMap comes first") {
        let script = script
            .as_str()
            .unwrap()
            .replace("/etc/redis/conf", directory.to_str().unwrap())
            .replace(".cordum-redis.cordum.svc", "")
            .replace("cordum-redis-", ADDRESS_PREFIX)
            .replace("6379", &port.to_string());
        std::fs::write(directory.join(name), script).unwrap();
    }
    let client = format!("cli() {{ redis-cli -p {port} \"$@\"; }}\nask() {{ cli \"$@\" 2>&1; }}\n");
    std::fs::write(directory.join("cli.sh"), client).unwrap();
}

fn start_server(directory: &Path, port: u16, number: usize) -> Process {
    let address = format!("{ADDRESS_PREFIX}{number}");
    let options = format!(
        "--bind {address} --bind-source-addr {address} --port {port} --protected-mode no --enable-debug-command yes \
         --cluster-enabled yes --cluster-announce-ip {address} --cluster-node-timeout 5000 \
         --cluster-config-file {number}.conf --dbfilename {number}.rdb --syslog-ident node-{number} --dir"
    );
    let arguments: Vec<&str> = options.split(' ').chain(directory.to_str()).collect();
    Process::start(&format!("redis-{number}"), directory, "redis-server", &strings(&arguments), &[])
}

/// Sends a command to the first server until its reply has the `expected` text.
fn await_reply(port: u16, command: &[&str], expected: &str) {
    wait_until(expected, DEADLINE, || {
        let mut client = Command::new("redis-cli");
        client.args(["-h", &format!("{ADDRESS_PREFIX}0"), "-p", &port.to_string()]).args(command);
        let reply = String::from_utf8(client.output().unwrap().stdout).unwrap();
        if reply.contains(expected) { Ok(()) } else { Err(reply) }
    });
}

#[tokio::main(flavor = "current_thread")]
async fn the_cluster_forms_although_the_first_handshakes_are_lost() {
    test_servers::require(&["redis-server", "redis-cli"]);
    let temporary = tempfile::tempdir().unwrap();
    let directory = temporary.path();
    let port = free_port();
    write_scripts(directory, port);
    let _servers: Vec<Process> = (0..6).map(|number| start_server(directory, port, number)).collect();
    await_reply(port, &["DEBUG", "DROP-CLUSTER-PACKET-FILTER", MEET], "OK");

    let mut job = Process::start("init", directory, "sh", &[directory.join("init.sh").display().to_string()], &[]);
    await_reply(port, &["CLUSTER", "INFO"], "cluster_stats_messages_meet_received:");
    await_reply(port, &["DEBUG", "DROP-CLUSTER-PACKET-FILTER", NONE], "OK");

    let exit_code = wait_until("the job ends", DEADLINE, || job.ended().ok_or_else(|| job.log()));
    assert_eq!(exit_code, Some(0), "{}", job.log());
    await_reply(port, &["INFO", "replication"], "connected_slaves:1");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![the_cluster_forms_although_the_first_handshakes_are_lost]
}
