//! Runs the agent, which normally runs in Gauntlet's pods, as a local process.

use std::process::Command;
use std::time::Duration;

use gauntlet_histories::history::History;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{Process, free_port, stdout_of, strings, wait_until};

/// The path of a program that acts as the agent when it is called as `PROGRAM agent …`.
#[derive(Clone, Copy)]
pub struct Agent(pub &'static str);

impl Agent {
    pub fn command(self, args: &[&str]) -> Command {
        let mut command = Command::new(self.0);
        command.arg("agent").args(args);
        command
    }

    /// Runs the agent with these arguments and parses its JSON output.
    pub fn json(self, args: &[&str], env: &[(String, String)]) -> Value {
        serde_json::from_str(&stdout_of(self.command(args).envs(env.iter().cloned()))).unwrap()
    }

    /// Starts a client of the given kind, and starts its workers once the system answers.
    pub fn client(self, kind: &str, env: &[(String, String)], extra: Value) -> Client {
        let directory = tempfile::tempdir().unwrap();
        let port = free_port();
        let mut config = json!({
            "client": kind, "history_dir": directory.path().join("history"), "control": format!("127.0.0.1:{port}"),
            "pause_ms": 5, "op_timeout_ms": 1000, "start_timeout_ms": 30_000, "verify_timeout_ms": 40_000,
        });
        for (key, value) in extra.as_object().unwrap() {
            config[key] = value.clone();
        }
        let mut env = env.to_vec();
        env.push(("GAUNTLET_CLIENT_CONFIG".into(), config.to_string()));
        let process = Process::start(kind, directory.path(), self.0, &strings(&["agent", "client", kind]), &env);
        let mut client = Client { agent: self, port, _directory: directory, process };
        wait_until("the client listens", Duration::from_secs(10), || {
            client.process.assert_running();
            client.send_command("status").map(drop)
        });
        client.send_command("start").unwrap_or_else(|error| panic!("the client did not start: {error}"));
        client
    }
}

/// A running client, driven through its control interface.
pub struct Client {
    agent: Agent,
    port: u16,
    pub process: Process,
    _directory: TempDir,
}

impl Client {
    /// Runs `agent control WORD` and returns its output, or its error output.
    pub fn send_command(&self, word: &str) -> Result<String, String> {
        let address = format!("127.0.0.1:{}", self.port);
        let output = self.agent.command(&["control", word, "--addr", &address]).output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        if output.status.success() { Ok(text) } else { Err(text + &String::from_utf8_lossy(&output.stderr)) }
    }

    pub fn status(&self) -> Value {
        serde_json::from_str(&self.send_command("status").unwrap()).unwrap()
    }

    /// Waits until each group in the client's status, such as a shard, has `more` further successful operations.
    pub fn await_ok(&self, more: u64, deadline: Duration) {
        let counts = |status: &Value| -> Vec<(String, u64)> {
            let groups = status["groups"].as_object().cloned().unwrap_or_default();
            groups.into_iter().map(|(name, group)| (name, group["ok"].as_u64().unwrap())).collect()
        };
        let before = counts(&self.status());
        wait_until("every group succeeds again and again", deadline, || {
            let status = self.status();
            let now = counts(&status);
            let enough = |(name, ok): &(String, u64)| {
                let had = before.iter().find(|(known, _)| known == name).map_or(0, |(_, ok)| *ok);
                ok - had >= more
            };
            if !now.is_empty() && now.iter().all(enough) { Ok(()) } else { Err(status.to_string()) }
        });
    }

    /// Waits for `more` further operations that have failed or got no answer.
    pub fn await_unsuccessful(&self, more: u64, deadline: Duration) {
        let count = |status: &Value| status["unknown"].as_u64().unwrap() + status["failed"].as_u64().unwrap();
        let before = count(&self.status());
        wait_until("operations fail or get no answer", deadline, || {
            let status = self.status();
            if count(&status) >= before + more { Ok(()) } else { Err(status.to_string()) }
        });
    }

    /// Stops the client, reads the final state back, and returns the whole history.
    pub fn verified_history(&self) -> History {
        self.send_command("verify").unwrap_or_else(|error| panic!("the final state was not read: {error}"));
        History::parse(&self.send_command("history").unwrap()).unwrap()
    }
}
