//! Reports as a browser and the parsers of other projects read them.

mod browser;
mod browser_matrix;
mod browser_runs;
mod readers;
mod support;

fn main() -> std::process::ExitCode {
    live_test::run([browser::tests(), browser_matrix::tests(), browser_runs::tests(), readers::tests()])
}
