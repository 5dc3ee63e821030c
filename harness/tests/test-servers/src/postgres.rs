//! PostgreSQL servers on loopback, using Debian's binaries.

use std::os::unix::fs::chown;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use nix::unistd::User;
use tempfile::TempDir;

use super::{Process, free_port, require, stdout_of, strings, wait_until};

/// The user that runs the server, since PostgreSQL refuses to run as root.
const USER: &str = "postgres";

const AS_USER: [&str; 5] = ["--reuid=postgres", "--regid=postgres", "--clear-groups", "--pdeathsig", "KILL"];

pub struct Server {
    pub port: u16,
    process: Process,
    directory: TempDir,
}

/// The path of a PostgreSQL program. Debian installs each release's programs in a separate directory.
fn program(name: &str) -> String {
    let releases = std::fs::read_dir("/usr/lib/postgresql").expect("PostgreSQL is installed").flatten();
    let programs = releases.map(|release| release.path().join("bin").join(name)).filter(|path| path.is_file());
    programs.max().unwrap_or_else(|| panic!("there is no {name}")).display().to_string()
}

impl Server {
    /// A server with an empty database.
    pub fn start() -> Self {
        require(&["pg_ctlcluster"]);
        let directory = tempfile::tempdir().unwrap();
        let port = free_port();
        let user = User::from_name(USER).unwrap().expect("its package makes the user");
        chown(directory.path(), Some(user.uid.as_raw()), Some(user.gid.as_raw())).unwrap();
        make_database(&directory);
        let server = Self { port, process: launch(&directory, port), directory };
        wait_until("PostgreSQL accepts connections", Duration::from_secs(20), || {
            if is_ready(port) { Ok(()) } else { Err(server.process.log()) }
        });
        server
    }

    fn data(directory: &TempDir) -> PathBuf {
        directory.path().join("data")
    }

    pub fn env(&self) -> Vec<(String, String)> {
        let port = self.port.to_string();
        let env = [("PGHOST", "127.0.0.1"), ("PGPORT", &port), ("PGUSER", USER), ("PGDATABASE", "postgres")];
        env.map(|(name, value)| (name.to_owned(), value.to_owned())).into()
    }

    /// Runs a statement and returns one line per row.
    pub fn query(&self, statement: &str) -> String {
        let arguments = ["--no-psqlrc", "--tuples-only", "--no-align", "--command", statement];
        stdout_of(Command::new(program("psql")).args(arguments).envs(self.env())).trim().to_owned()
    }

    pub fn log(&self) -> String {
        self.process.log()
    }

    /// Kills and restarts the server, with an empty database if `loses_data` is set.
    pub fn crash(&mut self, loses_data: bool) {
        self.process.kill();
        if loses_data {
            std::fs::remove_dir_all(Self::data(&self.directory)).unwrap();
            make_database(&self.directory);
        }
        let directory = &self.directory;
        let port = self.port;
        // Old backends hold the shared memory until they notice the crash, and no new server starts until then.
        self.process = wait_until("the server starts again", Duration::from_secs(20), || {
            let mut process = launch(directory, port);
            loop {
                if is_ready(port) {
                    return Ok(process);
                }
                if let Some(code) = process.ended() {
                    return Err(format!("it ended with {code:?}: {}", process.log()));
                }
            }
        });
    }
}

/// Whether a server accepts connections.
fn is_ready(port: u16) -> bool {
    let arguments = ["--host", "127.0.0.1", "--port", &port.to_string()];
    Command::new(program("pg_isready")).args(arguments).output().unwrap().status.success()
}

fn make_database(directory: &TempDir) {
    let data = Server::data(directory).display().to_string();
    let initdb = [program("initdb"), "--auth=trust".into(), "--no-sync".into(), "--pgdata".into(), data];
    stdout_of(Command::new("setpriv").args(AS_USER).args(initdb));
}

fn launch(directory: &TempDir, port: u16) -> Process {
    let data = Server::data(directory).display().to_string();
    let sockets = directory.path().display().to_string();
    let port = port.to_string();
    let mut args = strings(&AS_USER);
    args.push(program("postgres"));
    args.extend(strings(&["-D", &data, "-h", "127.0.0.1", "-p", &port, "-k", &sockets]));
    Process::start("postgres", directory.path(), "setpriv", &args, &[])
}
