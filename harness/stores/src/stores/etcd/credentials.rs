//! The credentials of etcd.

use super::Etcd;
use crate::driver::credentials::CredentialRules;
use gauntlet_manifests::container::Container;
use gauntlet_model::credentials::Credentials;

impl CredentialRules for Etcd {
    fn names(&self) -> &'static [&'static str] {
        &["etcd"]
    }

    fn password(&self, server: &Container<'_>) -> Option<String> {
        server.variable(&["ETCD_ROOT_PASSWORD"])?.text
    }

    /// Splits a user of the form `USER:PASSWORD`, which `etcdctl` accepts, into the user and the password.
    fn completed(&self, mut credentials: Credentials) -> Vec<Credentials> {
        if let Some((user, password)) = credentials.user.clone().as_deref().and_then(|user| user.split_once(':')) {
            credentials.user = Some(user.to_owned());
            credentials.password = Some(password.to_owned());
        }
        vec![Credentials { database: None, ..credentials }]
    }
}
