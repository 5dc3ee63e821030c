//! Experiments that run through the engine in this process, so that a test can choose their provider and read their
//! results as values.

mod case;
mod ineffective;
mod judged;
mod kind;
mod printed_policies;
mod run;
mod small;

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([small::tests(), ineffective::tests(), printed_policies::tests()])
}
