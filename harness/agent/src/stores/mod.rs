//! The clients of stores, a directory for each protocol.
//!
//! Each protocol has a client (`agent client PROTOCOL`), and commands that print JSON (`agent store PROTOCOL COMMAND`).
//! `fill`, `dump`, `wipe` and `probe` work on the *test dataset*: known data with which the backup scenarios check a
//! restore. Each rewrite of the dataset is a numbered *cycle*. Servers and credentials come from the variables that the
//! store's own clients use, or from [`credentials`]. `inventory` lists the application's own data. `seed` and
//! `contents` replace `fill` and `dump` if the contract does not say which data a backup covers: they write and read
//! the dataset wherever the backup might look, such as in every database.

mod closed;
pub mod credentials;
pub mod etcd;
pub mod mysql;
pub mod nats;
pub mod postgres;
pub mod redis;
mod trial;

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::{Result, bail};
use clap::Subcommand;

use crate::client::{Client, Config};

#[derive(Clone, Copy, clap::Args)]
pub struct InventoryArgs {
    /// Add a sample of the rows of each table, as hashes.
    #[arg(long)]
    samples: bool,
}

/// The commands of a store whose data needs no further arguments.
#[derive(Subcommand)]
pub enum DataCommand {
    /// Print what the application has in the store, with sizes and without values.
    Inventory(InventoryArgs),
    /// Write the test dataset, replacing that of the previous cycle.
    Fill {
        #[arg(long)]
        cycle: u32,
    },
    /// Print digests of the dataset.
    Dump,
    /// Delete all data.
    Wipe,
    /// Check that the store accepts a write.
    Probe,
    /// Print what the server at `HOST:PORT` says of itself and its peers.
    Describe { address: String },
    /// Write the test dataset to every database, each with its own cycle number, counting up from the given one.
    Seed {
        #[arg(long)]
        cycle: u32,
    },
    /// Print digests of the dataset in every database.
    Contents,
}

/// Declares the protocols. Each protocol's module has a `CredentialsTrial`, a `Command` and a function that runs the
/// command. Each entry of the macro call gives the name of the subcommand, the module, and the function that creates
/// the client.
macro_rules! protocols {
    ($($variant:ident: $module:ident => $client:expr,)*) => {
        pub(crate) const PROTOCOLS: &[&str] = &[$(stringify!($module)),*];

        #[derive(Subcommand)]
        pub(crate) enum Command {
            $(#[command(subcommand)] $variant($module::Command),)*
            /// Try the credentials from stdin on a server, and print those with the most privileges.
            Credentials { protocol: String, server: SocketAddr },
        }

        pub(crate) async fn run(command: Command) -> Result<()> {
            match command {
                $(Command::$variant(command) => $module::run(command).await,)*
                Command::Credentials { protocol, server } => match protocol.as_str() {
                    $(stringify!($module) => trial::run(&$module::CredentialsTrial, server).await,)*
                    _ => bail!("no protocol is called {protocol}"),
                },
            }
        }

        pub(crate) fn client(protocol: &str, config: &Config) -> Result<Arc<dyn Client>> {
            match protocol {
                $(stringify!($module) => $client(config),)*
                _ => bail!("no client is called {protocol}"),
            }
        }
    };
}

fn shared(client: impl Client + 'static) -> Arc<dyn Client> {
    Arc::new(client)
}

protocols! {
    Etcd: etcd => |config| etcd::Client::new(config).map(shared),
    Mysql: mysql => |config| mysql::Client::new(config).map(shared),
    Nats: nats => nats::client,
    Postgres: postgres => |config| postgres::Client::new(config).map(shared),
    Redis: redis => |config| redis::Client::new(config).map(shared),
}
