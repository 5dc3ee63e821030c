//! The credentials of MySQL and MariaDB.

use super::{Mysql, recognition};
use crate::driver::credentials::CredentialRules;
use gauntlet_manifests::container::Container;
use gauntlet_model::credentials::Credentials;

impl CredentialRules for Mysql {
    fn names(&self) -> &'static [&'static str] {
        &["mysql", "mariadb", "database", "datasource", "db"]
    }

    fn password(&self, server: &Container<'_>) -> Option<String> {
        recognition::password(server, &self.user)?.text
    }

    fn completed(&self, mut credentials: Credentials) -> Vec<Credentials> {
        credentials.database.get_or_insert_with(|| self.database.clone());
        let users = [self.user.as_str(), "root"].map(|usual| credentials.user.as_deref().unwrap_or(usual).to_owned());
        users.map(|user| Credentials { user: Some(user), ..credentials.clone() }).into()
    }
}
