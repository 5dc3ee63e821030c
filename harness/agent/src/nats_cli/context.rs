//! Finds the servers and credentials that `nats` uses. Options take precedence over environment variables, and those
//! over a *context*. A context is a file `nats/context/NAME.json` in the user's configuration directory. The NATS Helm
//! chart mounts such files.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use async_nats::{Client, ConnectOptions};
use clap::{Args, Subcommand};
use serde::{Deserialize, Serialize};

use crate::output;
use crate::settings::env;
use crate::stores::nats::link::NatsSettings;
use crate::tls::TlsFiles;

/// Connection settings, with the field names of a context file.
#[derive(Args, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Connection {
    /// Servers to connect to, comma-separated; defaults to NATS_URL.
    #[arg(short = 's', long = "server", global = true)]
    url: Option<String>,
    /// CA certificate file; defaults to NATS_CA.
    #[arg(long = "tlsca", alias = "tlscacert", global = true)]
    ca: Option<String>,
    /// Client certificate file; defaults to NATS_CERT.
    #[arg(long = "tlscert", global = true)]
    cert: Option<String>,
    /// Client key file; defaults to NATS_KEY.
    #[arg(id = "tlskey", long = "tlskey", global = true)]
    key: Option<String>,
    /// A user, or a token if there is no password; defaults to NATS_USER.
    #[arg(long, global = true)]
    user: Option<String>,
    /// Defaults to NATS_PASSWORD.
    #[arg(long, global = true)]
    password: Option<String>,
    /// Defaults to NATS_TOKEN.
    #[arg(long, global = true)]
    token: Option<String>,
    /// A file with a JWT and its seed; defaults to NATS_CREDS.
    #[arg(long, global = true)]
    creds: Option<String>,
    /// A file with a seed; defaults to NATS_NKEY.
    #[arg(long, global = true)]
    nkey: Option<String>,
}

impl Connection {
    pub fn from_env() -> Self {
        let [url, ca, cert, key, user, password, token, creds, nkey] =
            ["URL", "CA", "CERT", "KEY", "USER", "PASSWORD", "TOKEN", "CREDS", "NKEY"]
                .map(|name| env(&format!("NATS_{name}")));
        Self { url, ca, cert, key, user, password, token, creds, nkey }
    }

    /// Fills unset fields from `other`. Context files use empty strings for unset fields.
    pub fn or(self, other: Self) -> Self {
        let first = |one: Option<String>, other| [one, other].into_iter().flatten().find(|value| !value.is_empty());
        Self {
            url: first(self.url, other.url),
            ca: first(self.ca, other.ca),
            cert: first(self.cert, other.cert),
            key: first(self.key, other.key),
            user: first(self.user, other.user),
            password: first(self.password, other.password),
            token: first(self.token, other.token),
            creds: first(self.creds, other.creds),
            nkey: first(self.nkey, other.nkey),
        }
    }

    pub async fn connect(self) -> Result<Client> {
        let identity = match (&self.cert, &self.key) {
            (Some(cert), Some(key)) => Some((cert.into(), key.into())),
            (None, None) => None,
            _ => bail!("--tlscert and --tlskey must be given together"),
        };
        if identity.is_some() && self.ca.is_none() {
            bail!("--tlscert needs --tlsca");
        }
        let tls = self.ca.as_ref().map(|ca| TlsFiles { ca: ca.into(), identity });
        let servers = self.url.as_deref().unwrap_or("nats://127.0.0.1:4222").split(',');
        let settings =
            NatsSettings { servers: servers.map(|server| server.trim().to_owned()).collect(), tls, replicas: 1 };
        settings.connect_with("nats", self.credentials()?).await
    }

    fn credentials(self) -> Result<ConnectOptions> {
        let read = |file: &str| fs::read_to_string(file).with_context(|| format!("{file} could not be read"));
        let options = ConnectOptions::new();
        let url_credentials = self.url.as_deref().map(credentials_in).unwrap_or_default();
        Ok(match self.or(url_credentials) {
            Self { creds: Some(file), .. } => {
                options.credentials(&read(&file)?).with_context(|| format!("{file} holds no credentials"))?
            }
            Self { nkey: Some(file), .. } => options.nkey(read(&file)?.trim().to_owned()),
            Self { user: Some(user), password: Some(password), .. } => options.user_and_password(user, password),
            Self { token: Some(token), .. } | Self { user: Some(token), .. } => options.token(token),
            _ => options,
        })
    }
}

/// The credentials before the `@` in the first server URL.
fn credentials_in(url: &str) -> Connection {
    let first = url.split(',').next().unwrap_or(url);
    let Some((credentials, _)) = first.split_once("://").map_or(first, |(_, rest)| rest).rsplit_once('@') else {
        return Connection::default();
    };
    let (user, password) =
        credentials.split_once(':').map_or((credentials, None), |(user, password)| (user, Some(password.to_owned())));
    Connection { user: Some(user.to_owned()), password, ..Connection::default() }
}

