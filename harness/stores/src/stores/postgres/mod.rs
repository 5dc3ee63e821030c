//! PostgreSQL: one server, or a primary with replicas.
//!
//! - `recognition`, `patroni`: finding PostgreSQL in manifests; `survey`: identifying its running servers
//! - `servers`: querying the servers; `status`: their roles and positions

mod credentials;
mod needs;
mod patroni;
mod recognition;
mod restore;
mod servers;
mod status;
mod survey;

pub(super) use needs::needs;
pub(super) use recognition::recognise;

use crate::driver::client::{ClientSpec, Connection};
use crate::driver::replicated::Replicated;
use crate::driver::test_data::TestData;
use crate::driver::{Driver, Profile, tolerance};
use gauntlet_checks::input::Model;
use gauntlet_checks::judge::Tolerance;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::{StatusQuery, Store, StoreKind};
use gauntlet_model::contract::store_settings::Postgres;
use serde_json::json;

/// Connection poolers. They have the same port and variables as a server, but must not be mistaken for one.
const POOLERS: &[&str] = &["pgbouncer", "pgpool", "pgcat", "odyssey"];

impl Driver for Postgres {
    fn profile(&self) -> Profile<'_> {
        Profile {
            protocol: "postgres",
            model: Model::Transactions,
            needs,
            restores: self,
            credentials: self,
            survey: &survey::PostgresSurvey,
            test_data: self,
        }
    }

    /// The only diagnostic query is for the data directory. Everything else is in the servers' logs, which are
    /// collected anyway.
    fn kind(&self) -> StoreKind {
        const DATA_DIRECTORY: &str =
            r#"psql -w -U "${POSTGRES_USER:-postgres}" -XAtqc 'SHOW data_directory' || printenv PGDATA"#;
        StoreKind {
            image: "postgres",
            status: &[StatusQuery::Script("data_directory", DATA_DIRECTORY)],
            ..StoreKind::default()
        }
    }

    fn client(&self, connection: &Connection<'_>) -> ClientSpec {
        let (host, port) = connection.host_and_port();
        ClientSpec {
            variables: vec![
                ("PGHOST", host),
                ("PGPORT", port),
                ("PGDATABASE", self.database.clone()),
                ("PGUSER", self.user.clone()),
            ],
            password: Some("PGPASSWORD"),
            tls: Some("PG"),
            settings: Some(json!({"table": connection.identifier.to_lowercase()})),
        }
    }

    fn proxy_programs(&self) -> &'static [&'static str] {
        POOLERS
    }

    fn tolerance(&self, deployment: OverlayContract<'_>, store: &Store) -> Tolerance {
        tolerance::with_primary(deployment, store)
    }

    fn replicated(&self, _: OverlayContract<'_>, _: &Store) -> Option<&dyn Replicated> {
        Some(self)
    }
}

impl TestData for Postgres {
    fn recovers_to_moment(&self) -> bool {
        true
    }
}
