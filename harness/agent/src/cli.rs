//! The agent's command line, and dispatch to its subcommands.

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;

use anyhow::Result;
use clap::{Parser, Subcommand};

use crate::{
    attempts, burst, client, confinement, dataset, exchange, handshake, idle, install, lifecycle, listener, nats_cli,
    node, output, probe, request, s3_gateway, self_test, stores, unsynced,
};

/// Returns the agent's arguments if this program was started as `PROGRAM agent …`, or under the name `nats`. A binary
/// that also runs as the agent inside a cluster calls this before it parses its own command line.
pub fn agent_arguments() -> Option<Vec<OsString>> {
    let mut arguments = std::env::args_os();
    let program = arguments.next()?;
    let rest: Vec<OsString> = arguments.collect();
    match Path::new(&program).file_name()?.to_str()? {
        "nats" => Some(std::iter::once("nats".into()).chain(rest).collect()),
        _ if rest.first()? == "agent" => Some(rest.into_iter().skip(1).collect()),
        _ => None,
    }
}

/// Clients and small tools that run inside a cluster under test.
#[derive(Parser)]
#[command(name = "agent")]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Run a stub for a service whose image is not available. The stub only answers on the service's ports.
    Listener(listener::ListenerArgs),
    /// Generate load on a system and record the history.
    #[command(mut_arg("kind", |kind| kind.value_parser([client::OTHER_KINDS, stores::PROTOCOLS].concat())))]
    Client(client::ClientArgs),
    /// Send a command to a running client.
    Control(client::ControlArgs),
    /// Copy this program to a directory, from which it runs in any image.
    Install(install::InstallArgs),
    /// Run a command against a store.
    #[command(subcommand)]
    Store(stores::Command),
    /// The subset of `nats` commands that scripts use.
    Nats(Box<nats_cli::NatsArgs>),
    /// Keep the container running, so that probes can be executed in it.
    Idle(idle::IdleArgs),
    /// List, damage and measure the files of a volume.
    #[command(subcommand)]
    Dataset(dataset::DatasetCommand),
    /// Write the time to a volume with and without a sync, and note after a power loss what was lost.
    Unsynced(unsynced::UnsyncedArgs),
    /// Run privileged operations on this node's pods, as long as the lease is renewed.
    #[command(subcommand)]
    Node(node::NodeCommand),
    /// Print whether targets can be reached, as JSON.
    Probe(probe::ProbeArgs),
    /// Send one request and print the response, as JSON.
    Request(request::RequestArgs),
    /// Send the request that the standard input describes, and print the whole response, as JSON.
    Exchange,
    /// Send many requests to a URL at once, and print how many were refused, as JSON.
    Burst(burst::BurstArgs),
    /// Print the TLS versions that a server accepts and its certificate, as JSON.
    Handshake(handshake::HandshakeArgs),
    /// Print how the processes of the target container are confined, as JSON.
    Confinement,
    /// Try actions that the target container must not be allowed, and print those that succeeded, as JSON.
    Attempts,
    /// Let an S3 server answer for any endpoint, bucket and access key.
    S3Gateway(s3_gateway::GatewayArgs),
    /// Write to a volume, watch the API, resolve a name and reach a Service.
    SelfTest(self_test::SelfTestArgs),
}

impl Command {
    /// Whether the command runs until SIGTERM, rather than to completion.
    fn serves(&self) -> bool {
        match self {
            Self::Listener(_) | Self::Client(_) | Self::Idle(_) | Self::Unsynced(_) | Self::S3Gateway(_) => true,
            Self::Node(command) => command.serves(),
            _ => false,
        }
    }
}

/// Runs an agent command to completion. `args` are the arguments after the word `agent`. Errors go to stderr. The exit
/// code is 0 on success, 2 for an invalid command line, and 1 otherwise.
pub fn dispatch(args: impl IntoIterator<Item = OsString>) -> ExitCode {
    let args: Vec<OsString> = std::iter::once(OsString::from("agent")).chain(args).collect();
    match Cli::try_parse_from(&args) {
        Ok(Cli { command }) => {
            lifecycle::run_program("agent", if command.serves() { "info" } else { "warn" }, run(command))
        }
        Err(error) => {
            let code = lifecycle::usage_error(&error);
            if error.use_stderr() && args.get(1).is_some_and(|command| command == "nats") {
                eprintln!("{}", nats_cli::SUBSET_HINT);
            }
            code
        }
    }
}

async fn run(command: Command) -> Result<ExitCode> {
    match command {
        Command::Listener(args) => listener::run(args).await,
        Command::Client(args) => client::run(args, stores::client).await.map(|()| ExitCode::SUCCESS),
        Command::Control(args) => client::send_command(args).await,
        Command::Install(args) => install::run(&args).map(|()| ExitCode::SUCCESS),
        Command::Store(command) => stores::run(command).await.map(|()| ExitCode::SUCCESS),
        Command::Nats(args) => nats_cli::run(*args).await.map(|()| ExitCode::SUCCESS),
        Command::Idle(args) => idle::run(args).await.map(|()| ExitCode::SUCCESS),
        Command::Dataset(command) => dataset::run(command).map(|()| ExitCode::SUCCESS),
        Command::Unsynced(args) => unsynced::run(args).await.map(|()| ExitCode::SUCCESS),
        Command::Node(command) => node::run(command).await.map(|()| ExitCode::SUCCESS),
        Command::Probe(args) => output::json(&probe::probe(&args).await).map(|()| ExitCode::SUCCESS),
        Command::Request(args) => output::json(&request::send(&args).await?).map(|()| ExitCode::SUCCESS),
        Command::Exchange => output::json(&exchange::run().await?).map(|()| ExitCode::SUCCESS),
        Command::Burst(args) => output::json(&burst::burst(&args).await?).map(|()| ExitCode::SUCCESS),
        Command::Handshake(args) => output::json(&handshake::handshakes(&args).await?).map(|()| ExitCode::SUCCESS),
        Command::S3Gateway(args) => s3_gateway::run(args).await.map(|()| ExitCode::SUCCESS),
        Command::SelfTest(args) => self_test::run(args).await.map(|()| ExitCode::SUCCESS),
        Command::Attempts => output::json(&attempts::try_all()?).map(|()| ExitCode::SUCCESS),
        Command::Confinement => output::json(&confinement::read(Path::new("/proc"))?).map(|()| ExitCode::SUCCESS),
    }
}
