//! The credentials of PostgreSQL.

use super::{Postgres, recognition};
use crate::driver::credentials::{CliScripts, CredentialRules};
use gauntlet_manifests::container::Container;
use gauntlet_model::credentials::Credentials;

/// The usual superuser, and the database that every server has.
const POSTGRES: &str = "postgres";

/// A script that copies the TLS files to a private directory, since libpq reads a key only from a regular file that
/// other users cannot read. The directory is in `/dev/shm`, which is writable in every container.
const PRIVATE_FILES: &str = r#"if [ -n "$key" ]; then
  umask 077; own=$(mktemp -d /dev/shm/gauntlet.XXXXXX) || exit
  trap 'rm -r "$own"' EXIT
  cat "$certificate" > "$own/certificate"; cat "$key" > "$own/key"
  certificate=$own/certificate key=$own/key
fi"#;

impl CredentialRules for Postgres {
    fn names(&self) -> &'static [&'static str] {
        &["postgres", "pg", "patroni", "database", "datasource", "db"]
    }

    fn password(&self, server: &Container<'_>) -> Option<String> {
        recognition::password(server)?.text
    }

    /// Also tries the default user and database, since the settings of a replica seldom name the database.
    fn completed(&self, credentials: Credentials) -> Vec<Credentials> {
        let user = credentials.user.as_deref().unwrap_or(&self.user);
        let database = credentials.database.as_deref().unwrap_or(&self.database);
        let pairs = [(user, database), (user, POSTGRES), (credentials.user.as_deref().unwrap_or(POSTGRES), database)];
        let complete = |(user, database): (&str, &str)| Credentials {
            user: Some(user.to_owned()),
            database: Some(database.to_owned()),
            ..credentials.clone()
        };
        pairs.map(complete).into()
    }

    /// The superuser comes first, since only it can see the full replication status.
    fn cli(&self, _: &Credentials, port: u16) -> Option<CliScripts> {
        let superuser_password = "${POSTGRES_POSTGRES_PASSWORD:-${POSTGRESQL_POSTGRES_PASSWORD:-$password}}";
        let logins = [
            (superuser_password, "-U postgres -d postgres"),
            ("$password", r#"-U "$user" -d "$database""#),
            ("$password", r#"-U "$user" -d "$database" -h 127.0.0.1"#),
            ("$password", r#"-U "$user" -d "$database" -h "$(uname -n)""#),
        ];
        let commands = logins.map(|(password, options)| {
            let variables = format!(r#"PGPASSWORD="{password}" PGSSLCERT="$certificate" PGSSLKEY="$key""#);
            format!(r#"{PRIVATE_FILES}; {variables} psql -w -p {port} {options} "$@""#)
        });
        Some(CliScripts { commands: commands.into(), question: &["-XAtqc", "SELECT 'asked'"], answer: "asked" })
    }
}
