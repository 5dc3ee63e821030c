//! MySQL and MariaDB.

mod credentials;
mod needs;
mod recognition;
mod restore;
mod survey;

pub(super) use needs::needs;
pub(super) use recognition::recognise;

use crate::driver::client::{ClientSpec, Connection};
use crate::driver::test_data::TestData;
use crate::driver::{Driver, Profile, tolerance};
use gauntlet_checks::input::Model;
use gauntlet_checks::judge::Tolerance;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::check::Validation;
use gauntlet_model::contract::store::{StatusQuery, Store, StoreKind};
use gauntlet_model::contract::store_settings::Mysql;
use serde_json::json;

pub const KIND: &str = "MySQL or MariaDB";

impl Driver for Mysql {
    fn profile(&self) -> Profile<'_> {
        Profile {
            protocol: "mysql",
            model: Model::Writes,
            needs,
            restores: self,
            credentials: self,
            survey: self,
            test_data: self,
        }
    }

    fn kind(&self) -> StoreKind {
        const DATA_DIRECTORY: &str = r#"export MYSQL_PWD="${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}"
"$(command -v mariadb || command -v mysql)" --user=root --skip-column-names --execute='SELECT @@datadir'"#;
        StoreKind {
            image: "mariadb",
            status: &[StatusQuery::Script("datadir", DATA_DIRECTORY)],
            ..StoreKind::default()
        }
    }

    fn client(&self, connection: &Connection<'_>) -> ClientSpec {
        let (host, port) = connection.host_and_port();
        let database = self.database.clone();
        let user = self.user.clone();
        ClientSpec {
            variables: vec![
                ("MYSQL_HOST", host),
                ("MYSQL_TCP_PORT", port),
                ("MYSQL_DATABASE", database),
                ("MYSQL_USER", user),
            ],
            password: Some("MYSQL_PWD"),
            tls: Some("MYSQL"),
            settings: Some(json!({"table": connection.identifier.to_lowercase()})),
        }
    }

    fn proxy_programs(&self) -> &'static [&'static str] {
        &["proxysql", "maxscale", "mysql-router"]
    }

    fn tolerance(&self, deployment: OverlayContract<'_>, store: &Store) -> Tolerance {
        tolerance::with_primary(deployment, store)
    }

    fn validate(&self, store: &Store, validation: &mut Validation<'_>) {
        for objective in
            validation.contract.objectives.failover.iter().filter(|objective| objective.store.value == store.name.value)
        {
            validation.add(&objective.store, "no scenario tests the failover of a MySQL");
        }
    }
}

impl TestData for Mysql {}
