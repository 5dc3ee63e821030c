//! End-to-end runs, most of them on embedded clusters.

mod claims;
mod coverage;
mod diagnostics_secrets;
mod existing_cluster;
mod images;
mod init;
mod manifests;
mod operators;
mod ordinary_user;
mod outside;
mod procedures;
mod remarks;
mod setup_fails;

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([
        ordinary_user::tests(),
        operators::tests(),
        init::tests(),
        existing_cluster::tests(),
        procedures::tests(),
        images::tests(),
        claims::tests(),
        coverage::tests(),
        manifests::tests(),
        outside::tests(),
        diagnostics_secrets::tests(),
        remarks::tests(),
        setup_fails::tests(),
    ])
}
