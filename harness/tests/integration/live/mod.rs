//! End-to-end runs, most of them on embedded clusters.

mod application;
mod argo_cd;
mod backups;
mod claims;
mod coverage;
mod credentials;
mod diagnostics_secrets;
mod drains;
mod existing_cluster;
mod host_commands;
mod images;
mod init;
mod manifests;
mod operators;
mod ordinary_user;
mod outside;
mod own_client;
mod own_tests;
mod platform;
mod policies;
mod remarks;
mod replicas;
mod repositories;
mod search;
mod secrets;
mod setup_fails;
mod spreads;

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([
        existing_cluster::tests(),
        ordinary_user::tests(),
        operators::tests(),
        application::tests(),
        argo_cd::tests(),
        repositories::tests(),
        init::tests(),
        images::tests(),
        backups::tests(),
        claims::tests(),
        coverage::tests(),
        drains::tests(),
        credentials::tests(),
        manifests::tests(),
        outside::tests(),
        own_client::tests(),
        own_tests::tests(),
        platform::tests(),
        policies::tests(),
        diagnostics_secrets::tests(),
        remarks::tests(),
        replicas::tests(),
        search::tests(),
        secrets::tests(),
        setup_fails::tests(),
        spreads::tests(),
    ])
}
