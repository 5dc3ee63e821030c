//! The logins of etcd.

use super::Etcd;
use crate::driver::login::LoginRules;
use gauntlet_core::login::Login;
use gauntlet_core::manifests::container::Container;

impl LoginRules for Etcd {
    fn names(&self) -> &'static [&'static str] {
        &["etcd"]
    }

    fn password(&self, server: &Container<'_>) -> Option<String> {
        server.variable(&["ETCD_ROOT_PASSWORD"])?.text
    }

    /// `etcdctl` takes `USER:PASSWORD` for a user.
    fn completed(&self, mut login: Login) -> Vec<Login> {
        if let Some((user, password)) = login.user.clone().as_deref().and_then(|user| user.split_once(':')) {
            login.user = Some(user.to_owned());
            login.password = Some(password.to_owned());
        }
        vec![Login { database: None, ..login }]
    }
}
