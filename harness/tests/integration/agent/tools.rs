//! Tests the agent's small tools, such as its subset of the `nats` CLI, against real servers.

use std::path::Path;
use std::time::Duration;

use super::{AGENT, PROGRAM};
use crate::support::{Ended, assert_says, finish};
use test_servers::nats::Nats;
use test_servers::redis::Cluster;
use test_servers::{Process, free_port, strings, wait_until};

/// Runs `agent nats ARGS…` in the way that a backup script would.
fn nats(servers: &Nats, args: &[&str]) -> Ended {
    finish(AGENT.command(&["nats"]).args(servers.options()).args(args))
}

fn info(servers: &Nats, stream: &str) -> serde_json::Value {
    let ended = nats(servers, &["stream", "info", stream]);
    ended.assert_code(0);
    serde_json::from_str(&ended.stdout).unwrap()
}

fn backup_and_restore(servers: &Nats) {
    let client = AGENT.client("nats", &servers.env(), serde_json::json!({"pause_ms": 0}));
    client.await_ok(500, Duration::from_secs(30));
    client.send_command("stop").unwrap();
    let before = info(servers, "GAUNTLET");
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("GAUNTLET.snapshot");
    let path = path.to_str().unwrap();

    nats(servers, &["stream", "backup", "GAUNTLET", path]).assert_code(0);
    assert!(Path::new(path).join("backup.json").is_file());

    let there = nats(servers, &["stream", "restore", "GAUNTLET", path]);
    assert_ne!(there.code, 0, "the restore overwrote an existing stream");

    nats(servers, &["stream", "rm", "GAUNTLET", "--force"]).assert_code(0);
    assert!(!nats(servers, &["stream", "ls"]).words().contains("GAUNTLET"));
    nats(servers, &["stream", "restore", "GAUNTLET", path]).assert_code(0);
    let after = info(servers, "GAUNTLET");
    for part in ["messages", "first_seq", "last_seq"] {
        assert_eq!(after["state"][part], before["state"][part], "{part}");
    }
    assert_eq!(after["config"]["num_replicas"], before["config"]["num_replicas"]);
}

fn stream_comes_back_from_its_backup_on_one_server() {
    backup_and_restore(&Nats::single());
}

fn stream_comes_back_from_its_backup_on_a_cluster_with_tls() {
    backup_and_restore(&Nats::cluster(3));
}

fn backup_of_a_missing_stream_fails_with_a_message() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("x");
    let ended = nats(&Nats::single(), &["stream", "snapshot", "NOWHERE", path.to_str().unwrap()]);
    assert_says(&ended, 1, &["stream not found"]);
    assert!(!path.join("backup.json").exists());
}

