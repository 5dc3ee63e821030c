//! The logins of MySQL and MariaDB.

use super::{Mysql, recognition};
use crate::driver::login::LoginRules;
use gauntlet_core::login::Login;
use gauntlet_core::manifests::container::Container;

impl LoginRules for Mysql {
    fn names(&self) -> &'static [&'static str] {
        &["mysql", "mariadb", "database", "datasource", "db"]
    }

    fn password(&self, server: &Container<'_>) -> Option<String> {
        recognition::password(server, &self.user)?.text
    }

    fn completed(&self, mut login: Login) -> Vec<Login> {
        login.database.get_or_insert_with(|| self.database.clone());
        let users = [self.user.as_str(), "root"].map(|usual| login.user.as_deref().unwrap_or(usual).to_owned());
        users.map(|user| Login { user: Some(user), ..login.clone() }).into()
    }
}