/// The directory that holds the user's contexts, by default `~/.config/nats`.
pub(super) struct Contexts(PathBuf);

impl Contexts {
    pub fn for_current_user() -> Self {
        let default_directory = || PathBuf::from(env("HOME").unwrap_or_default()).join(".config");
        Self(env("XDG_CONFIG_HOME").map_or_else(default_directory, PathBuf::from).join("nats"))
    }

    /// Completes the options from the environment and the context.
    pub fn complete(&self, options: Connection, context: Option<String>) -> Result<Connection> {
        let name = context.or_else(|| env("NATS_CONTEXT")).or_else(|| self.selected());
        let context_settings = name.map(|name| self.read(&name)).transpose()?.unwrap_or_default();
        Ok(options.or(Connection::from_env()).or(context_settings))
    }

    fn file(&self, name: &str) -> PathBuf {
        self.0.join("context").join(format!("{name}.json"))
    }

    fn read(&self, name: &str) -> Result<Connection> {
        let text = fs::read(self.file(name)).with_context(|| format!("unknown context {name:?}"))?;
        serde_json::from_slice(&text)
            .with_context(|| format!("{} is not a valid context file", self.file(name).display()))
    }

    fn write(&self, name: &str, connection: &Connection) -> Result<()> {
        let text = serde_json::to_vec_pretty(connection)?;
        let written = fs::create_dir_all(self.0.join("context")).and_then(|()| fs::write(self.file(name), text));
        written.with_context(|| format!("{} could not be written", self.file(name).display()))
    }

    fn selected(&self) -> Option<String> {
        let name = fs::read_to_string(self.0.join("context.txt")).ok()?;
        Some(name.trim().to_owned()).filter(|name| !name.is_empty())
    }

    fn select(&self, name: &str) -> Result<()> {
        self.read(name)?;
        fs::write(self.0.join("context.txt"), name).with_context(|| format!("context {name:?} could not be selected"))
    }

    fn names(&self) -> Vec<String> {
        let files = fs::read_dir(self.0.join("context")).into_iter().flatten().flatten();
        let name = |file: fs::DirEntry| Some(file.file_name().to_str()?.strip_suffix(".json")?.to_owned());
        let mut names: Vec<String> = files.filter_map(name).collect();
        names.sort();
        names
    }
}

#[derive(Subcommand)]
pub(super) enum ContextCommand {
    /// Save the options of the connection under a name.
    #[command(aliases = ["save", "create"])]
    Add {
        name: String,
        /// Use it from now on.
        #[arg(long)]
        select: bool,
        #[arg(long)]
        description: Option<String>,
    },
    /// Use a context from now on.
    Select { name: String },
    /// List contexts.
    #[command(alias = "list")]
    Ls,
    /// Print the servers of a context.
    #[command(alias = "show")]
    Info { name: Option<String> },
}

impl ContextCommand {
    pub fn run(self, contexts: &Contexts, options: Connection) -> Result<()> {
        match self {
            Self::Add { name, select, description: _ } => {
                contexts.write(&name, &options.or(contexts.read(&name).unwrap_or_default()))?;
                if select { contexts.select(&name) } else { Ok(()) }
            }
            Self::Select { name } => contexts.select(&name),
            Self::Ls => contexts.names().iter().try_for_each(output::line),
            Self::Info { name } => {
                let name = name.or_else(|| contexts.selected()).context("no context is selected")?;
                output::line(format!("{name}: {}", contexts.read(&name)?.url.unwrap_or_default()))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_override_the_context_and_empty_strings_are_unset() {
        let directory = tempfile::tempdir().unwrap();
        let contexts = Contexts(directory.path().to_owned());
        fs::create_dir(directory.path().join("context")).unwrap();
        fs::write(contexts.file("default"), r#"{"url": "nats://a", "user": "u", "token": "", "nsc": ""}"#).unwrap();
        contexts.select("default").unwrap();
        let options = Connection { url: Some("nats://b".into()), ..Connection::default() };
        let found = contexts.complete(options, None).unwrap();
        assert_eq!((found.url.as_deref(), found.user.as_deref(), found.token), (Some("nats://b"), Some("u"), None));
        assert!(contexts.complete(Connection::default(), Some("other".into())).is_err());
        assert_eq!(contexts.names(), ["default"]);
    }

    #[test]
    fn a_url_may_hold_a_user_and_a_password_or_a_token() {
        for (url, expected) in [
            ("nats://u:p@a:4222,nats://b", (Some("u"), Some("p"))),
            ("t@a", (Some("t"), None)),
            ("nats://a:4222", (None, None)),
        ] {
            let found = credentials_in(url);
            assert_eq!((found.user.as_deref(), found.password.as_deref()), expected, "{url}");
        }
    }
}
