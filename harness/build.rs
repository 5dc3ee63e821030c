//! Fails the build on operating systems other than Linux, and chooses how the program is linked.

const ONLY_LINUX: &str =
    "Gauntlet runs only on Linux: on macOS and Windows use its container image (see docs/guide/installation.md)";

fn main() {
    println!("cargo::rerun-if-changed=Cargo.toml");
    let is = |name: &str, value: &str| std::env::var(name).is_ok_and(|found| found == value);
    if !is("CARGO_CFG_TARGET_OS", "linux") {
        println!("cargo::error={ONLY_LINUX}");
    } else if is("OPT_LEVEL", "0") && is("CARGO_CFG_TARGET_ENV", "gnu") {
        // Link unoptimised builds without PIE, so that they start faster. Pods start this program for every request to
        // a client, and as a position-independent executable it would first apply half a million relocations. Optimised
        // builds have few relocations, and stay position-independent.
        println!("cargo::rustc-link-arg=-no-pie");
    }
}
