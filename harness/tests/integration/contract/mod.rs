//! Tests the validation of contracts, and the JSON schema and reference page that are generated from the contract's
//! types.

mod reference;
mod schema;
mod validation;

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([validation::tests(), reference::tests(), schema::tests()])
}