fn scripts_make_streams_consumers_and_buckets_and_use_them() {
    let servers = Nats::single();
    for (command, succeeds, says) in [
        ("server check jetstream", true, "OK"),
        ("stream add ORDERS --subjects orders.* --ack --max-msgs -1 --max-age 1h --no-deny-purge --defaults", true, ""),
        ("stream edit ORDERS --max-bytes 1MB -f", true, r#""max_bytes": 1048576"#),
        ("stream info ORDERS", true, r#""max_age": 3600000000000"#),
        ("consumer add ORDERS NEW --pull --deliver all --defaults", true, ""),
        ("request orders.new order-{{Count}} --count 2", true, r#""seq":2"#),
        ("consumer next ORDERS NEW --count 2", true, "order-1\norder-2\n"),
        ("consumer info ORDERS NEW", true, r#""num_ack_pending": 0"#),
        ("consumer ls ORDERS", true, "NEW"),
        ("--no-context pub -J orders.new third", true, r#""seq":3"#),
        ("stream get ORDERS 3", true, "third"),
        ("stream purge ORDERS", false, "--force"),
        ("kv add settings", true, ""),
        ("kv put settings colour red", true, ""),
        ("kv create settings colour blue", false, "wrong last sequence"),
        ("kv get settings colour --raw", true, "red\n"),
        ("kv ls settings", true, "colour\n"),
        ("kv del settings colour -f", true, ""),
        ("kv get settings colour", false, "not found"),
        ("request unserved hello", false, "no responders"),
        ("kv history settings colour", false, "--cluster kind"),
        ("bench orders.new", false, "--cluster kind"),
    ] {
        let ended = nats(&servers, &command.split(' ').collect::<Vec<_>>());
        let output = ended.stdout + &ended.stderr;
        assert!((ended.code == 0) == succeeds && output.contains(says), "{command}: {output}");
    }
}

/// Mirrors the test of the NATS Helm chart.
fn a_request_is_answered_through_a_context() {
    let servers = Nats::single();
    let directory = tempfile::tempdir().unwrap();
    let env = vec![("XDG_CONFIG_HOME".to_owned(), directory.path().display().to_string())];
    let nats = |args: &[String]| finish(AGENT.command(&["nats"]).args(args).envs(env.clone()));
    nats(&[strings(&["context", "add", "default"]), servers.options()].concat()).assert_code(0);
    let reply = strings(&["agent", "nats", "--context=default", "reply", "--echo", "echo"]);
    let _reply = Process::start("reply", directory.path(), PROGRAM, &reply, &env);
    wait_until("an answer", Duration::from_secs(10), || {
        let ended = nats(&strings(&["--context=default", "request", "echo", "hi"]));
        let answer = ended.stdout + &ended.stderr;
        if answer == "hi\n" { Ok(()) } else { Err(answer) }
    });
}

fn server_under_another_name_is_not_trusted() {
    let redis = Cluster::start(3, 0, false);
    let mut env = redis.env();
    // The servers also listen on 127.0.0.2, but their certificates name only localhost and 127.0.0.1.
    for (name, value) in &mut env {
        if name == "REDIS_CLUSTER_ADDRESSES" {
            *value = value.replace("localhost", "127.0.0.2");
        }
    }
    let output = AGENT.command(&["store", "redis", "cluster-view"]).envs(env).output().unwrap();
    let view: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(view["writable_slots"], 0, "{view:#}");
    let error = view["nodes"][0]["error"].as_str().unwrap();
    assert!(error.contains("certificate not valid for name"), "{error}");
}

fn usage_errors_and_failures_have_different_exit_codes() {
    for (args, wanted, code) in [
        (&["client", "reddis"][..], "redis", 2),
        (&["nonsense"][..], "unrecognized subcommand", 2),
        (&["probe", "--help"][..], "--tcp", 0),
        (&["control", "status", "--addr", "127.0.0.1:1"][..], "no client answers at 127.0.0.1:1", 1),
    ] {
        assert_says(&finish(&mut AGENT.command(args)), code, &[wanted]);
    }
}

fn http_works_where_there_are_no_certificate_authorities() {
    let directory = tempfile::tempdir().unwrap();
    let nowhere = directory.path().join("none");
    let mut ask = AGENT.command(&["control", "status", "--addr", &format!("127.0.0.1:{}", free_port())]);
    let asked = finish(ask.env("SSL_CERT_FILE", &nowhere).env("SSL_CERT_DIR", &nowhere)).words();
    assert!(asked.contains("no client answers"), "{asked}");
}

fn listener_answers_http_and_grpc_health_on_every_port_until_term() {
    let directory = tempfile::tempdir().unwrap();
    let ports = [free_port(), free_port()];
    let args = strings(&["agent", "listener", &ports[0].to_string(), &ports[1].to_string()]);
    let env = [("DRAIN_MS".to_owned(), "0".to_owned())];
    let mut listener = Process::start("listener", directory.path(), PROGRAM, &args, &env);
    for port in ports {
        wait_until("the listener answers", Duration::from_secs(10), || {
            listener.assert_running();
            let answer = test_servers::http_get(port, "/any/path").map_err(|error| error.to_string())?;
            if answer.starts_with("HTTP/1.0 200") { Ok(()) } else { Err(answer) }
        });
        assert!(test_servers::grpc_serving(port), "gRPC health on port {port}");
    }
    assert_eq!(listener.terminate(), Some(0), "{}", listener.log());
}

fn listener_in_place_of_a_job_exits_immediately() {
    finish(&mut AGENT.command(&["listener", "80", "--ends"])).assert_code(0);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        stream_comes_back_from_its_backup_on_one_server,
        stream_comes_back_from_its_backup_on_a_cluster_with_tls,
        backup_of_a_missing_stream_fails_with_a_message,
        scripts_make_streams_consumers_and_buckets_and_use_them,
        a_request_is_answered_through_a_context,
        server_under_another_name_is_not_trusted,
        usage_errors_and_failures_have_different_exit_codes,
        http_works_where_there_are_no_certificate_authorities,
        listener_answers_http_and_grpc_health_on_every_port_until_term,
        listener_in_place_of_a_job_exits_immediately,
    ]
}
