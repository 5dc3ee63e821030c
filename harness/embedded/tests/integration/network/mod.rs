//! The network with real namespaces, which needs root and `nft`, and the rules that policies are compiled to.

mod basics;
mod cluster;
mod faults;
mod policies;
mod probe;
mod rules;
mod services;
mod support;

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([basics::tests(), faults::tests(), policies::tests(), rules::tests(), services::tests()])
}
