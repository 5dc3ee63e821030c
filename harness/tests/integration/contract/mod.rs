//! The contract with all of its sections: its validation, and the schema and reference page that are generated from it.

mod reference;
mod schema;
mod validation;

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([validation::tests(), reference::tests(), schema::tests()])
}
