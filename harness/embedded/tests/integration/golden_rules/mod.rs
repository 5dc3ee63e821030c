//! The rules of the recordings' format and of the list of known differences, without a cluster.

mod known;
mod matcher;
mod pointer;
mod shape;
mod variables;

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([known::tests(), matcher::tests(), pointer::tests(), shape::tests(), variables::tests()])
}
